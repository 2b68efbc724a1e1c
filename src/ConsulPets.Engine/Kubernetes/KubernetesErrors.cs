using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>A request in the terms of Kubernetes' access rights.</summary>
/// <param name="Resource">The resource with its group and subresource, for example <c>pods/proxy</c>.</param>
/// <param name="Namespace">The namespace; null for all, or for a cluster-wide kind.</param>
internal sealed record KubernetesCall(string Verb, string Resource, string? Namespace, string? Name)
{
    public KubernetesCall(string verb, KubernetesResource resource, string? namespaceName, string? name)
        : this(verb, resource.QualifiedName, namespaceName, name) => Kind = resource.Kind;

    /// <summary>The object in a message, for example <c>the Service 'shop/consul'</c>.</summary>
    public string Subject => Name is null ? $"'{Target}'" : $"the {Kind} '{Target}'";

    // Only the calls for the subresources of a Pod have a name and no resource.
    private string Kind { get; } = "Pod";

    public string Target =>
        (Namespace, Name) switch
        {
            (_, null) => Resource,
            (null, _) => Name,
            _ => $"{Namespace}/{Name}",
        };
}

/// <summary>Creates the errors of the Kubernetes API, with the message of the Status object.</summary>
internal static class KubernetesErrors
{
    private const string HttpsAdvice =
        "Credentials are never sent over http://. Change the server in the kubeconfig to an address with https://.";

    // The names under which single changes are recorded. With "kubectl" and "kubectl-client-side-apply", a person
    // applies a manifest, and can do so again.
    private static readonly string[] EditFieldManagers =
    [
        KubernetesApi.FieldManager,
        "kubectl-set",
        "kubectl-edit",
        "kubectl-patch",
        "kubectl-scale",
        "kubectl-rollout",
        "kubectl-replace",
    ];

    public static ConsulPetsException FromStatus(
        KubernetesConnection connection,
        KubernetesCall call,
        HttpStatusCode code,
        string body
    )
    {
        JsonElement? status = Parse(body);
        string text = body.Length is > 0 and < 300 ? body.Trim() : $"the API server returned status {(int)code}";
        string message = StatusText.Shorten(status?.TextOrNull("message") ?? text);
        StatusCause[] causes =
        [
            .. from cause in status?.Items("details", "causes") ?? []
            where cause.Text("reason").Length > 0
            select new StatusCause(cause.Text("reason"), cause.Text("field")),
        ];
        ConsulPetsException error = CreateError(connection, call, code, status, message);
        error.Request = new RefusedRequest(call.Verb, call.Resource, (int)code, message, causes);
        return error;
    }

    /// <summary>Returns whether the API server has refused a request because one of these objects is missing.</summary>
    public static bool IsAboutMissing(ConsulPetsException error, IEnumerable<string> names) =>
        error.Request is { Message: var message }
        && names.Any(name =>
            message.Contains($"\"{name}\" not found", StringComparison.Ordinal)
            || message.Contains($"with name {name} was found", StringComparison.Ordinal)
        );

