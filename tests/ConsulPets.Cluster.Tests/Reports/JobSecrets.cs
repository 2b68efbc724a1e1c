namespace ConsulPets.Cluster.Tests;

/// <summary>The kubeconfigs and the Consul tokens that the example pipelines take from secrets.</summary>
/// <param name="owner">A session with the operator role.</param>
internal sealed class JobSecrets(TestNamespace ns, Shell owner) : IDisposable
{
    private readonly Shell reader = ns.ReaderShell();
    private readonly Dictionary<string, string> tokens = [];

    public string GetKubeConfig(string role) =>
        role switch
        {
            "reader" => reader.KubeConfig!,
            "operator" => owner.KubeConfig!,
            _ => throw new ArgumentException($"The example names the unknown role '{role}'.", nameof(role)),
        };

    /// <summary>Returns the token from the command that docs/pipelines.md lists for a secret.</summary>
    public string GetToken(string secret)
    {
        if (!tokens.TryGetValue(secret, out string? token))
        {
            string row = File.ReadLines(Repository.PathOf("docs", "pipelines.md"))
                .Single(line => line.StartsWith($"| `{secret}` |", StringComparison.Ordinal));
            string command = row.Split('`')[^2];
            token = $"{owner.One($"[Net.NetworkCredential]::new('', ({command} @kube).Token).Password")}";
            tokens[secret] = token;
        }

        return token;
    }

    public void Dispose() => reader.Dispose();
}
