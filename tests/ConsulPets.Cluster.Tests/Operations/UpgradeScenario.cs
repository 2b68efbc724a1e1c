using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class UpgradeScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsOldImages = true)]
    public void Runbook_upgrades_a_secured_set_and_returns_with_the_snapshot(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "upgrade");
        using Shell shell = ns.OperatorShell();
        (string from, string to) = TestCluster.OldImages!.Value;
        shell.Set("image", from);
        shell.Bootstrap(
            "consul",
            "-Secure -ServerConfig @{ autopilot = @{ server_stabilization_time = '1s'; "
                + "last_contact_threshold = '2s' } }"
        );
        ns.Consul("consul-0", "kv", "put", "story", "before");
        string key = ns.GossipKey("consul");
        var data = new UserData(ns);
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["Restore-ConsulSnapshot:SkipTest"] = true,
            }
        );
        shell.Ok($"$null = $ExecutionContext.SessionState.Path.SetLocation('{ns.Folder}')");
        Dictionary<string, string> blocks = RunbookScenario.NamedBlocks("upgrade.md");
        Assert.Equal(7, blocks.Count);

        shell.Ok(blocks["check"]);
        Assert.Equal("UpgradeNotSupported", shell.Run("Update-ConsulPetSet consul -Image $new").ErrorId);
        shell.Set("new", to);
        Assert.Matches(
            @"save a snapshot of consul[\s\S]*Test-ConsulUpgrade consul",
            shell.Show("Update-ConsulPetSet consul -Image $new -WhatIf")
        );
        Assert.Matches(
            "Steps: Passed.*Configuration: Passed.*Data: Passed.* 2 keys .*Log: Passed.*Rollback: Warning",
            string.Join(' ', shell.Ok(blocks["try"]).Output)
        );

        shell.Ok(blocks["canary"]);
        Assert.Equal(2, Versions().Length);
        Assert.Equal(
            "PetSetIsUpdating",
            shell.Run("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'debug' }").ErrorId
        );
        Assert.Equal(
            [2, 1],
            shell
                .Ok("Get-ConsulRevision consul | ForEach-Object { $_.Servers.Count }")
                .Output.Select(static count => (int)count.BaseObject)
        );
        shell.Ok(blocks["undo"]);
        string old = Assert.Single(Versions());
        Assert.Matches($@"save a snapshot[\s\S]*image {from} -> {to}", shell.Show("Undo-ConsulPetSet consul -WhatIf"));

        shell.Ok(blocks["others"]);
        ns.Consul("consul-0", "kv", "put", "story", "after");
        Wait.Until(
            () => shell.Run("Undo-ConsulPetSet consul -WhatIf").Errors.Count > 0,
            "the new leader writes no new records"
        );
        ns.Api.Run(
            "consul-0",
            "sh",
            "-c",
            """echo '{"Kind": "terminating-gateway", "Name": "out"}' > /tmp/entry.json"""
        );
        ns.Consul("consul-0", "config", "write", "/tmp/entry.json");
        ShellResult refused = shell.Run("Undo-ConsulPetSet consul -Force");
        Assert.Equal("DataNotReadable", refused.ErrorId);
        Assert.Contains(
            Path.Combine(ns.Folder, "before-upgrade.snap"),
            refused.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Contains("FederationState, terminating-gateway", refused.Errors[0].ToString(), StringComparison.Ordinal);
        Assert.False(ns.HasOperation());

        Assert.Equal(
            "Passed",
            shell.Ok($"function Read-Host {{ $image }}\n{blocks["test old"]}").Output[0].Text("Result")
        );
        shell.Ok(blocks["start old"]);
        Assert.Equal([old], Versions());
        Assert.Equal("before", ns.Consul("consul-0", "kv", "get", "story"));
        Assert.True(key == ns.GossipKey("consul"));
        data.AssertOnEveryServer();

        string[] Versions() =>
            [
                .. shell
                    .Ok("Get-ConsulMember -PetSet consul")
                    .Output.Select(static member => member.Text("Build"))
                    .Distinct(),
            ];
    }

    // The Community Edition stores the setting too, and the sandbox accepts any suffix.
    [SandboxFact]
    public void Upgrade_migration_is_off_during_the_update_of_an_Enterprise_image()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "migration");
        using Shell shell = ns.Shell();
        shell.Set("image", $"{ns.Cluster.ConsulImage}-ent");
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        Assert.Equal("UpgradeNotSupported", shell.Run("Update-ConsulPetSet consul @kube -Image $other").ErrorId);

        shell.Ok($"Update-ConsulPetSet consul @kube -Image \"$image-ubi\" -StopAfter {shell.LastFollower()}");
        Assert.Equal("True", shell.One("Get-ConsulAutopilot consul @kube").Text("DisableUpgradeMigration"));

        shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Equal("False", shell.One("Get-ConsulAutopilot consul @kube").Text("DisableUpgradeMigration"));
        data.AssertOnEveryServer();
    }
}
