using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class MoveScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Runbook_moves_a_secured_set_from_the_sandbox_and_back(ClusterKind cluster)
    {
        using var source = new TestNamespace(ClusterKind.Sandbox, "source");
        using var target = new TestNamespace(cluster, "target");
        using Shell shell = source.OperatorShell();
        shell.Bootstrap("consul", $"-Secure -Replicas {(Tier.IsAll ? 3 : 1)} {ShortTimers}");
        var data = new UserData(source);
        string token = Guid.NewGuid().ToString();
        source.Consul("consul-0", "acl", "token", "create", $"-secret={token}", "-policy-name=global-management");
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["Restore-ConsulSnapshot:SkipTest"] = true }
        );
        shell.Ok($"$null = $ExecutionContext.SessionState.Path.SetLocation('{source.Folder}')");
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("replace-set.md");
        Assert.Equal(14, blocks.Count);
        shell.Ok($"{blocks["locations"]}\n{Locate("$old", source)}\n{Locate("$new", target)}");

        string create = blocks["create"].Replace("fast", "expandable -Image $image", StringComparison.Ordinal);
        shell.Ok(create, ("image", target.Cluster.ConsulImage));
        shell.Ok(create);
        Assert.Equal(
            "expandable",
            target.Api.Get("persistentvolumeclaims", "data-consul-0").At("spec.storageClassName").GetString()
        );
        Assert.Equal("True", shell.One(blocks["rehearse"]).Text("IsValid"));
        Assert.Equal("The old servers still run.", shell.Run(blocks["delete"]).ErrorId);

        source.Consul("consul-0", "kv", "put", "story", "before");
        shell.Ok(blocks["stop"]);
        Assert.Equal("The new servers lack keys or tokens.", shell.Run(blocks["delete"]).ErrorId);
        shell.Ok(blocks["restore"]);
        shell.AssertNoLoss(location: "@new");
        Assert.Equal("before", target.Consul("consul-0", "kv", "get", $"-token={token}", "story"));
        Assert.True(source.GossipKey("consul") == target.GossipKey("consul"));
        Assert.Equal(source.Api.Secret("consul-ca", "ca.crt"), target.Api.Secret("consul-ca", "ca.crt"));

        target.Consul("consul-0", "kv", "put", "story", "after");
        shell.Ok(blocks["go back"]);
        Assert.Equal("after", source.Consul("consul-0", "kv", "get", $"-token={token}", "story"));

        shell.Ok($"Resume-ConsulPetSet consul @new\n{blocks["stop"]}\n{blocks["delete"]}");
        Assert.Empty(source.Api.Names("persistentvolumeclaims"));
        data.AssertOnEveryServer(target);

        // The node of the data could be a client, so the CA rotates in two steps.
        shell.Ok("Update-ConsulGossipKey consul @new");
        shell.Ok(
            Tier.IsAll
                ? "Update-ConsulCA consul -TrustOnly @new; Update-ConsulCA consul @new"
                : "Update-ConsulServerCertificate consul @new"
        );
        Assert.Contains(
            $"consul-client.{target.Name}.svc",
            (IList<string>)shell.Ok("Get-ConsulServerCertificate consul @new")[0].Names
        );
    }

    private static string Locate(string splatVariable, TestNamespace ns) =>
        $"{splatVariable}.Context = {splatVariable}.Namespace = '{ns.Name}'; "
        + $"{splatVariable}.KubeConfig = '{ns.KubeConfig}'";
}
