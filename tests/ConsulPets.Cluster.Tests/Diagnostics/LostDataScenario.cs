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
        AssertBackupReturns(cluster, NoLossScenario.WithoutMesh);

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Loss_without_a_mesh_and_without_backups_is_found_and_can_be_accepted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lostplain");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", NoLossScenario.WithoutMesh);
        NoLossScenario.WaitUntilFirstClaimsAreDue(ns);

        LoseAllVolumes(ns, shell);

        shell.AcceptData(FindEmptyStart(shell, "consul"));
        Assert.True(shell.PassesQuietly());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Emptied_folder_fails_the_gate_until_the_loss_is_accepted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "emptyfolder");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -StorageClass expandable {NoLossScenario.WithMesh}");
        shell.None("Export-ConsulPetSet consul @kube | Where-Object { $_ -match 'data-identity' }");

        string uid = ns.Api.Get("statefulsets", "consul").At("metadata.uid").GetString()!;
        EmptyFolders(ns, shell);

        // The volume has its size already, so the command only creates the StatefulSet again.
        string claim = ns.Api.Names("persistentvolumeclaims").Single();
        ns.Api.Patch("persistentvolumeclaims", claim, """{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}""");
        ns.Api.Patch("persistentvolumeclaims", $"{claim}/status", """{"status":{"capacity":{"storage":"2Gi"}}}""");
        shell.Ok("Update-ConsulPetSet consul @kube -StorageSize 2Gi");
        Assert.NotEqual(uid, ns.Api.Get("statefulsets", "consul").At("metadata.uid").GetString());

        Assert.False(shell.PassesQuietly());
        shell.AcceptData(FindLoss(shell));
        shell.AssertNoLoss();

        EmptyFolders(ns, shell);
        FindLoss(shell);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Snapshot_of_another_cluster_is_a_loss_only_if_another_tool_restores_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "otherdata");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("other", $"-Replicas 1 {NoLossScenario.WithMesh}");
        shell.Bootstrap("consul", $"-Replicas 1 {NoLossScenario.WithMesh}");
        ns.Api.Run("consul-0", "consul", "snapshot", "save", "/consul/data/own.snap");
        shell.Set("file", shell.One($"Save-ConsulSnapshot other '{ns.Folder}' @kube").Text("Path"));

        shell.Ok($"Restore-ConsulSnapshot $file consul @kube -PreviousPath '{ns.Folder}' -SkipTest");
        Assert.Matches("^Data: Passed.*recorded identity", $"{CheckDeeply(shell, "consul")}");

        ns.Api.Run("consul-0", "consul", "snapshot", "restore", "/consul/data/own.snap");
        shell.WaitUntilStable();
        shell.AcceptData(FindLoss(shell));
        shell.AssertNoLoss();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Loss_stays_after_a_removal_and_an_adoption_of_the_volumes(ClusterKind cluster)
    {
        string parameters = $"-Replicas 1 {NoLossScenario.WithMesh}";
        using var ns = new TestNamespace(cluster, "adoptedloss");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", parameters);
        EmptyFolders(ns, shell);

        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        shell.Ok($"New-ConsulPetSet consul @kube -Image {ns.Cluster.ConsulImage} {parameters} -AdoptVolumes -Wait");

        shell.AcceptData(FindLoss(shell));
        shell.AssertNoLoss();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Pinned_cluster_ID_is_not_recorded(ClusterKind cluster)
    {
        const string Mesh = "enabled = $true; ca_config = @{ cluster_id = '11111111-2222-3333-4444-555555555555' }";
        using var ns = new TestNamespace(cluster, "pinned");
        using Shell shell = ns.OperatorShell();

        shell.Bootstrap("consul", $"-Replicas 1 -ServerConfig @{{ connect = @{{ {Mesh} }} }}");

        Assert.StartsWith(
            "11111111",
            $"{ns.Api.GetConsul("consul-0", "connect/ca/roots").At("TrustDomain")}",
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "data-identity",
            ns.Api.Get("statefulsets", "consul").GetRawText(),
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Change_of_a_key_records_the_data_if_the_specified_token_is_a_management_token(ClusterKind cluster)
    {
        const string Annotation = "consulpets.io/data-identity";
        using var ns = new TestNamespace(cluster, "keyrecord");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {NoLossScenario.WithMesh}");
        shell.Ok("$global:limited = (New-ConsulToken shop @kube -WriteKey shop/).Token");
        shell.Ok("$global:management = (Invoke-ConsulApi acl/token/self @kube).SecretID");
        new Kubectl(ns).Run($"annotate statefulset consul {Annotation}-");

        shell.Ok("Set-ConsulKey shop/a 1 @kube -Token $limited");
        Assert.False(IsRecorded());
        shell.Ok("Set-ConsulKey shop/a 2 @kube -Token $management");
        Assert.True(IsRecorded());

        bool IsRecorded() =>
            ns.Api.Get("statefulsets", "consul").At("metadata.annotations").TryGetProperty(Annotation, out _);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Change_records_the_data_of_a_release_and_Helm_keeps_the_record(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "recorded");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: false);
        release.Install(shell);
        Assert.Matches("^Data: Skipped.*not recorded", $"{CheckDeeply(shell, HelmRelease.Set)}");

        shell.Ok($"Set-ConsulAutopilot {HelmRelease.Set} @kube -MaxTrailingLogs 500");
        release.Upgrade();
        Assert.Matches("^Data: Passed.*recorded identity", $"{CheckDeeply(shell, HelmRelease.Set)}");

        EmptyFolders(ns, shell, HelmRelease.Set);
        FindLoss(shell, HelmRelease.Set);
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Backups_of_an_earlier_StatefulSet_show_a_loss_unless_the_data_was_purged(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "recreated");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: false);
        release.Install(shell);
        string backup = shell.One($"Enable-ConsulBackup {HelmRelease.Set} @kube -StorageSize 1Gi -RunNow").Text("Name");

        new Kubectl(ns).Run($"delete statefulset {HelmRelease.Set} --cascade=foreground");
        new Kubectl(ns).Run("delete pvc --selector component=server");
        InstallAgain();
        Assert.Contains(backup, FindLoss(shell, HelmRelease.Set).Text("Fix"), StringComparison.Ordinal);

        shell.Ok($"Remove-ConsulPetSet {HelmRelease.Set} @kube -PurgeVolumes -Wait");
        InstallAgain();
        shell.AssertNoLoss(HelmRelease.Set);

        void InstallAgain()
        {
            release.Upgrade();
            shell.Ok($"Wait-ConsulPetSet {HelmRelease.Set} @kube -For Stable");
        }
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Release_that_was_never_changed_is_unknown_until_its_empty_start_is_accepted(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "lostchart");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        shell.AssertNoLoss(HelmRelease.Set);
        NoLossScenario.WaitUntilFirstClaimsAreDue(ns, HelmRelease.Set);

        LoseAllVolumes(ns, shell, HelmRelease.Set);

        shell.AcceptData(FindEmptyStart(shell, HelmRelease.Set));
        shell.AssertNoLoss(HelmRelease.Set);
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

    private void AssertBackupReturns(ClusterKind cluster, string parameters)
    {
        using var ns = new TestNamespace(cluster, "lost");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", parameters);
        shell.Ok("Set-ConsulKey precious kept @kube");
        string good = shell.One(Backup).Text("Name");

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

    private static void EmptyFolders(TestNamespace ns, Shell shell, string set = "consul")
    {
        string[] servers = [.. UserData.CurrentServers(ns, set)];
        Dictionary<string, string> pods = ns.Api.PodUids();
        Array.ForEach(servers, server => ns.Api.Run(server, "sh", "-c", "rm -rf /consul/data/*"));
        ns.Api.KillPods(servers);
        Wait.Until(() => !servers.Except(ns.ReplacedPods(pods)).Any(), "the Pods are not created again");
        shell.Ok($"Wait-ConsulPetSet {set} @kube -For Stable");
    }

    private static PSObject CheckDeeply(Shell shell, string set) =>
        shell.One($"Test-ConsulPetSet {set} @kube -Deep | Where-Object Name -eq Data");

    private static PSObject FindEmptyStart(Shell shell, string set)
    {
        PSObject first = shell.One($"(Test-ConsulPetSet {set} @kube)[0]");
        Assert.Equal(
            ("Data", "Unknown", "EmptyStart"),
            (first.Text("Name"), first.Text("Result"), first.Text("Cause"))
        );
        return first;
    }

    private PSObject FindLoss(Shell shell, string set = "consul")
    {
        PSObject first = shell.One($"(Test-ConsulPetSet {set} @kube)[0]");
        output.WriteLine($"{first} {first.Text("Fix")}");
        Assert.Equal(("Data", "Failed", "DataLost"), (first.Text("Name"), first.Text("Result"), first.Text("Cause")));
        return first;
    }
}
