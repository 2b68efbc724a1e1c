using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Fakes;

/// <summary>A request that the server received.</summary>
public sealed record FakeRequest(
    string Method,
    string Path,
    string Query,
    string Body,
    IReadOnlyDictionary<string, string> Headers
)
{
    public string PathAndQuery => Path + Query;

    public bool IsWatch =>
        Query.Contains("watch=true", StringComparison.Ordinal) || Query.Contains("watch=1", StringComparison.Ordinal);

    public bool IsDryRun => Query.Contains("dryRun=All", StringComparison.Ordinal);

    /// <summary>Whether the request changes the cluster.</summary>
    public bool IsWrite => Method is not ("GET" or "HEAD") && !IsDryRun && !IsEvent;

    /// <summary>
    /// Whether the request is the check-and-set with which a rollout probes a server. It changes no key.
    /// </summary>
    public bool IsProbeWrite => IsWrite && (Path + Body).Contains("consulpets-serving/trial", StringComparison.Ordinal);

    /// <summary>Whether the request records an Event, which changes nothing in a set.</summary>
    public bool IsEvent => Method == "POST" && Path.EndsWith("/events", StringComparison.Ordinal);

    public override string ToString() => $"{Method} {PathAndQuery}";
}

/// <summary>A request that waits for its response.</summary>
public sealed class FakeCall(FakeRequest request, Match match, HttpContext context)
{
    public FakeRequest Request => request;

    public HttpContext Context => context;

    /// <summary>Returns a named group of the route's pattern; empty if it did not match.</summary>
    public string this[string group] => match.Groups[group].Value;

    public string? Parameter(string name) =>
        context.Request.Query.TryGetValue(name, out Microsoft.Extensions.Primitives.StringValues values)
            ? values.ToString()
            : null;

    public JsonObject Json() => JsonNode.Parse(request.Body)!.AsObject();

    public async Task AnswerAsync(int status, string body, string contentType = "application/json")
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = contentType;
        await context.Response.WriteAsync(body, context.RequestAborted);
    }

    public Task AnswerAsync(JsonNode body, int status = 200) => AnswerAsync(status, body.ToJsonString());

    /// <summary>Responds with plain text, as Consul does for errors.</summary>
    public Task TextAsync(int status, string text) => AnswerAsync(status, text, "text/plain; charset=utf-8");

    /// <summary>Responds with a Status object, as the API server does for errors.</summary>
    public Task StatusAsync(int code, string reason, string message, JsonObject? details = null) =>
        AnswerAsync(KubernetesStatus.Create(code, reason, message, details), code);
}

/// <summary>Creates Status objects.</summary>
public static class KubernetesStatus
{
    public static JsonObject Create(int code, string reason, string message, JsonObject? details = null)
    {
        var status = new JsonObject
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["status"] = "Failure",
            ["message"] = message,
            ["reason"] = reason,
            ["code"] = code,
        };
        if (details is not null)
        {
            status["details"] = details;
        }

        return status;
    }

    public static JsonObject Conflict(string field, params string[] managers)
    {
        string[] messages = [.. managers.Select(static manager => $"conflict with \"{manager}\" using apps/v1")];
        IEnumerable<JsonNode> causes = messages.Select(message => new JsonObject
        {
            ["reason"] = "FieldManagerConflict",
            ["message"] = message,
            ["field"] = field,
        });
        return Create(
            409,
            "Conflict",
            $"Apply failed with 1 conflict: {messages[0]}: {field}",
            new JsonObject { ["causes"] = new JsonArray([.. causes]) }
        );
    }
}
