namespace ConsulPets.Cluster.Tests;

/// <summary>Follows "No valid token" in docs/runbooks/no-leader.md.</summary>
public sealed class RecoveryTokenScenario
{
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Repair_uses_the_recovery_token_that_a_release_mounts(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "recovery");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        ns.LoseVolumes(HelmRelease.Servers[1..]);

        // The name of agent_recovery before Consul 1.11, which later versions accept too.
        string settings = $$$$"""{"acl":{"tokens":{"agent_master":"{{{{Guid.NewGuid()}}}}"}}}""";
        new Kubectl(ns).Run($"create secret generic recovery --from-literal=recovery.json={settings}");
        new Helm(ns, Helm.Programs[0]).Run(
            $"upgrade consul {HelmRelease.Chart} --reuse-values --set server.extraVolumes[0].name=recovery"
        );
        new Kubectl(ns).Run("delete pod --selector component=server");
        shell.WaitUntilRepairIsSuggested(HelmRelease.Set);

        shell.Ok($"Repair-ConsulQuorum consul-server @kube -Path '{ns.Folder}'");

        data.AssertOnEveryServer(HelmRelease.Set);
    }
}
