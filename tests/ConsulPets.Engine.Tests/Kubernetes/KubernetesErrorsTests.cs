using System.Net;

namespace ConsulPets.Engine.Tests.Kubernetes;

public sealed class KubernetesErrorsTests : IAsyncLifetime
{
    private static readonly KubernetesCall Call = new("patch", "statefulsets.apps", "infra", "consul");
    private FakeApiServer server = null!;
    private KubernetesConnection connection = null!;

    public async Task InitializeAsync()
    {
        server = await FakeApiServer.StartAsync();
        connection = FakeClusterFixture.Connect(server.KubeConfig);
    }

    public async Task DisposeAsync()
    {
        connection.Dispose();
        await server.DisposeAsync();
    }

    [Theory]
    [InlineData(400, ErrorId.KubernetesInvalid, ErrorKind.InvalidArgument)]
    [InlineData(401, ErrorId.KubernetesUnauthorized, ErrorKind.AuthenticationError)]
    [InlineData(403, ErrorId.KubernetesForbidden, ErrorKind.PermissionDenied)]
    [InlineData(404, ErrorId.KubernetesNotFound, ErrorKind.ObjectNotFound)]
    [InlineData(409, ErrorId.KubernetesConflict, ErrorKind.ResourceBusy)]
    [InlineData(422, ErrorId.KubernetesInvalid, ErrorKind.InvalidArgument)]
    [InlineData(429, ErrorId.KubernetesBusy, ErrorKind.ResourceBusy)]
    [InlineData(500, ErrorId.KubernetesRequestFailed, ErrorKind.ResourceUnavailable)]
    [InlineData(503, ErrorId.KubernetesRequestFailed, ErrorKind.ResourceUnavailable)]
    [InlineData(504, ErrorId.KubernetesRequestFailed, ErrorKind.ResourceUnavailable)]
    internal void Each_status_code_has_its_error_with_the_message_of_the_API_server(
        int code,
        ErrorId errorId,
        ErrorKind kind
    )
    {
        ConsulPetsException exception = KubernetesErrors.FromStatus(
            connection,
            Call,
            (HttpStatusCode)code,
            KubernetesStatus.Create(code, "Reason", "User \"reader\" has an error because of this").ToJsonString()
        );
        Assert.Equal((errorId, kind), (exception.ErrorId, exception.Kind));
        Assert.True(code == 401 || exception.Message.Contains("because of this", StringComparison.Ordinal));
        Assert.DoesNotContain("Status", exception.Message, StringComparison.Ordinal);
        Assert.NotEmpty(exception.RecommendedAction);
    }

