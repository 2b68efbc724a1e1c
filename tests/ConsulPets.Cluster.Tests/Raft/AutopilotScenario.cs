using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class AutopilotScenario
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.Quick)]
    public void Set_ConsulAutopilot_changes_only_the_specified_settings(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "autopilot");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);

        PSObject before = shell.One("Get-ConsulAutopilot consul @kube");
        string settings = Settings(ns);
        Assert.Contains($"MinQuorum = {before.Text("MinQuorum")}\n", settings, StringComparison.Ordinal);
        Assert.Contains(
            $"LastContactThreshold = {((TimeSpan)before.Properties["LastContactThreshold"].Value).TotalSeconds:0}s\n",
            settings,
            StringComparison.Ordinal
        );

        shell.Ok("Set-ConsulAutopilot consul @kube -MinQuorum 3 -WhatIf");
        Assert.Equal("MinQuorumTooLarge", shell.Run("Set-ConsulAutopilot consul @kube -MinQuorum 4").ErrorId);
        Assert.Equal(settings, Settings(ns));

        PSObject after = shell.One(
            "Set-ConsulAutopilot consul @kube -MinQuorum 3 -ServerStabilizationTime 12s "
                + "-CleanupDeadServers:$false -PassThru"
        );
        Assert.Equal(
            ("3", "00:00:12", "False"),
            (after.Text("MinQuorum"), after.Text("ServerStabilizationTime"), after.Text("CleanupDeadServers"))
        );
        string changed = Settings(ns);
        string[] others =
        [
            "LastContactThreshold",
            "MaxTrailingLogs",
            "RedundancyZoneTag",
            "DisableUpgradeMigration",
            "UpgradeVersionTag",
        ];
        Assert.Equal(Lines(settings, others), Lines(changed, others));
        Assert.Equal(
            ["CleanupDeadServers = false", "MinQuorum = 3", "ServerStabilizationTime = 12s"],
            Lines(changed, "CleanupDeadServers", "MinQuorum", "ServerStabilizationTime")
        );

        // A setting that has the value already is not written.
        shell.Ok("Set-ConsulAutopilot consul @kube -MinQuorum 3");
        Assert.Equal(after.Text("ModifyIndex"), shell.One("Get-ConsulAutopilot consul @kube").Text("ModifyIndex"));
        ChangeAtTheSameTime(ns);
        MoveLeader(shell, ns);
    }

    // Two operators change different settings. Neither undoes a change that the other was told is written.
    private static void ChangeAtTheSameTime(TestNamespace ns)
    {
        int[] last = [0, 0];
        Parallel.For(0, 2, writerIndex =>
        {
            using Shell shell = ns.Shell();
            string parameter = writerIndex == 0 ? "-MaxTrailingLogs $value" : "-LastContactThreshold \"${value}s\"";
            for (int value = 301; value <= 310; value++)
            {
                ShellResult result = shell.Run($"Set-ConsulAutopilot consul @kube {parameter}", ("value", value));
                Assert.Contains(result.ErrorId, new[] { null, "AutopilotChanged" });
                last[writerIndex] = result.ErrorId is null ? value : last[writerIndex];
            }
        });
        Assert.All(last, static value => Assert.True(value > 0));
        Assert.Equal(
            [$"LastContactThreshold = 5m{last[1] - 300}s", $"MaxTrailingLogs = {last[0]}"],
            Lines(Settings(ns), "LastContactThreshold", "MaxTrailingLogs")
        );
    }

    private static void MoveLeader(Shell shell, TestNamespace ns)
    {
        string leader = shell.Leader();
        string other = leader == "consul-1" ? "consul-2" : "consul-1";
        shell.Ok($"Move-ConsulLeader consul @kube -To {leader}");
        if (Version.Parse(ns.Cluster.ConsulVersion) < new Version(1, 15))
        {
            Assert.Equal("LeaderTransferUnsupported", shell.Run($"Move-ConsulLeader consul @kube -To {other}").ErrorId);
            Assert.Equal(leader, shell.Leader());
            return;
        }

        Assert.Equal(other, shell.One($"Move-ConsulLeader consul @kube -To {other} -PassThru").Text("Name"));
        Assert.NotEqual(other, shell.One("Move-ConsulLeader consul @kube -PassThru").Text("Name"));
    }

    private static string Settings(TestNamespace ns) => ns.Consul("consul-0", "operator", "autopilot", "get-config");

    private static string[] Lines(string text, params string[] names) =>
        [
            .. text.Split('\n')
                .Where(line => names.Any(name => line.StartsWith($"{name} = ", StringComparison.Ordinal)))
                .Order(),
        ];
}
