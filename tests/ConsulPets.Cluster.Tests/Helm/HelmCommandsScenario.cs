namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Commands work on the servers of HashiCorp's Helm chart without an import, and need only the name of the set.
/// </summary>
public sealed class HelmCommandsScenario
{
    private static readonly string[] Commands =
    [
        "Get-ConsulPetSet consul-server",
        "Get-ConsulPet -PetSet consul-server",
        "Get-ConsulMember -PetSet consul-server",
        "Get-ConsulRaftPeer -PetSet consul-server",
        "Get-ConsulPetEndpoint -PetSet consul-server",
        "Get-ConsulAutopilot consul-server",
        "Get-ConsulServerCertificate consul-server",
        "Find-StalePet consul-server",
        "Test-ConsulPetSet consul-server",
        "Test-ConsulQuorum consul-server",
        "Export-ConsulPetSet consul-server",
        "Set-ConsulAutopilot consul-server -LastContactThreshold 250ms",
        "Move-ConsulLeader consul-server -To (Get-ConsulPetSet consul-server @kube).Leader",
        "Resize-ConsulPetSet consul-server 1",
        "Resize-ConsulPetSet consul-server 3",
        "Suspend-ConsulPetSet consul-server",
        "Resume-ConsulPetSet consul-server",
        "Restart-ConsulPetSet consul-server",
        "Update-ConsulServerCertificate consul-server",
        "Update-ConsulPetSet consul-server -Image $other",
        "Undo-ConsulPetSet consul-server",
    ];

    [Scenario(ClusterKind.Sandbox, NeedsHelm = true)]
    public void Commands_need_only_the_name_of_a_secured_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helmall");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        Assert.All(Commands, command => shell.Ok($"{command} @kube"));
        data.AssertOnEveryServer(HelmRelease.Set);
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet consul-server @kube -For Stable").Text("Status"));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Data_of_secured_servers_is_restored_and_survives_new_volumes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helmdata");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: true);
        release.Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        ns.Api.PutKey(HelmRelease.Servers[0], "app/kept");
        string file = shell.One($"Save-ConsulSnapshot consul-server '{ns.Folder}' @kube").Text("Path");
        ns.Api.PutKey(HelmRelease.Servers[0], "app/new");
        shell.Ok($"Restore-ConsulSnapshot '{file}' -PetSet consul-server @kube -PreviousPath '{ns.Folder}'");
        Assert.Equal(
            "True",
            shell.One("Enable-ConsulBackup consul-server @kube -StorageSize 1Gi -RunNow").Text("IsTested")
        );
        Assert.Contains(
            "Update-ConsulRelease consul",
            shell.Show("Reset-ConsulPet consul-server-1 @kube"),
            StringComparison.Ordinal
        );
        shell.Ok("Update-ConsulPetSet consul-server @kube -StorageSize 2Gi");
        data.AssertOnEveryServer(HelmRelease.Set);
        Assert.Equal(["app/kept"], ns.Api.Keys(HelmRelease.Servers[1], "app/"));
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet consul-server @kube -For Stable").Text("Status"));
    }

    [Scenario(ClusterKind.Sandbox, NeedsHelm = true)]
    public void Servers_that_lost_two_of_three_volumes_return(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helmloss");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        ns.Api.PutKey(HelmRelease.Servers[0], "app/kept");
        ns.LoseVolumes(HelmRelease.Servers[1..]);
        shell.WaitUntilRepairIsSuggested(HelmRelease.Set);
        Assert.Equal(
            "Healthy",
            shell.One($"Repair-ConsulQuorum consul-server @kube -Path '{ns.Folder}' -PassThru").Text("Status")
        );
        data.AssertOnEveryServer(HelmRelease.Set);
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet consul-server @kube -For Stable").Text("Status"));
        Assert.Equal(["app/kept"], ns.Api.Keys(HelmRelease.Servers[1], "app/"));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Repair_says_how_emptied_servers_get_their_tokens(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helmtoken");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        ns.LoseVolumes(HelmRelease.Servers[1..]);
        shell.WaitUntilRepairIsSuggested(HelmRelease.Set);
        shell.Ok($"Repair-ConsulQuorum consul-server @kube -Path '{ns.Folder}'");
        Assert.Matches("Repaired .*Update-ConsulRelease consul", shell.Host.Screen);
    }
}