    private static ConsulPetsException CreateError(
        KubernetesConnection connection,
        KubernetesCall call,
        HttpStatusCode code,
        JsonElement? status,
        string message
    )
    {
        switch (code)
        {
            case HttpStatusCode.Unauthorized:
                return CreateUnauthorizedError(connection);
            case HttpStatusCode.Forbidden
                when status is null || message.Contains("user \"", StringComparison.OrdinalIgnoreCase):
                return CreateForbiddenError(call, message, connection.OmitsCredentials);
            case HttpStatusCode.NotFound
                when status?.TextOrNull("details", "kind") == "namespaces" && call.Namespace is { } namespaceName:
                return new(
                    ErrorId.KubernetesNotFound,
                    $"The namespace '{namespaceName}' does not exist.",
                    Advice
                        .Run("Check its name. To create the namespace", $"kubectl create namespace {namespaceName}")
                        .Format(connection.GetCommandScope(null)),
                    call.Target
                );
            case HttpStatusCode.NotFound:
                return new(
                    ErrorId.KubernetesNotFound,
                    $"The object does not exist: {message}.",
                    "Check the name and -Namespace.",
                    call.Target
                );
            case HttpStatusCode.Conflict when ParseConflicts(status) is { Count: > 0 } conflicts:
                return CreateFieldConflictError(call, conflicts);
            case HttpStatusCode.Conflict:
                return new(
                    ErrorId.KubernetesConflict,
                    $"Another client changed {call.Subject} while the command ran: {message}.",
                    "Retry.",
                    call.Target
                );
            // A quota, a policy, or an admission webhook.
            case HttpStatusCode.Forbidden:
            case HttpStatusCode.UnprocessableEntity:
            case HttpStatusCode.BadRequest:
            // Older API servers report an unknown field in an applied object as an internal error.
            case HttpStatusCode.InternalServerError
                when message.Contains("failed to create typed patch object", StringComparison.Ordinal):
                return new(
                    ErrorId.KubernetesInvalid,
                    $"The cluster rejected {call.Subject}: {message}.",
                    "Fix the reported problem, then retry.",
                    call.Target
                );
            // A budget that the controller has not processed yet has no cause in older versions, only this message.
            case HttpStatusCode.TooManyRequests
                when message.Contains("disruption budget", StringComparison.Ordinal) || HasBudgetCause(status):
                return new(
                    ErrorId.DisruptionBudgetExceeded,
                    $"A PodDisruptionBudget does not allow the eviction of '{call.Name}' now.",
                    "Wait until all Pods are ready, then retry. If all Pods are already ready, "
                        + "the budget never allows evictions. To ignore the budget, use -Force.",
                    call.Name
                );
            case HttpStatusCode.TooManyRequests:
                return new(
                    ErrorId.KubernetesBusy,
                    $"The API server is throttling requests: {message.TrimEnd('.')}.",
                    "Retry in a minute.",
                    call.Target
                );
            case HttpStatusCode.InternalServerError
                when message.Split("failed calling webhook \"") is [_, var rest, ..]:
                return CreateWebhookError(connection, call, rest.Split('"')[0], message);
            default:
                return new(
                    ErrorId.KubernetesRequestFailed,
                    $"The API server could not {call.Verb} {call.Resource}: {message}.",
                    "Retry. If the error persists, show it to an administrator of the cluster.",
                    call.Target
                );
        }
    }

    /// <summary>Returns the message of a Status object; null if the body is something else.</summary>
    public static string? FindStatusMessage(string body) =>
        Parse(body) is { } status && status.Text("kind") == "Status"
            ? status.TextOrNull("message") ?? status.Text("reason")
            : null;

    public static ConsulPetsException Unreachable(
        KubernetesConnection connection,
        string problem,
        Exception? cause = null
    ) =>
        new(
            ErrorId.ClusterUnreachable,
            $"Cannot connect to {DescribeServer(connection)}: {problem.TrimEnd('.')}.",
            Advice
                .Run("Check the network and the kubeconfig. To test the connection", $"kubectl cluster-info")
                .Format(connection.GetCommandScope(null)),
            connection.Server.ToString(),
            cause
        )
        {
            EndsCommand = true,
        };

    public static ConsulPetsException CertificateNotTrusted(
        KubernetesConnection connection,
        CertificateNotTrustedException cause
    ) =>
        new(
            ErrorId.ClusterCertificateNotTrusted,
            $"The certificate of {DescribeServer(connection)} is not trusted: {cause.Message}.",
            "Check 'certificate-authority', 'server', and 'tls-server-name' in the kubeconfig.",
            connection.Server.ToString(),
            cause
        )
        {
            EndsCommand = true,
        };

    /// <param name="cause">The cause; null if the API server only reported "Unauthorized".</param>
    public static ConsulPetsException ClientCertificateExpired(
        KubernetesConnection connection,
        X509Certificate2 certificate,
        Exception? cause
    ) =>
        new(
            ErrorId.ClientCertificateExpired,
            string.Create(
                CultureInfo.InvariantCulture,
                $"The client certificate{DescribeContext(connection)} ({certificate.Subject}) expired on "
                    + $"{certificate.NotAfter:yyyy-MM-dd HH:mm}."
            ),
            "Get a new kubeconfig from the cluster's administrator or provider.",
            connection.Context ?? connection.Server.ToString(),
            cause
        )
        {
            EndsCommand = true,
        };

    public static ConsulPetsException CredentialsFailed(KubernetesConnection connection, Exception cause) =>
        new(
            ErrorId.CredentialPluginFailed,
            $"Cannot get the credentials{DescribeContext(connection)}: {cause.Message.TrimEnd('.')}.",
            "Run the exec command of the kubeconfig to see its output, or check the token file.",
            connection.Context ?? connection.Server.ToString(),
            cause
        )
        {
            EndsCommand = true,
        };

    private static bool HasBudgetCause(JsonElement? status) =>
        status is not null
        && status.Value.Items("details", "causes").Any(static cause => cause.Text("reason") == "DisruptionBudget");

