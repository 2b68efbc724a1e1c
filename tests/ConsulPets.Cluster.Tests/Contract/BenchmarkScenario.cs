namespace ConsulPets.Cluster.Tests;

/// <summary>Runs the scripts in tests/benchmarks with tiny sizes, to notice a broken one. It checks no time.</summary>
public sealed class BenchmarkScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsulCommand = true)]
    public void Benchmark_of_daily_commands_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchday");

        string result = Run(ns, $"day.ps1 -Image {ns.Cluster.ConsulImage} -Scale 0.01");

        Assert.Matches(@"(?s)100 keys: \d+ ms.*1000 rows.*during a restart.*snapshot of 1 MB.*\d+ services", result);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsulCommand = true)]
    public void Benchmark_of_tokens_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchtokens");

        string result = Run(ns, $"tokens.ps1 -Image {ns.Cluster.ConsulImage} -Count 100 -Runs 1");

        Assert.Matches(@"(?s)100 tokens: \d+ ms.*\d+ MB", result);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Benchmark_of_rollouts_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchrollout");

        string result = Run(ns, $"rollout.ps1 {FormatImages(ns)} -Way Reload, Image");

        Assert.Matches(@"(?s)Way +: Reload.*Way +: Image.*Writes +: [1-9]", result);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Benchmark_of_a_large_set_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchlarge");

        string result = Run(ns, $"production.ps1 {FormatImages(ns)} -Scale 0.01 -Only 'page|deep checks'");

        Assert.Contains("deep checks", result, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Benchmarks_of_reads_and_of_the_import_run(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "benchpage");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", "-Replicas 1");

        string reads = Run(ns, $"reads.ps1 -Namespace {ns.Name} -Name consul -Runs 1 -Only Diagnostic");
        string startup = Run(ns, $"startup.ps1 -Folder '{Repository.Root}' -Runs 1");

        Assert.Matches(@"Get-ConsulDiagnostic\s+First +: [1-9]\d*\s+Warm +: [1-9]", reads);
        Assert.Matches(@"Import +: [1-9]", startup);
    }

    /// <summary>Returns the output of a script in tests/benchmarks, which must succeed.</summary>
    internal static string Run(TestNamespace ns, string command)
    {
        string[] parts = command.Split(' ', 2);
        string script = Repository.PathOf("tests", "benchmarks", parts[0]);
        return UserScript.Run(ns, $"& '{script}' {parts[1]} | Format-List");
    }

    private static string FormatImages(TestNamespace ns) =>
        $"-Image {ns.Cluster.ConsulImage} -NewImage {ns.Cluster.OtherConsulImage}";
}
