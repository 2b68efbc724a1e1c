namespace ConsulPets.Cluster.Tests;

public sealed class RevisionHistoryScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Rollback_keeps_each_change_with_its_revision_and_marks_the_failed_one(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "revisions");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        var data = new UserData(ns);
        shell.Ok($"Update-ConsulPetSet consul @kube -Image {ns.Cluster.OtherConsulImage}");
        Assert.Equal(
            "WaitTimedOut",
            shell.Run("Update-ConsulPetSet consul @kube -NodeSelector @{ pool = 'none' } -TimeoutSeconds 10").ErrorId
        );
        Wait.Until(
            () =>
                shell
                    .Ok("Test-ConsulPetSet consul @kube")
                    .Output[0]
                    .Text("Fix")
                    .StartsWith("Undo-ConsulPetSet consul", StringComparison.Ordinal),
            () => shell.Show("Test-ConsulPetSet consul @kube")
        );

        shell.Ok("Undo-ConsulPetSet consul @kube");
        data.AssertOnEveryServer();

        const string Rows =
            "\"$($_.Revision) $($_.FirstRevision) $($_.NeverCompleted) [$($_.Changes -replace ' .*')] "
            + "[$($_.FirstChanges -replace ' .*')]\"";
        Assert.Equal(
            ["1 1 False [] []", "3 3 True [node] [node]", "4 2 False [node] [image]"],
            shell
                .Ok($"Get-ConsulRevision consul @kube | ForEach-Object {{ {Rows} }}")
                .Output.Select(static row => $"{row}")
        );
        Assert.Matches(@"never completed:[\s\S]*was revision 2", shell.Show("Get-ConsulRevision consul @kube"));
        Assert.Matches(
            @"revision 3 was never completed[\s\S]*-ToRevision\s+1",
            shell.Show("Undo-ConsulPetSet consul @kube -WhatIf")
        );
    }
}
