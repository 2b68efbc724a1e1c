using System.Net;

namespace ConsulPets.Engine.Tests.Kubernetes;

public class KubernetesConnectionTests
{
    private static async Task<HttpStatusCode> GetAsync(string kubeConfig)
    {
        using KubernetesConnection connection = FakeClusterFixture.Connect(kubeConfig);
        return await GetAsync(connection);
    }

    internal static async Task<HttpStatusCode> GetAsync(KubernetesConnection connection)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "version");
        using HttpResponseMessage response = await connection.SendAsync(request, TimeSpan.FromSeconds(20), Token);
        return response.StatusCode;
    }

    internal static async Task<FakeApiServer> StartAsync(FakeApiServerOptions options)
    {
        FakeApiServer server = await FakeApiServer.StartAsync(options);
        server.On("GET", "/version", 200, "{}");
        return server;
    }

    [Theory]
    [InlineData(FakeServerCertificate.Good, false, null)]
    [InlineData(FakeServerCertificate.WrongHost, false, "RemoteCertificateNameMismatch")]
    [InlineData(FakeServerCertificate.Expired, false, "NotTimeValid")]
    [InlineData(FakeServerCertificate.Good, true, null)]
    [InlineData(FakeServerCertificate.Expired, true, "NotTimeValid")]
    public async Task Certificate_of_the_right_CA_needs_the_right_host_and_time(
        FakeServerCertificate certificate,
        bool isIntermediate,
        string? problem
    )
    {
        await using FakeApiServer server = await StartAsync(
            new FakeApiServerOptions { Certificate = certificate, CAIsIntermediate = isIntermediate }
        );
        if (problem is null)
        {
            Assert.Equal(HttpStatusCode.OK, await GetAsync(server.KubeConfig));
            return;
        }

        ConsulPetsException exception = await FailsAsync(ErrorId.ClusterCertificateNotTrusted, () =>
            GetAsync(server.KubeConfig)
        );
        Assert.Contains(problem, exception.Message, StringComparison.Ordinal);
        Assert.True(exception.EndsCommand);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task Certificate_of_another_CA_is_not_trusted()
    {
        using var other = new FakeCA("other");
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions());
        string path = server.WriteKubeConfig(
            new FakeKubeConfigOptions { FileName = "other", CACertificates = other.Pem }
        );

        // Several requests wait for one connection, and the user can see the error of any of them.
        using KubernetesConnection connection = FakeClusterFixture.Connect(path);
        await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(_ => FailsAsync(ErrorId.ClusterCertificateNotTrusted, () => GetAsync(connection)))
        );
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task Each_CA_of_a_bundle_is_trusted()
    {
        using var other = new FakeCA("other");
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions());
        string path = server.WriteKubeConfig(
            new FakeKubeConfigOptions { FileName = "bundle", CACertificates = other.Pem + "\n" + server.CA.Pem }
        );
        Assert.Equal(HttpStatusCode.OK, await GetAsync(path));
    }

    [Fact]
    public async Task Server_name_can_differ_from_the_address()
    {
        await using FakeApiServer server = await StartAsync(
            new FakeApiServerOptions { Certificate = FakeServerCertificate.WrongHost }
        );
        Assert.Equal(
            HttpStatusCode.OK,
            await GetAsync(
                server.WriteKubeConfig(
                    new FakeKubeConfigOptions { FileName = "named", TlsServerName = "elsewhere.example" }
                )
            )
        );
    }

    [Fact]
    public async Task Account_without_credentials_is_anonymous()
    {
        // A kubeconfig for "kubectl proxy" has no credentials.
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions { PlainHttp = true });
        Assert.Equal(
            HttpStatusCode.OK,
            await GetAsync(
                server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = "anonymous", Account = FakeAccount.None })
            )
        );
    }

    [Fact]
    public async Task Token_and_impersonation_are_sent()
    {
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions { Token = "good" });
        Assert.Equal(
            HttpStatusCode.OK,
            await GetAsync(
                server.WriteKubeConfig(
                    new FakeKubeConfigOptions
                    {
                        FileName = "as",
                        Account = FakeAccount.Token,
                        Token = "good",
                        Impersonate = "jane",
                    }
                )
            )
        );
        Assert.Equal("jane", server.Requests[^1].Headers["impersonate-user"]);
        Assert.StartsWith("ConsulPets/", server.Requests[^1].Headers["user-agent"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FakeAccount.ClientCertificate, null)]
    [InlineData(FakeAccount.ExpiredClientCertificate, ErrorId.ClientCertificateExpired)]
    [InlineData(FakeAccount.Token, ErrorId.KubernetesUnauthorized)]
    public async Task Rejected_credentials_are_reported_with_the_reason(FakeAccount account, ErrorId? errorId)
    {
        await using FakeApiServer server = await StartAsync(
            new FakeApiServerOptions { DemandClientCertificate = true }
        );
        using KubernetesConnection connection = FakeClusterFixture.Connect(
            server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = "account", Account = account })
        );
        var api = new KubernetesApi(connection);
        server.On("GET", "/api/v1/namespaces", 200, "{\"items\":[]}");
        Task list() => api.ListAsync(KubernetesResource.Namespaces, null, null, null, Token);
        if (errorId is null)
        {
            await list();
            return;
        }

        ConsulPetsException exception = await FailsAsync(errorId.Value, list);
        Assert.Equal((ErrorKind.AuthenticationError, true), (exception.Kind, exception.EndsCommand));
    }

    [Fact]
    public async Task Missing_server_is_reported_as_unreachable()
    {
        FakeApiServer server = await StartAsync(new FakeApiServerOptions());
        await using FakeApiServer kept = await FakeApiServer.StartAsync();
        string path = kept.WriteKubeConfig(
            new FakeKubeConfigOptions { FileName = "away", Server = server.Address.ToString() }
        );
        await server.DisposeAsync();
        ConsulPetsException exception = await FailsAsync(ErrorId.ClusterUnreachable, () => GetAsync(path));
        Assert.Equal((ErrorKind.ConnectionError, true), (exception.Kind, exception.EndsCommand));
        Assert.Contains("of context 'fake'", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silent_server_is_reported_as_unreachable_and_a_canceled_request_as_canceled()
    {
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions());
        server.TimeOut("GET", "/slow", TimeSpan.FromMilliseconds(50));
        using KubernetesConnection connection = FakeClusterFixture.Connect(server.KubeConfig);
        using var slow = new HttpRequestMessage(HttpMethod.Get, "slow");
        await FailsAsync(ErrorId.ClusterUnreachable, () =>
            connection.SendAsync(slow, TimeSpan.FromMilliseconds(50), Token)
        );
        using var cancelled = new CancellationTokenSource();
        using var again = new HttpRequestMessage(HttpMethod.Get, "slow");
        Task call = connection.SendAsync(again, TimeSpan.FromSeconds(30), cancelled.Token);
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public async Task Broken_connection_is_reported_as_unreachable()
    {
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions { PlainHttp = true });
        server.DropConnection(1, "GET", "/version");
        await FailsAsync(ErrorId.ClusterUnreachable, () => GetAsync(server.KubeConfig));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(server.KubeConfig));
    }

    [Fact]
    public async Task Connection_is_reused_until_the_kubeconfig_changes()
    {
        await using FakeApiServer server = await StartAsync(new FakeApiServerOptions());
        var choice = new ClusterChoice(server.KubeConfig, null);
        KubernetesConnection first = await KubernetesConnection.OpenAsync(choice, Token);
        Assert.Same(first, await KubernetesConnection.OpenAsync(choice, Token));
        File.SetLastWriteTimeUtc(server.KubeConfig, DateTime.UtcNow.AddMinutes(1));
        Assert.NotSame(first, await KubernetesConnection.OpenAsync(choice, Token));
    }
}
