using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api;

/// <summary>
/// A refusal, sent as a Kubernetes <c>Status</c> object. Clients read the reasons, so they match those of a real API
/// server.
/// </summary>
internal sealed class ApiException(int code, string reason, string message, JsonObject? details = null)
    : Exception(message)
{
    public int Code { get; } = code;

    public string Reason { get; } = reason;

    public JsonObject? Details { get; } = details;

    public static ApiException NotFound(ResourceKind kind, string name) =>
        new(404, "NotFound", $"{kind.QualifiedName} \"{name}\" not found", CreateDetails(kind, name));

    public static ApiException AlreadyExists(ResourceKind kind, string name) =>
        new(409, "AlreadyExists", $"{kind.QualifiedName} \"{name}\" already exists", CreateDetails(kind, name));

    public static ApiException Conflict(
        ResourceKind kind,
        string name,
        string cause = "the object has been modified; please apply your changes to the latest version and try again"
    ) =>
        new(
            409,
            "Conflict",
            $"Operation cannot be fulfilled on {kind.QualifiedName} \"{name}\": {cause}",
            CreateDetails(kind, name)
        );

    /// <summary>Refuses a deletion whose precondition names another object or version.</summary>
    public static ApiException PreconditionFailed(
        ResourceKind kind,
        string name,
        string field,
        string expectedValue,
        string actualValue,
        string cause
    ) =>
        Conflict(
            kind,
            name,
            $"the {field} in the precondition ({expectedValue}) does not match the {field} in record ({actualValue}). "
                + $"The object might have been {cause}"
        );

    public static ApiException Forbidden(ResourceKind kind, string name, string cause)
    {
        string subject = name.Length == 0 ? kind.QualifiedName : $"{kind.QualifiedName} \"{name}\"";
        return new ApiException(403, "Forbidden", $"{subject} is forbidden: {cause}", CreateDetails(kind, name));
    }

    public static ApiException BadRequest(string message) => new(400, "BadRequest", message);

    public static ApiException Invalid(ResourceKind kind, string name, IReadOnlyList<FieldProblem> problems)
    {
        string[] texts = [.. problems.Select(static problem => $"{problem.Field}: {problem.Message}")];
        JsonObject details = CreateDetails(kind, name);
        details["causes"] = new JsonArray([
            .. problems.Select(static problem => new JsonObject
            {
                ["reason"] = problem.Reason,
                ["message"] = problem.Message,
                ["field"] = problem.Field,
            }),
        ]);
        string subject = kind.Group.Length == 0 ? kind.Kind : $"{kind.Kind}.{kind.Group}";
        string list = texts.Length == 1 ? texts[0] : $"[{string.Join(", ", texts)}]";
        return new ApiException(422, "Invalid", $"{subject} \"{name}\" is invalid: {list}", details);
    }

    public static ApiException UnknownResource() =>
        new(404, "NotFound", "the server could not find the requested resource");

    public static ApiException MethodNotAllowed() =>
        new(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");

    public JsonObject ToStatus() =>
        new()
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["status"] = "Failure",
            ["message"] = Message,
            ["reason"] = Reason,
            ["details"] = Details?.DeepClone(),
            ["code"] = Code,
        };

    private static JsonObject CreateDetails(ResourceKind kind, string name) =>
        new()
        {
            ["name"] = name,
            ["group"] = kind.Group,
            ["kind"] = kind.Plural,
        };
}

/// <summary>A field with a value that is not allowed.</summary>
/// <param name="Reason">The cause as clients read it, such as <c>FieldValueInvalid</c>.</param>
/// <param name="Field">The path, such as <c>spec.template.spec.containers[0].image</c>.</param>
/// <param name="Message">The text without the path.</param>
internal sealed record FieldProblem(string Reason, string Field, string Message);
