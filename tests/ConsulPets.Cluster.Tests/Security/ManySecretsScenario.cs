using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class ManySecretsScenario(ITestOutputHelper output)
{
    private const int SecretCount = 200;
    private const int MaxRequests = 1750;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Rotation_of_the_CA_shows_progress_and_needs_few_requests_for_each_Secret(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "manysecrets");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        shell.Ok(
            $"1..{SecretCount} | ForEach-Object {{ "
                + $"New-ConsulToken \"app$_\" consul @kube -ReadKey app/ -SecretNamespace {ns.Name} }}"
        );

        ShellResult result = shell.Ok(
            "$DebugPreference = 'Continue'; Update-ConsulCA consul @kube -Verbose 4>&1 5>&1 | ForEach-Object Message"
        );

        string[] lines = [.. result.Output.Select(static line => $"{line}")];
        int requests = lines.Count(static line => line.Split(' ')[0] is "GET" or "PUT" or "POST" or "PATCH");
        output.WriteLine($"{requests} requests");
        Assert.InRange(requests, SecretCount, MaxRequests);
        int firstProgress = Array.FindIndex(lines, static line =>
            line.Contains("reading the", StringComparison.Ordinal)
        );
        Assert.InRange(firstProgress, 0, SecretCount / 2);
        string ca = ns.Api.Secret("consul-ca", "ca.crt").Trim();
        Assert.All(Enumerable.Range(1, SecretCount), number =>
            Assert.Equal(ca, ns.Api.Secret($"consul-app{number}", "ca.crt").Trim())
        );
    }
}
