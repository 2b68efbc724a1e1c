namespace ConsulPets.Cluster.Tests;

public sealed class ModernUpgradeScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsModernImages = true)]
    public void Upgrade_of_a_secured_set_keeps_every_write_and_saves_a_snapshot(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "modern");
        using Shell shell = ns.OperatorShell();
        (string from, string to) = TestCluster.ModernImages!.Value;
        shell.Set("image", from);
        shell.Set("new", to);
        shell.Set("file", Path.Combine(ns.Folder, "before.snap"));
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var before = shell.Servers();
        string old = Assert.Single(Versions());
        using var writer = SteadyWriter.WithIntentions(ns, [.. before.Keys]);
        shell.None("Test-ConsulUpgrade consul @kube -Image $new | Where-Object Result -in Failed, Unknown");

        shell.Ok("Update-ConsulPetSet consul @kube -Image $new -Canary -SnapshotPath $file");
        Assert.Equal(2, Versions().Length);
        shell.Ok("Update-ConsulPetSet consul @kube -Image $new -SnapshotPath $file");

        Assert.NotEqual(old, Assert.Single(Versions()));
        writer.AssertNothingLost();
        ns.AssertOperationDone(shell, before);
        shell.One("Get-ConsulSnapshot $file");

        string[] Versions() =>
            [
                .. shell
                    .Ok("Get-ConsulMember -PetSet consul @kube")
                    .Output.Select(static member => member.Text("Build"))
                    .Distinct(),
            ];
    }
}
