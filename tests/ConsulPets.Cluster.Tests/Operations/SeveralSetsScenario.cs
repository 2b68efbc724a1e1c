namespace ConsulPets.Cluster.Tests;

/// <summary>Two sets whose servers form one Consul cluster.</summary>
public sealed class SeveralSetsScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Restarts_of_two_sets_wait_for_each_other(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "zones");
        using Shell shell = ns.Shell();
        ns.Api.Create(ns.Fixture("zones.yaml"));
        string[] sets = ["az-a", "az-b"];
        Array.ForEach(sets, set => shell.Ok($"Wait-ConsulPetSet {set} @kube"));
        Assert.Equal(
            "3 servers in az-a, az-b.",
            shell.One("Test-ConsulPetSet az-a @kube | Where-Object Name -eq Size").Text("Detail")
        );

        Dictionary<string, string> before = ns.Api.PodUids();
        using (var writer = new SteadyWriter(ns, "az-a-0", "az-a-1", "az-b-0"))
        using (var watch = new PodWatch(ns, "az-a-0", "az-a-1", "az-b-0"))
        {
            Parallel.ForEach(sets, set =>
            {
                using Shell terminal = ns.Shell();
                terminal.Ok($"Restart-ConsulPetSet {set} @kube");
            });
            watch.AssertReplaced(1);
            writer.AssertNothingLost();
        }

        Assert.Equal(before.Keys.Order(), ns.ReplacedPods(before).Order());

        // The other set loses its leader, and its servers join through this Service.
        string plan = shell.Show("Remove-ConsulPetSet az-a @kube -WhatIf");
        Assert.Contains("lose quorum: 1 of 3 voters remain", plan, StringComparison.Ordinal);
        Assert.DoesNotContain(
            "only server",
            shell.Show("Restart-ConsulPetSet az-b @kube -WhatIf"),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "RaftPeerIsAlive",
            shell.Run("Remove-ConsulRaftPeer az-b-0 -PetSet az-a @kube").Errors.Single().FullyQualifiedErrorId,
            StringComparison.Ordinal
        );

        Array.ForEach(sets, set => shell.Ok($"Import-ConsulPetSet {set} @kube"));
        Assert.All(shell.Ok("Test-ConsulPetSet @kube | Where-Object Name -eq Budget").Output, static check =>
            Assert.StartsWith(
                "The disruption budget 'az-a' allows 1 eviction at a time. That protects one drain. Before each drain",
                check.Text("Detail"),
                StringComparison.Ordinal
            )
        );
        Assert.All(sets, set =>
            Assert.DoesNotMatch(
                "delete the (Service|PodDisruptionBudget)",
                shell.Show($"Remove-ConsulPetSet {set} @kube -WhatIf")
            )
        );
    }
}
