using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Consul;

[Collection(EnvironmentVariables.Collection)]
public class DirectConnectionTests
{
    private static readonly string[] Names =
    [
        "CONSUL_HTTP_ADDR",
        "CONSUL_HTTP_TOKEN",
        "CONSUL_HTTP_TOKEN_FILE",
        "CONSUL_HTTP_SSL",
        "CONSUL_HTTP_SSL_VERIFY",
        "CONSUL_CACERT",
        "CONSUL_CLIENT_CERT",
        "CONSUL_CLIENT_KEY",
        "CONSUL_TLS_SERVER_NAME",
    ];

    private static EnvironmentVariables Only(params (string Name, string? Value)[] set) =>
        new([.. Names.Select(name => (name, set.FirstOrDefault(pair => pair.Name == name).Value))]);

    [Theory]
    [InlineData("127.0.0.1:8500", null, "http://127.0.0.1:8500/")]
    [InlineData("127.0.0.1:8501", "true", "https://127.0.0.1:8501/")]
    [InlineData("127.0.0.1:8501", "1", "https://127.0.0.1:8501/")]
    [InlineData("127.0.0.1:8501", "yes", "https://127.0.0.1:8501/")]
    [InlineData("127.0.0.1:8501", "", "http://127.0.0.1:8501/")]
    [InlineData("127.0.0.1:8501", "false", "http://127.0.0.1:8501/")]
    [InlineData("http://consul.example:8500", "true", "https://consul.example:8500/")]
    [InlineData("http://consul.example:8500", null, "http://consul.example:8500/")]
    [InlineData("https://consul.example/prefix/", null, "https://consul.example/prefix/")]
    [InlineData("[::1]:8500", null, "http://[::1]:8500/")]
    [InlineData("localhost", null, "http://localhost/")]
    public void Address_is_parsed_like_the_consul_command_does(string text, string? ssl, string server)
    {
        using EnvironmentVariables variables = Only(("CONSUL_HTTP_SSL", ssl));
        Assert.Equal(server, ConsulAddress.Parse(text).Server.ToString());
    }