    [Theory]
    [InlineData(
        "exceeded quota: compute, requested: requests.memory=1Gi, used: requests.memory=3Gi, "
            + "limited: requests.memory=3Gi"
    )]
    [InlineData("violates PodSecurity \"restricted:latest\": runAsNonRoot != true")]
    public void Rejection_by_a_policy_is_not_reported_as_a_missing_permission(string reason)
    {
        string body = KubernetesStatus
            .Create(403, "Forbidden", $"pods \"consul-0\" is forbidden: {reason}")
            .ToJsonString();
        ConsulPetsException exception = KubernetesErrors.FromStatus(connection, Call, HttpStatusCode.Forbidden, body);
        Assert.Equal(ErrorId.KubernetesInvalid, exception.ErrorId);
        Assert.Contains(reason, exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("upstream connect error\n", "upstream connect error")]
    [InlineData("", "the API server returned status 502")]
    [InlineData("[1]", "[1]")]
    public void Short_response_of_a_proxy_is_quoted(string body, string message) =>
        Assert.Contains(
            message,
            KubernetesErrors.FromStatus(connection, Call, HttpStatusCode.BadGateway, body).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Long_response_of_a_proxy_is_not_quoted() =>
        Assert.Contains(
            "the API server returned status 502",
            KubernetesErrors.FromStatus(connection, Call, HttpStatusCode.BadGateway, new string('x', 400)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(ErrorId.OwnFieldConflict, KubernetesApi.FieldManager)]
    [InlineData(ErrorId.FieldConflict, KubernetesApi.FieldManager, "helm")]
    public void Conflict_is_the_modules_own_only_without_another_tool(ErrorId errorId, params string[] managers)
    {
        string status = KubernetesStatus.Conflict(".spec.replicas", managers).ToJsonString();
        Assert.Equal(errorId, KubernetesErrors.FromStatus(connection, Call, HttpStatusCode.Conflict, status).ErrorId);
    }

    [Fact]
    public void Conflict_reports_the_manager_and_the_field()
    {
        ConsulPetsException exception = KubernetesErrors.FromStatus(
            connection,
            Call,
            HttpStatusCode.Conflict,
            KubernetesStatus.Conflict(".spec.replicas", "helm").ToJsonString()
        );
        Assert.Equal((ErrorId.FieldConflict, ErrorKind.ResourceExists), (exception.ErrorId, exception.Kind));
        Assert.Contains("helm", exception.Message, StringComparison.Ordinal);
        Assert.Contains(".spec.replicas", exception.Message, StringComparison.Ordinal);
        Assert.Equal("infra/consul", exception.Target);
    }

    [Theory]
    [InlineData("infra", "in namespace 'infra'")]
    [InlineData(null, "in the cluster")]
    public void Forbidden_request_reports_verb_resource_and_namespace(string? namespaceName, string where)
    {
        ConsulPetsException exception = KubernetesErrors.FromStatus(
            connection,
            new KubernetesCall("list", "statefulsets.apps", namespaceName, null),
            HttpStatusCode.Forbidden,
            "no"
        );
        Assert.Contains($"list statefulsets.apps {where}", exception.Message, StringComparison.Ordinal);
        Assert.Equal(
            $"Ask an administrator for the verb 'list' on 'statefulsets.apps' {where}.",
            exception.RecommendedAction
        );
    }

    [Theory]
    [InlineData(
        """
            {\"apiVersion\":\"v1\",\"data\":{\"token\":\"c2VjcmV0\",\"a\":\"{\\\"b\\\":1}\"}}
            """
    )]
    [InlineData("map[data:map[token:c2VjcmV0]]")]
    public void Rejection_has_the_reason_without_the_body_of_the_request(string body)
    {
        string message = $" \"\" is invalid: patch: Invalid value: \"{body}\": quantities must match";
        string status = KubernetesStatus.Create(422, "Invalid", message).ToJsonString();
        ConsulPetsException exception = KubernetesErrors.FromStatus(
            connection,
            Call,
            HttpStatusCode.UnprocessableEntity,
            status
        );
        Assert.EndsWith(
            "Invalid value: (the request): quantities must match.",
            exception.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Very_long_rejection_keeps_its_start_and_its_reason()
    {
        string status = KubernetesStatus
            .Create(422, "Invalid", $"spec: Invalid value: {new string('x', 50_000)}: the field is immutable")
            .ToJsonString();
        string message = KubernetesErrors
            .FromStatus(connection, Call, HttpStatusCode.UnprocessableEntity, status)
            .Message;
        Assert.Matches(@"spec: Invalid value: x{1,1000} \.\.\. x{1,1000}: the field is immutable\.$", message);
    }

    [Fact]
    public void Missing_namespace_leads_to_the_command_that_creates_it()
    {
        const string Status =
            """{"kind":"Status","message":"namespaces \"infra\" not found","details":{"name":"infra","kind":"namespaces"}}""";
        ConsulPetsException exception = KubernetesErrors.FromStatus(connection, Call, HttpStatusCode.NotFound, Status);
        Assert.Equal(ErrorId.KubernetesNotFound, exception.ErrorId);
        Assert.Contains("create namespace infra", exception.RecommendedAction, StringComparison.Ordinal);
    }
}
