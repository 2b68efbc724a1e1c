namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>An API server with an address that starts with http://.</summary>
public sealed class PlainHttpTests
{
    [Theory]
    [InlineData(FakeAccount.Token, 401, ErrorId.KubernetesUnauthorized)]
    [InlineData(FakeAccount.Token, 403, ErrorId.KubernetesForbidden)]
    [InlineData(FakeAccount.ExecPlugin, 401, ErrorId.KubernetesUnauthorized)]
    [InlineData(FakeAccount.ExpiredClientCertificate, 401, ErrorId.KubernetesUnauthorized)]
    [InlineData(FakeAccount.None, 403, ErrorId.KubernetesForbidden)]
    public async Task Credentials_are_not_sent_and_a_refusal_names_the_cause(
        FakeAccount account,
        int status,
        ErrorId error
    )
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true }
        );
        server.On("GET", ".*", call =>
            call.StatusAsync(status, "Refused", "User \"system:anonymous\" cannot list nodes")
        );
        string? impersonated = account == FakeAccount.None ? null : "jane";
        var choice = new ClusterChoice(
            server.WriteKubeConfig(new() { Account = account, Impersonate = impersonated }),
            null
        );
        using var connection = new KubernetesConnection(KubeConfigLoader.Load(choice), choice);

        ConsulPetsException refusal = await FailsAsync(error, () =>
            new KubernetesApi(connection).ListAsync(KubernetesResource.Nodes, null, null, null, Token)
        );

        Assert.DoesNotContain("authorization", Assert.Single(server.Requests).Headers.Keys);
        Assert.Equal(impersonated, server.Requests[0].Headers.GetValueOrDefault("impersonate-user"));
        Assert.False(File.Exists(Path.Combine(server.Folder, "exec-arguments")));
        Assert.Equal(
            account != FakeAccount.None,
            refusal.RecommendedAction.Contains("https://", StringComparison.Ordinal)
        );
    }
}
