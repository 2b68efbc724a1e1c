using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>
/// What the API server receives, and what the user reads, for the keys that clouds and people write into a kubeconfig.
/// </summary>
public sealed class KubeConfigFormsTests : IAsyncLifetime
{
    private const string Trusting = "server: '@server', certificate-authority: ca.pem";
    private const string Plugin =
        "exec: { apiVersion: client.authentication.k8s.io/v1, provideClusterInfo: true, command: sh, args: "
        + "['@folder/plugin'] }";
    private FakeApiServer server = null!;

    public Task InitializeAsync() => StartAsync(new FakeApiServerOptions());

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Theory]
    [InlineData("as: jane, as-groups: [a, 'b, c']", "Impersonate-Group", "a|b, c")]
    [InlineData("as: jürgen", "Impersonate-User", "jürgen")]
    [InlineData("as: jane, as-uid: '7'", "Impersonate-Uid", "7")]
    [InlineData("as: jane, as-user-extra: { acme.com/project: [a, b] }", "Impersonate-Extra-acme.com%2Fproject", "a|b")]
    [InlineData(
        "auth-provider: { name: oidc, config: { id-token: a.eyJleHAiOjQxMDI0NDQ4MDB9.c } }",
        "Authorization",
        "Bearer a.eyJleHAiOjQxMDI0NDQ4MDB9.c"
    )]
    [InlineData("token: \"abc\\n\"", "Authorization", "Bearer abc")]
    [InlineData("<<: [{ token: merged }, { token: later }]", "Authorization", "Bearer merged")]
    [InlineData("username: a, password: b", "Authorization", "Basic YTpi")]
    [InlineData($"token: abc, {Plugin}", "Authorization", "Bearer abc")]
    public async Task User_is_sent_with_requests_and_WebSockets(string user, string header, string expected)
    {
        var received = new List<string>();
        server.On("GET", ".*", call =>
        {
            received.Add(string.Join('|', call.Context.Request.Headers[header].ToArray()));
            return call.AnswerAsync(404, "{}");
        });
        using KubernetesConnection connection = Open(Trusting, user);
        await GetAsync(connection);
        await Assert.ThrowsAsync<ConsulPetsException>(() => SocketAsync(connection));
        Assert.Equal([expected, expected], received);
    }

    [Fact]
    public async Task Proxy_receives_requests_and_WebSockets_with_its_password()
    {
        await using FakeApiServer proxy = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        proxy.On("CONNECT", ".*", static call =>
        {
            call.Context.Response.Headers.ProxyAuthenticate = "Basic";
            return call.AnswerAsync(407, string.Empty);
        });
        using KubernetesConnection connection = Open(
            $"{Trusting}, proxy-url: 'http://a:s3cret%40@{proxy.Address.Authority}'",
            "token: t"
        );
        Assert.DoesNotContain(
            "s3cret",
            (await FailsAsync(ErrorId.ClusterUnreachable, () => GetAsync(connection))).ToString(),
            StringComparison.Ordinal
        );
        await FailsAsync(ErrorId.ClusterUnreachable, () => SocketAsync(connection));
        Assert.Equal(
            2,
            proxy.Requests.Count(static request =>
                request.Headers.GetValueOrDefault("proxy-authorization") == "Basic YTpzM2NyZXRA"
            )
        );
        Assert.Empty(server.Requests);
    }

    [Theory]
    [InlineData("server: '127.0.0.1:@port', certificate-authority: ca.pem")]
    [InlineData("server: 'https://0.0.0.0:@port', certificate-authority: ca.pem")]
    [InlineData("server: '@server', insecure-skip-tls-verify: yes")]
    public async Task Cluster_is_reached(string cluster)
    {
        using KubernetesConnection connection = Open(cluster, "token: t");
        Assert.Equal(HttpStatusCode.OK, await GetAsync(connection));
    }

    [Theory]
    [InlineData(
        @"server: '@server', certificate-authority: 'C:\me\ca.crt'",
        "",
        @"certificate-authority of cluster 'c'.*'C:\\me\\ca.crt'"
    )]
    [InlineData(
        "server: '@server', certificate-authority-data: DATA+OMITTED",
        "",
        "certificate-authority-data of cluster 'c'.*--raw"
    )]
    [InlineData(
        "server: '@server', certificate-authority: config",
        "",
        "certificate-authority of cluster 'c'.*no certificate"
    )]
    [InlineData("server: '@server '", "", "server of cluster 'c'.*space")]
    [InlineData("", "", "server of cluster 'c' is missing")]
    [InlineData($"{Trusting}, proxy-url: 'ftp://a:s3cret@127.0.0.1:@port'", "", "proxy-url of cluster 'c'")]
    [InlineData(Trusting, "client-certificate: ca.pem", "client-key of user 'u' is missing")]
    [InlineData(Trusting, "client-certificate: ca.pem, client-key: ca.pem", "client-key of user 'u'")]
    [InlineData(
        Trusting,
        "client-certificate: ca.pem, client-key-data: s3cret!",
        "client-key-data of user 'u'.*base64"
    )]
    [InlineData(Trusting, "as-groups: [a]", "as of user 'u' is missing")]
    [InlineData(Trusting, "as: \"a\\nb\"", "as of user 'u'.*line break")]
    [InlineData(Trusting, "token: \"s3cret\\nb\"", "token of user 'u'.*line break")]
    [InlineData(Trusting, "auth-provider: { name: gcp }", "auth-provider of user 'u'.*gke-gcloud-auth-plugin")]
    [InlineData(
        Trusting,
        "auth-provider: { name: oidc, config: { id-token: a.eyJleHAiOjF9.s3cret } }",
        "id-token of user 'u'.*expired.*kubectl"
    )]
    [InlineData(Trusting, "", "no cluster 'C'", "cluster: C, user: u")]
    [InlineData(Trusting, "", "no user 'U'", "cluster: c, user: U")]
    public void Error_names_the_file_the_context_and_the_key(
        string cluster,
        string user,
        string expected,
        string context = "cluster: c, user: u"
    )
    {
        var error = Assert.Throws<ConsulPetsException>(() => Open(cluster, user, context));
        Assert.Equal(ErrorId.KubeConfigInvalid, error.ErrorId);
        Assert.Matches($"config'.*context 'dev'.*{expected}", $"{error.Message} {error.RecommendedAction}");
        Assert.DoesNotContain("s3cret", error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Plugin, "echo s3cret; echo 'Run: cloud login' >&2; exit 3", "code 3.*Run: cloud login")]
    [InlineData(Plugin, "echo s3cret", "ExecCredential")]
    [InlineData(Plugin, "echo '{\"status\":{}}'", "ExecCredential")]
    [InlineData(
        "exec: { apiVersion: v1, command: none-such-plugin, installHint: See the portal. }",
        "",
        "none-such-plugin.*See the portal"
    )]
    public async Task Failed_plugin_is_reported_in_its_own_words(string user, string script, string expected)
    {
        Write("plugin", script);
        using KubernetesConnection connection = Open(Trusting, user);
        ConsulPetsException error = await FailsAsync(ErrorId.CredentialPluginFailed, () => GetAsync(connection));
        Assert.Matches(expected, $"{error.Message} {error.RecommendedAction}");
        Assert.DoesNotContain("s3cret", error.ToString(), StringComparison.Ordinal);
        await FailsAsync(ErrorId.CredentialPluginFailed, () => SocketAsync(connection));
    }

    [Fact]
    public async Task Plugin_runs_again_only_if_its_certificate_expires_or_is_rejected()
    {
        await DemandCertificatesAsync();
        Write("plugin", "cd \"$(dirname \"$0\")\"; echo \"$KUBERNETES_EXEC_INFO\" >> runs; cat answer");
        var users = new System.Collections.Concurrent.ConcurrentQueue<string>();
        server.On("GET", "/version", call =>
        {
            users.Enqueue(call.Context.Connection.ClientCertificate!.Subject[3..]);
            return call.AnswerAsync(200, "{}");
        });
        Answer("a", DateTime.UtcNow);
        using KubernetesConnection connection = Open(
            $"{Trusting}, extensions: [{{ name: client.authentication.k8s.io/exec, extension: {{ id: 7 }} }}]",
            Plugin
        );
        await GetAsync(connection);
        Answer("b", null);
        await Task.WhenAll(GetAsync(connection), GetAsync(connection), GetAsync(connection));
        Answer("c", null);
        server.FailNext(1, "GET", "/version", 401, "{}");
        await GetAsync(connection);
        Assert.Equal("abbbc", string.Concat(users));
        string[] runs = await File.ReadAllLinesAsync(Path.Combine(server.Folder, "runs"));
        Assert.Equal(3, runs.Length);
        Assert.Equal(7, JsonElement.Parse(runs[0]).Number("spec", "cluster", "config", "id"));

        void Answer(string user, DateTime? expirationTimestamp)
        {
            using X509Certificate2 pair = server.CA.IssueClientCertificate(user, isExpired: false);
            (string clientCertificateData, string clientKeyData) = (
                pair.ExportCertificatePem(),
                pair.GetECDsaPrivateKey()!.ExportECPrivateKeyPem()
            );
            var status = new
            {
                clientCertificateData,
                clientKeyData,
                expirationTimestamp,
            };
            Write("answer", JsonSerializer.Serialize(new { apiVersion = "client.authentication.k8s.io/v1", status }));
        }
    }

    [Fact]
    public async Task DER_files_work_for_Consul_and_Kubernetes_and_replace_an_expired_certificate()
    {
        await DemandCertificatesAsync();
        string[] files = [.. "ca.cer me.cer me.key".Split(' ').Select(name => Path.Combine(server.Folder, name))];
        Export(isExpired: false);
        var tls = new ConsulTls
        {
            CAFile = files[0],
            CertificateFile = files[1],
            KeyFile = files[2],
        };
        AgentConnection agent = AgentConnection.ForAddress(
            new ConsulAddress { Server = server.Address, Tls = tls },
            null
        );
        Assert.Equal(200, (await agent.SendAsync(HttpMethod.Get, "version", null, Token)).Status);

        Export(isExpired: true);
        using KubernetesConnection connection = Open(
            "server: '@server', certificate-authority: ca.cer",
            "client-certificate: me.cer, client-key: me.key"
        );
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(connection));
        Export(isExpired: false);
        Assert.Equal(HttpStatusCode.OK, await GetAsync(connection));

        void Export(bool isExpired)
        {
            using X509Certificate2 pair = server.CA.IssueClientCertificate("me", isExpired);
            File.WriteAllBytes(files[0], X509Certificate2.CreateFromPem(server.CA.Pem).RawData);
            File.WriteAllBytes(files[1], pair.RawData);
            File.WriteAllBytes(
                files[2],
                isExpired
                    ? pair.GetECDsaPrivateKey()!.ExportECPrivateKey()
                    : pair.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey()
            );
        }
    }

    private static Task<HttpStatusCode> GetAsync(KubernetesConnection connection) =>
        KubernetesConnectionTests.GetAsync(connection);

    private static Task<ClientWebSocket> SocketAsync(KubernetesConnection connection) =>
        PodSocket.ConnectAsync(connection, "a", "b", "exec", "", Token);

    private async Task StartAsync(FakeApiServerOptions options)
    {
        server = await KubernetesConnectionTests.StartAsync(options);
        Write("ca.pem", server.CA.Pem);
    }

    private async Task DemandCertificatesAsync()
    {
        await DisposeAsync();
        await StartAsync(new FakeApiServerOptions { DemandClientCertificate = true });
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(server.Folder, name), text);

    private KubernetesConnection Open(string cluster, string user, string context = "cluster: c, user: u")
    {
        string text = $$"""
            current-context: dev
            contexts: [{ name: dev, context: { {{context}} } }]
            clusters: [{ name: c, cluster: { {{cluster}} } }]
            users: [{ name: u, user: { {{user}} } }]
            """;
        Write(
            "config",
            text.Replace("@server", "https://127.0.0.1:@port")
                .Replace("@port", $"{server.Address.Port}")
                .Replace("@folder", server.Folder)
        );
        return Connect(Path.Combine(server.Folder, "config"));
    }
}