    private static ConsulPetsException CreateWebhookError(
        KubernetesConnection connection,
        KubernetesCall call,
        string webhook,
        string message
    ) =>
        new(
            ErrorId.KubernetesRequestFailed,
            $"The admission webhook '{webhook}' does not respond, and blocks {call.Subject}: {message}.",
            Advice
                .Run(
                    "Repair the webhook, or exclude this namespace from it, then retry. To list the webhooks",
                    $"kubectl get 'mutatingwebhookconfigurations,validatingwebhookconfigurations'"
                )
                .Format(connection.GetCommandScope(null)),
            call.Target
        )
        {
            FailedWebhook = webhook,
        };

    private static ConsulPetsException CreateUnauthorizedError(KubernetesConnection connection)
    {
        if (connection.FindExpiredCertificate() is { } certificate)
        {
            return ClientCertificateExpired(connection, certificate, null);
        }

        string problem = connection.OmitsCredentials ? "were not sent" : "are wrong or have expired";
        string action = connection.OmitsCredentials
            ? HttpsAdvice
            : "Sign in to the cluster again, or use -Context to choose another account.";
        return new ConsulPetsException(
            ErrorId.KubernetesUnauthorized,
            $"Cannot sign in to {DescribeServer(connection)}. The credentials {problem}.",
            action,
            connection.Context ?? connection.Server.ToString()
        )
        {
            EndsCommand = true,
        };
    }

    private static ConsulPetsException CreateForbiddenError(KubernetesCall call, string message, bool omitsCredentials)
    {
        string scope = call.Namespace is null ? "in the cluster" : $"in namespace '{call.Namespace}'";

        // A WebSocket starts with GET. Since Kubernetes 1.35, it also needs create.
        (string action, string verbs) = call.Resource is "pods/exec" or "pods/portforward"
            ? ("use", "verbs 'get' and 'create'")
            : (call.Verb, $"verb '{call.Verb}'");
        return new ConsulPetsException(
            ErrorId.KubernetesForbidden,
            $"Your account is not allowed to {action} {call.Resource} {scope}: {message}.",
            omitsCredentials ? HttpsAdvice : $"Ask an administrator for the {verbs} on '{call.Resource}' {scope}.",
            call.Name is null ? call.Resource : $"{call.Resource}/{call.Name}"
        );
    }

    // Kubernetes identifies a manager by name and operation. So server-side apply also reports fields that this module
    // wrote with a merge patch. A person who changed a field with kubectl does not manage it either, and nothing would
    // revert the next change.
    private static ConsulPetsException CreateFieldConflictError(
        KubernetesCall call,
        IReadOnlyList<(string Field, string Manager)> conflicts
    )
    {
        string fields = string.Join(
            ", ",
            conflicts.Select(static conflict => $"{conflict.Field} ({conflict.Manager})")
        );
        bool areAllEdits = conflicts.All(static conflict =>
            EditFieldManagers.Any(manager => conflict.Manager.StartsWith($"\"{manager}\"", StringComparison.Ordinal))
        );
        if (areAllEdits)
        {
            return new ConsulPetsException(
                ErrorId.OwnFieldConflict,
                $"Another command changed fields of {call.Subject}: {fields}.",
                "Change the pet set with Update-ConsulPetSet or Resize-ConsulPetSet.",
                call.Target
            );
        }

        return new ConsulPetsException(
            ErrorId.FieldConflict,
            $"Another tool manages fields of {call.Subject}: {fields}.",
            "Change the fields with that tool, or use -Force to take them over.",
            call.Target
        );
    }

    // causes: [{ "reason": "FieldManagerConflict", "message": "conflict with \"helm\" using apps/v1", "field":
    // ".spec.replicas" }]
    private static List<(string Field, string Manager)> ParseConflicts(JsonElement? status) =>
        [
            .. (status?.Items("details", "causes") ?? [])
                .Where(static cause => cause.Text("reason") == "FieldManagerConflict")
                .Select(static cause =>
                    (
                        cause.Text("field"),
                        cause.Text("message").Replace("conflict with ", string.Empty, StringComparison.Ordinal)
                    )
                ),
        ];

    private static JsonElement? Parse(string body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.ValueKind == JsonValueKind.Object ? document.RootElement.Clone() : null;
        }
        catch (JsonException)
        {
            return null; // A proxy or load balancer responds with HTML or plain text.
        }
    }

    private static string DescribeServer(KubernetesConnection connection) =>
        $"the API server {connection.Server.GetLeftPart(UriPartial.Authority)}{DescribeContext(connection)}";

    private static string DescribeContext(KubernetesConnection connection) =>
        connection.Context is null ? string.Empty : $" of context '{connection.Context}'";
}
