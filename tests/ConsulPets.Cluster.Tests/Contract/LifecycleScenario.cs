namespace ConsulPets.Cluster.Tests;

/// <summary>The main jobs of the module in under a minute.</summary>
public sealed class LifecycleScenario
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Set_is_created_saved_updated_and_restored(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "life");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        shell.Set("folder", ns.Folder);
        shell.Set("saved", shell.One("Save-ConsulSnapshot consul $folder @kube"));

        shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ node_meta = @{ round = 'two' } }");
        Assert.All(ns.Api.Names("pods"), server =>
            Assert.Equal("two", ns.Api.GetConsul(server, "agent/self").At("Meta.round").GetString())
        );

        ns.Consul("consul-0", "kv", "delete", "-recurse", "user/");
        shell.Ok("$saved | Restore-ConsulSnapshot -PreviousPath $folder");
        data.AssertOnEveryServer();
    }
}