    [LinuxFact]
    public async Task Unix_socket_is_closed_if_it_cannot_connect()
    {
        const int Attempts = 100;
        string path = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}.sock");
        HttpClient client = AgentHttpClient.GetOrCreate(ConsulAddress.Parse($"unix://{path}", ConsulTls.None));
        await FailToConnectAsync();
        int openSockets = CountUnixSockets();

        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            await FailToConnectAsync();
        }

        Assert.InRange(CountUnixSockets(), 0, openSockets + Attempts / 2);

        Task FailToConnectAsync() =>
            Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync("v1/status/leader"));

        static int CountUnixSockets()
        {
            const int InodeColumn = 6;
            IEnumerable<string?> openFiles = new DirectoryInfo("/proc/self/fd")
                .GetFileSystemInfos()
                .Select(static descriptor => descriptor.LinkTarget);
            return File.ReadLines("/proc/net/unix")
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Select(static fields => $"socket:[{fields[InodeColumn]}]")
                .Intersect(openFiles)
                .Count();
        }
    }

    [Theory]
    [InlineData("ftp://consul")]
    [InlineData("http://")]
    [InlineData("a b")]
    [InlineData("")]
    public void Invalid_address_is_rejected(string text)
    {
        using EnvironmentVariables variables = Only();
        Assert.Equal(
            ErrorId.AddressInvalid,
            Assert.Throws<ConsulPetsException>(() => ConsulAddress.Parse(text)).ErrorId
        );
    }

    [Fact]
    public void Environment_variables_complete_the_address()
    {
        using EnvironmentVariables variables = Only(
            ("CONSUL_CACERT", "ca"),
            ("CONSUL_CLIENT_CERT", "cert"),
            ("CONSUL_CLIENT_KEY", "key"),
            ("CONSUL_TLS_SERVER_NAME", "name"),
            ("CONSUL_HTTP_SSL_VERIFY", "false"),
            ("CONSUL_HTTP_ADDR", "here:1")
        );
        var address = ConsulAddress.Parse(ConsulAddress.FromEnvironment()!);
        Assert.Equal(
            (Path.GetFullPath("ca"), Path.GetFullPath("cert"), Path.GetFullPath("key"), "name", true),
            (
                address.Tls.CAFile,
                address.Tls.CertificateFile,
                address.Tls.KeyFile,
                address.Tls.ServerName,
                address.Tls.SkipVerification
            )
        );
        using EnvironmentVariables none = Only();
        Assert.Null(ConsulAddress.FromEnvironment());
        Assert.False(ConsulAddress.Parse("here:1").Tls.SkipVerification);
    }

    [Fact]
    public void Token_is_read_from_the_file_first_and_then_from_the_variable()
    {
        string file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "of-the-file\n");
            using (Only(("CONSUL_HTTP_TOKEN", "of-the-variable"), ("CONSUL_HTTP_TOKEN_FILE", file)))
            {
                Assert.Equal("of-the-file", ConsulAddress.TokenFromEnvironment());
                File.WriteAllText(file, "\n");
                Assert.Equal("of-the-variable", ConsulAddress.TokenFromEnvironment());
            }

            using (Only(("CONSUL_HTTP_TOKEN_FILE", file + ".none")))
            {
                Assert.Equal(
                    ErrorId.TokenFileUnreadable,
                    Assert.Throws<ConsulPetsException>(ConsulAddress.TokenFromEnvironment).ErrorId
                );
            }

            using (Only())
            {
                Assert.Null(ConsulAddress.TokenFromEnvironment());
            }
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Token_is_sent_in_the_header()
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true }
        );
        server.On("GET", "/v1/agent/members", static call =>
        {
            call.Context.Response.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";
            return call.AnswerAsync(200, "[]");
        });
        ConsulResponse response = await AgentConnection
            .ForAddress(new ConsulAddress { Server = server.Address }, "secret")
            .SendAsync(HttpMethod.Get, "v1/agent/members", null, Token);
        Assert.True(response.IsFiltered);
        Assert.Equal("secret", server.Requests[^1].Headers["x-consul-token"]);
        Assert.DoesNotContain("secret", server.Requests[^1].PathAndQuery, StringComparison.Ordinal);
        await AgentConnection
            .ForAddress(new ConsulAddress { Server = server.Address }, null)
            .SendAsync(HttpMethod.Get, "v1/agent/members", null, Token);
        Assert.False(server.Requests[^1].Headers.ContainsKey("x-consul-token"));
    }

    [Fact]
    public async Task Unix_socket_is_supported()
    {
        string folder = Directory.CreateTempSubdirectory("consulpets-socket-").FullName;
        try
        {
            string socket = Path.Combine(folder, "s");
            await using FakeApiServer server = await FakeApiServer.StartAsync(
                new FakeApiServerOptions { UnixSocket = socket }
            );
            server.On("GET", "/v1/status/leader", 200, "\"10.0.0.1:8300\"");
            using EnvironmentVariables variables = Only(("CONSUL_HTTP_SSL", "true"));
            AgentConnection agent = AgentConnection.ForAddress(ConsulAddress.Parse($"unix://{socket}"), null);
            Assert.Equal(200, (await agent.SendAsync(HttpMethod.Get, "v1/status/leader", null, Token)).Status);
            Assert.Equal(socket, agent.Name);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Theory]
    [InlineData(FakeServerCertificate.Good, false, false, true)]
    [InlineData(FakeServerCertificate.Good, false, true, true)]
    [InlineData(FakeServerCertificate.Expired, false, true, false)]
    [InlineData(FakeServerCertificate.WrongHost, false, false, false)]
    [InlineData(FakeServerCertificate.WrongHost, false, true, false)]
    [InlineData(FakeServerCertificate.WrongHost, true, false, true)]
    public Task Server_certificate_needs_the_right_CA_name_and_time(
        FakeServerCertificate certificate,
        bool skip,
        bool isIntermediate,
        bool isReached
    ) =>
        VerifyAsync(
            new FakeApiServerOptions { Certificate = certificate, CAIsIntermediate = isIntermediate },
            skip,
            null,
            isReached
        );

    [Fact]
    public Task Server_name_can_be_specified() =>
        VerifyAsync(
            new FakeApiServerOptions { Certificate = FakeServerCertificate.WrongHost },
            false,
            "elsewhere.example",
            true
        );

    private static async Task VerifyAsync(FakeApiServerOptions options, bool skip, string? name, bool isReached)
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(options);
        server.On("GET", "/v1/agent/members", 200, "[]");
        string ca = Path.Combine(server.Folder, "ca.pem");
        await File.WriteAllTextAsync(ca, server.CA.Pem);
        AgentConnection agent = Agent(
            server.Address,
            new ConsulTls
            {
                CAFile = ca,
                SkipVerification = skip,
                ServerName = name,
            }
        );
        Task<ConsulResponse> call() => agent.SendAsync(HttpMethod.Get, "v1/agent/members", null, Token);
        if (isReached)
        {
            Assert.Equal(200, (await call()).Status);
        }
        else
        {
            await FailsAsync(ErrorId.ConsulCertificateNotTrusted, call);
        }
    }

    // An observation sends several requests at once, and the user can see the error of any of them.
    [Fact]
    public async Task Parallel_requests_all_report_the_untrusted_certificate()
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { Certificate = FakeServerCertificate.WrongHost }
        );
        string ca = Path.Combine(server.Folder, "ca.pem");
        await File.WriteAllTextAsync(ca, server.CA.Pem);
        AgentConnection agent = Agent(server.Address, new ConsulTls { CAFile = ca });
        await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(_ =>
                    FailsAsync(ErrorId.ConsulCertificateNotTrusted, () =>
                        agent.SendAsync(HttpMethod.Get, "v1/agent/members", null, Token)
                    )
                )
        );
    }

    [Theory]
    [InlineData("/nowhere/ca.pem", null)]
    [InlineData(null, "")]
    [InlineData(null, "no certificate")]
    public async Task Invalid_CA_file_is_reported_and_the_systems_CAs_are_not_used(string? path, string? content)
    {
        string file = path ?? Path.GetTempFileName();
        if (content is not null)
        {
            await File.WriteAllTextAsync(file, content);
        }

        AgentConnection agent = Agent(new Uri("https://127.0.0.1:1/"), new ConsulTls { CAFile = file });
        ConsulPetsException exception = await FailsAsync(ErrorId.TlsFileUnreadable, () =>
            agent.SendAsync(HttpMethod.Get, "v1/agent/members", null, Token)
        );
        Assert.Contains(file, exception.Message, StringComparison.Ordinal);
        if (content is not null)
        {
            File.Delete(file);
        }
    }

    private static AgentConnection Agent(Uri server, ConsulTls tls) =>
        AgentConnection.ForAddress(new ConsulAddress { Server = server, Tls = tls }, null);
}
