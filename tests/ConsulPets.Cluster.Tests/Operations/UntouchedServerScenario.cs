namespace ConsulPets.Cluster.Tests;

public sealed class UntouchedServerScenario
{
    // The sandbox runs no start guard, and does not enforce a limit. So a tiny one only prevents large reads.
    private const string NoFreeMemory =
        "-Resources @{ requests = @{ memory = '32Mi' }; limits = @{ memory = '32Mi' } }";

    [Scenario(ClusterKind.Sandbox, NeedsConsul = "1.22")]
    public void Rollback_without_a_comparison_restarts_only_the_canary(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "untouched");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{NoFreeMemory} {ShortTimersWithoutLeaving}");
        var data = new UserData(ns);
        Wait.Until(() => Plan().Contains("too little free memory", StringComparison.Ordinal), Plan);
        Dictionary<string, string> pods = ns.Api.PodUids();
        shell.Ok("Update-ConsulPetSet consul @kube -Label @{ team = 'a' } -Canary");
        string canary = Assert.Single(ns.ReplacedPods(pods));

        ShellResult rollback = shell.Ok("Undo-ConsulPetSet consul @kube -Verbose");

        Assert.Equal([canary], ns.ReplacedPods(pods));
        Assert.All(pods.Keys.Except([canary]), server => Assert.Equal(0, ns.Restarts(server)));
        Assert.NotEqual(0, rollback.CountWrites($"Rejoin {canary}"));
        data.AssertOnEveryServer();

        string Plan() => shell.Show("Restart-ConsulPetSet consul @kube -WhatIf");
    }
}
