using static ConsulPets.Engine.Tests.Mutations;

namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>These tests only load files. They send no request.</summary>
public sealed class KubeConfigLimitTests : IDisposable
{
    private const string Valid = """
        apiVersion: v1
        kind: Config
        current-context: a
        clusters:
        - name: a
          cluster: &a
            server: https://cluster.example:6443
            proxy-url: http://proxy.example:3128
            tls-server-name: cluster.example
            insecure-skip-tls-verify: true
        contexts:
        - name: a
          context:
            cluster: a
            user: a
            namespace: a
        users:
        - name: a
          user:
            token: a
            tokenFile: token
            as: jane
            as-groups: [a]
            as-user-extra:
              project: [a]

        """;

    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Theory]
    [InlineData("nesting", "100 levels")]
    [InlineData("aliases", "aliases expand to more")]
    [InlineData("later anchor", "no anchor")]
    [InlineData("size", "16 MiB")]
    public async Task Kubeconfig_beyond_a_limit_is_refused(string kind, string expected)
    {
        string text = kind switch
        {
            "nesting" => $"{Valid}x:\n{Repeat("- ", 100_000)}a",
            "aliases" => $"{Valid}x: &x0 a\n"
                + $"{string.Concat(Enumerable.Range(0, 9).Select(static index => $"x{index}: &x{index + 1} [{Repeat($"*x{index},", 10)}]\n"))}",
            "later anchor" => $"{Valid}x: *y\ny: &y a",
            _ => Valid + new string(' ', 16 * 1024 * 1024),
        };
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() =>
            RunWithTimeoutAsync(() => Load(text))
        );
        Assert.Equal(ErrorId.KubeConfigInvalid, error.ErrorId);
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Oversized_certificate_or_token_file_is_refused()
    {
        await File.WriteAllTextAsync(file, new string('a', 17 * 1024 * 1024));
        Assert.Contains(
            "16 MiB",
            Assert.Throws<IOException>(() => PemText.Read(file)).Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<IOException>(() => new TokenFile(file).ReadAsync(default));
    }

    [Fact]
    public Task Mutated_kubeconfig_is_loaded_or_refused()
    {
        Assert.Equal("a", Load(Valid).Context);
        return CheckAsync(1000, random => Task.FromResult(Load(Mutate(Valid, random))));
    }

    private ClusterAccess Load(string text)
    {
        File.WriteAllText(file, text);
        return KubeConfigLoader.Load(new ClusterChoice(file, null));
    }
}
