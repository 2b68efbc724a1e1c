using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Tests.Kubernetes;

[Collection(EnvironmentVariables.Collection)]
public sealed class KubeConfigLoaderTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-kubeconfig-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private string Write(string name, string text)
    {
        string path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private static string Text(
        string context,
        string server,
        string? current = null,
        string more = "",
        string user = "    token: t"
    ) =>
        $"""
            apiVersion: v1
            kind: Config
            {(current is null ? "preferences: {}" : $"current-context: {current}")}
            clusters:
            - name: {context}
              cluster:
                server: {server}
                {more}
            contexts:
            - name: {context}
              context: {"{"} cluster: {context}, user: {context} {"}"}
            users:
            - name: {context}
              user:
            {user}
            """;

    [Fact]
    public void First_value_of_several_files_wins_and_missing_files_are_ignored()
    {
        string first = Write("first", Text("a", "http://first", current: "b"));
        string second = Write("second", Text("a", "http://second", current: "a"));
        string third = Write("third", Text("b", "http://third"));
        using var variables = new EnvironmentVariables(
            ("KUBECONFIG", string.Join(Path.PathSeparator, Path.Combine(folder, "none"), first, second, third, first))
        );
        var choice = new ClusterChoice(null, null);
        Assert.Equal("http://third", KubeConfigLoader.Load(choice).Endpoint.Server.ToString().TrimEnd('/'));
        Assert.Equal(
            "http://first",
            KubeConfigLoader.Load(choice with { Context = "a" }).Endpoint.Server.ToString().TrimEnd('/')
        );
        Assert.Equal(["a", "b"], KubeConfigLoader.ReadContextNames(choice));
        Assert.Equal([Path.Combine(folder, "none"), first, second, third], KubeConfigLoader.GetFiles(choice));
    }

    [Fact]
    public void Specified_file_takes_precedence_over_the_variable()
    {
        using var variables = new EnvironmentVariables(("KUBECONFIG", Write("variable", Text("v", "http://v", "v"))));
        Assert.Equal(
            "n",
            KubeConfigLoader.Load(new ClusterChoice(Write("named", Text("n", "http://n", "n")), null)).Context
        );
    }

    [Fact]
    public void Relative_path_is_resolved_from_its_own_file()
    {
        using var ca = new FakeCA("beside-the-file");
        Write("deep/ca.pem", ca.Pem);
        string path = Write("deep/config", Text("a", "https://localhost", "a", "certificate-authority: ca.pem"));
        using var variables = new EnvironmentVariables(
            ("KUBECONFIG", Write("other", Text("o", "http://o")) + Path.PathSeparator + path)
        );
        Assert.Equal(
            "CN=beside-the-file",
            Assert.Single(KubeConfigLoader.Load(new ClusterChoice(null, null)).Endpoint.CACertificates!).Subject
        );
    }

    /// <summary>The path is relative to the kubeconfig, and the file takes precedence over the field "token".</summary>
    [Theory]
    [InlineData("")]
    [InlineData("\n    token: beside")]
    [InlineData("\n    as: somebody")]
    public async Task Token_file_is_read_for_each_request(string beside)
    {
        Write("deep/token", "first\n");
        var choice = new ClusterChoice(
            Write("deep/config", Text("a", "https://localhost", "a", user: $"    tokenFile: token{beside}")),
            null
        );
        ClusterAccess access = KubeConfigLoader.Load(choice);
        Assert.Equal(beside.Contains("as:", StringComparison.Ordinal) ? 1 : 0, access.Impersonation.Count);
        async Task<string?> SentAsync() => (await access.Credentials.GetAsync(null, Token)).Authorization;
        Assert.Equal("Bearer first", await SentAsync());
        Write("deep/token", "second");
        Assert.Equal("Bearer second", await SentAsync());

        // The previous token is used while the file is replaced.
        Write("deep/token", string.Empty);
        Assert.Equal("Bearer second", await SentAsync());
        File.Delete(Path.Combine(folder, "deep/token"));
        Assert.Equal("Bearer second", await SentAsync());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task Empty_token_file_is_reported(string? content)
    {
        if (content is not null)
        {
            Write("token", content);
        }

        var choice = new ClusterChoice(
            Write("config", Text("a", "https://localhost:1", "a", user: "    tokenFile: token")),
            null
        );
        using var connection = new KubernetesConnection(KubeConfigLoader.Load(choice), choice);
        using var request = new HttpRequestMessage(HttpMethod.Get, connection.Server);
        ConsulPetsException exception = await FailsAsync(ErrorId.CredentialPluginFailed, () =>
            connection.SendAsync(request, TimeSpan.FromSeconds(5), CancellationToken.None)
        );
        Assert.Contains(Path.Combine(folder, "token"), exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Both_certificates_of_a_CA_bundle_are_trusted()
    {
        using var old = new FakeCA("old");
        using var next = new FakeCA("next");
        Write("ca.pem", old.Pem + "\n" + next.Pem);
        ClusterAccess access = KubeConfigLoader.Load(
            new ClusterChoice(
                Write("config", Text("a", "https://localhost", "a", "certificate-authority: ca.pem")),
                null
            )
        );
        Assert.Equal(
            ["CN=old", "CN=next"],
            access.Endpoint.CACertificates!.Cast<X509Certificate2>().Select(static certificate => certificate.Subject)
        );
    }

    [Theory]
    [InlineData("nowhere", "has no context 'nowhere'")]
    [InlineData(null, "has no current context")]
    public void Unknown_context_is_reported_with_the_existing_ones(string? context, string message)
    {
        var exception = Assert.Throws<ConsulPetsException>(() =>
            KubeConfigLoader.Load(new ClusterChoice(Write("config", Text("a", "http://a")), context))
        );
        Assert.Equal((ErrorId.ContextNotFound, true), (exception.ErrorId, exception.EndsCommand));
        Assert.Contains(message, exception.Message, StringComparison.Ordinal);
        Assert.EndsWith("one of these: a.", exception.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_file_is_reported()
    {
        var exception = Assert.Throws<ConsulPetsException>(() =>
            KubeConfigLoader.Load(new ClusterChoice(Path.Combine(folder, "none"), null))
        );
        Assert.Equal(ErrorId.KubeConfigNotFound, exception.ErrorId);
        Assert.Contains(Path.Combine(folder, "none"), exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "staging", null, ErrorId.ContextNotFound)]
    [InlineData("gone", null, null, ErrorId.KubeConfigNotFound)]
    [InlineData(null, null, "gone", ErrorId.KubeConfigNotFound)]
    [InlineData(null, "staging", "gone", ErrorId.KubeConfigNotFound)]
    [InlineData(null, null, "", ErrorId.KubeConfigInvalid)]
    public void Account_of_the_Pod_never_replaces_a_chosen_cluster(
        string? file,
        string? context,
        string? variable,
        ErrorId error
    )
    {
        using var variables = new EnvironmentVariables(
            ("KUBECONFIG", variable is null ? null : Path.Combine(folder, variable)),
            ("HOME", folder)
        );
        var choice = new ClusterChoice(file is null ? null : Path.Combine(folder, file), context);
        var exception = Assert.Throws<ConsulPetsException>(() => KubeConfigLoader.Load(choice, isInPod: true));
        Assert.Equal((error, true), (exception.ErrorId, exception.EndsCommand));
    }

    [Theory]
    [InlineData("clusters:\n- name: [", "line ")]
    [InlineData("apiVersion: v1\nclusters: {a: b: c}\n", "line 2")]
    [InlineData("```yaml\nkind: Config\n```\n", "line 1 is a Markdown")]
    [InlineData("apiVersion:\u00a0v1\nkind: Config\n", "line 1 contains a no-break space")]
    [InlineData("users:\n- name: a\n\tuser: {}\n", "line 3 is indented with a tab")]
    public void Syntax_error_is_reported_with_its_line(string text, string where)
    {
        string path = Write("broken", text);
        var exception = Assert.Throws<ConsulPetsException>(() => KubeConfigLoader.Load(new ClusterChoice(path, null)));
        Assert.Equal(ErrorId.KubeConfigInvalid, exception.ErrorId);
        Assert.Contains(path, exception.Message, StringComparison.Ordinal);
        Assert.Contains(where, exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("just words")]
    [InlineData("- a list")]
    public void Unexpected_content_is_rejected(string text) =>
        Assert.Equal(
            ErrorId.KubeConfigInvalid,
            Assert
                .Throws<ConsulPetsException>(() => KubeConfigLoader.Load(new ClusterChoice(Write("other", text), null)))
                .ErrorId
        );

    [Fact]
    public void File_without_contexts_returns_none() => AssertHasNoContext("current-context: a\n");

    [Theory]
    [InlineData("current-context: a\nclusters: null\nusers: null\ncontexts: null\n")]
    [InlineData("")]
    public void Empty_file_has_no_contexts(string text) => AssertHasNoContext(text);

    private void AssertHasNoContext(string text) =>
        Assert.Equal(
            ErrorId.ContextNotFound,
            Assert
                .Throws<ConsulPetsException>(() => KubeConfigLoader.Load(new ClusterChoice(Write("empty", text), null)))
                .ErrorId
        );

    [Theory]
    [InlineData("current-context: a\ncontexts:\n- name: a\n  context: { cluster: gone, user: gone }\n")]
    [InlineData("current-context: a\ncontexts:\n- name: a\n")]
    public void Context_without_its_cluster_is_rejected(string text) =>
        Assert.Equal(
            ErrorId.KubeConfigInvalid,
            Assert
                .Throws<ConsulPetsException>(() =>
                    KubeConfigLoader.Load(new ClusterChoice(Write("config", text), null))
                )
                .ErrorId
        );

    [Theory]
    [InlineData("infra", "infra")]
    [InlineData(null, "default")]
    public async Task Namespace_comes_from_the_context_and_is_default_otherwise(string? written, string read)
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true }
        );
        string path = server.WriteKubeConfig(new FakeKubeConfigOptions { FileName = "second", Namespace = written });
        Assert.Equal(read, KubeConfigLoader.Load(new ClusterChoice(path, null)).Namespace);
    }

    [UnixFact]
    public async Task Exec_plugin_receives_its_arguments_unchanged()
    {
        string[] arguments = ["get-token", "--name", "two words", "a\"b", "back\\slash", "", "tab\there"];
        Assert.Equal(arguments, await ArgumentsOfPluginAsync(arguments));
    }

    [UnixFact]
    public async Task Backslash_in_an_argument_with_a_space_is_kept()
    {
        string[] arguments = ["C:\\Program Files\\x", "ends in \\", "\\\" both"];
        Assert.Equal(arguments, await ArgumentsOfPluginAsync(arguments));
    }

    private static async Task<string[]> ArgumentsOfPluginAsync(string[] arguments)
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { Token = "from-the-plugin" }
        );
        string path = server.WriteKubeConfig(
            new FakeKubeConfigOptions
            {
                FileName = "exec",
                Account = FakeAccount.ExecPlugin,
                Token = "from-the-plugin",
                ExecArguments = arguments,
            }
        );
        server.On("GET", "/api/v1/namespaces", 200, "{\"items\":[]}");
        using KubernetesConnection connection = FakeClusterFixture.Connect(path);
        await new KubernetesApi(connection).ListAsync(KubernetesResource.Namespaces, null, null, null, Token);
        return (await File.ReadAllTextAsync(Path.Combine(server.Folder, "exec-arguments"))).Split('\n')[..^1];
    }
}
