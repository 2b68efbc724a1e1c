using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Servers that have a leader, but have started empty.</summary>
public sealed class LostDataScenario(ITestOutputHelper output)
{
    private const string Backup = "Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Loss_comes_first_and_its_command_restores_the_last_backup_from_before(ClusterKind cluster) =>
        AssertBackupReturns(cluster, $"-Replicas 1 {NoLossScenario.WithMesh}");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Secured_servers_also_get_their_last_backup_back(ClusterKind cluster) =>
        AssertBackupReturns(cluster, $"-Secure {NoLossScenario.WithMesh}");

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Servers_without_a_mesh_also_get_their_last_backup_back(ClusterKind cluster) =>
        AssertBackupReturns(cluster, NoLossScenario.WithoutMesh, waitsForClaims: true);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Loss_without_a_mesh_and_without_backups_is_found_and_can_be_accepted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lostplain");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", NoLossScenario.WithoutMesh);
        NoLossScenario.WaitUntilFirstClaimsAreDue(ns);

        LoseAllVolumes(ns, shell);

        string detail = FindLoss(shell).Text("Detail");
        shell.Paste(detail[detail.IndexOf("kubectl annotate", StringComparison.Ordinal)..]);
        Assert.True(shell.PassesQuietly());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Empty_start_on_the_first_day_is_still_named_after_its_Events_have_expired(ClusterKind cluster)
    {
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Detail -Match 'started empty'";
        using var ns = new TestNamespace(cluster, "lostearly");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {NoLossScenario.WithMesh}");
        NoLossScenario.WaitUntilFirstClaimsAreDue(ns);
        LoseAllVolumes(ns, shell);

        new Kubectl(ns).Run("delete events --all");

        PSObject check = shell.One(Check);
        Assert.Equal(("Data", "Skipped"), (check.Text("Name"), check.Text("Result")));
        string detail = check.Text("Detail");
        shell.Paste(detail[detail.IndexOf("kubectl annotate", StringComparison.Ordinal)..]);
        shell.None(Check);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Release_that_was_never_changed_shows_its_loss(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lostchart");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.AssertNoLoss(HelmRelease.Set);
        NoLossScenario.WaitUntilFirstClaimsAreDue(ns, HelmRelease.Set);

        LoseAllVolumes(ns, shell, HelmRelease.Set);

        FindLoss(shell, HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Release_with_a_new_name_names_the_claims_with_the_data(ClusterKind cluster)
    {
        const string NewSet = "mesh-server";
        using var ns = new TestNamespace(cluster, "renamed");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: false);
        release.Install(shell);

        ns.Api.Delete("statefulsets", HelmRelease.Set);
        Wait.Until(() => !ns.Api.Names("pods").Intersect(HelmRelease.Servers).Any(), "the servers do not end");
        string manifest = release.Manifest.Replace(HelmRelease.Set, NewSet, StringComparison.Ordinal);
        new Kubectl(ns).Run("apply --server-side --field-manager=helm -f -", manifest);
        shell.Ok($"Wait-ConsulPetSet {NewSet} @kube -For Stable");

        Assert.Matches("consul-server-0.*Do not delete", FindLoss(shell, NewSet).Text("Detail"));
    }

    private void AssertBackupReturns(ClusterKind cluster, string parameters, bool waitsForClaims = false)
    {
        using var ns = new TestNamespace(cluster, "lost");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", parameters);
        shell.Ok("Set-ConsulKey precious kept @kube");
        string good = shell.One(Backup).Text("Name");
        if (waitsForClaims)
        {
            NoLossScenario.WaitUntilFirstClaimsAreDue(ns);
        }

        LoseAllVolumes(ns, shell);
        Assert.Contains(good, FindLoss(shell).Text("Fix"), StringComparison.Ordinal);
        shell.Ok($"$global:empty = {Backup}");

        Assert.False(shell.PassesQuietly());
        Assert.Equal("True", shell.One("$empty.IsAfterLoss").ToString());
        Assert.Equal("DataLost", shell.Run("Repair-ConsulQuorum consul @kube").ErrorId);
        Assert.Equal("DataLost", shell.Run("$empty | Restore-ConsulSnapshot -WhatIf").ErrorId);
        shell.Ok($"{FindLoss(shell).Text("Fix")} -PreviousPath '{ns.Folder}'");
        Assert.Equal("kept", shell.One("Get-ConsulKey precious @kube").Text("Value"));
        shell.AssertNoLoss();
    }

    private static void LoseAllVolumes(TestNamespace ns, Shell shell, string set = "consul")
    {
        ns.LoseVolumes([.. UserData.CurrentServers(ns, set)]);
        shell.Ok($"Wait-ConsulPetSet {set} @kube -For Stable");
    }

    private PSObject FindLoss(Shell shell, string set = "consul")
    {
        PSObject first = shell.One($"(Test-ConsulPetSet {set} @kube)[0]");
        output.WriteLine($"{first} {first.Text("Fix")}");
        Assert.Equal(("Data", "Failed", "DataLost"), (first.Text("Name"), first.Text("Result"), first.Text("Cause")));
        return first;
    }
}
