namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Somebody deletes the claims while the servers run. Kubernetes keeps each claim until its Pod is deleted.
/// </summary>
public sealed class MarkedClaimsScenario
{
    private const string Claims = "persistentvolumeclaims";

    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Data_survives_the_deletion_of_all_claims(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "marked");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        Array.ForEach(ns.Api.Names(Claims), claim => ns.Api.Delete(Claims, claim));

        Assert.Equal("DataWouldBeLost", shell.Run("Suspend-ConsulPetSet consul @kube -Force").ErrorId);
        Assert.Equal("DataWouldBeLost", shell.Run("Remove-ConsulPetSet consul @kube").ErrorId);

        shell.Ok(
            shell
                .One(
                    "Test-ConsulPetSet consul @kube | Where-Object { $_.Name -eq 'Volumes' -and "
                        + "$_.Result -eq 'Failed' }"
                )
                .Text("Fix")
        );
        Assert.Equal(
            "Passed",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Volumes").Text("Result")
        );
        data.AssertOnEveryServer();
    }
}
