using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>
/// Situations from public bug reports in which the data of servers is wrong. Each has a first finding, and a way back
/// to a healthy set.
/// </summary>
public sealed class BrokenSetScenario
{
    // hashicorp/consul#21543
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Damaged_files_are_quoted_and_a_reset_cures_them(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "damaged");
        string server = set.Shell.LastFollower();
        set.Ns.Api.Run(
            server,
            "sh",
            "-c",
            "cd /consul/data/raft; for f in raft.db wal/wal-meta.db; do [ ! -f $f ] || { rm $f; "
                + "head -c 16384 /dev/urandom > $f; }; done"
        );
        set.Ns.Api.KillPods(server);

        PSObject finding = set.WaitForCause("DataDamaged", "damaged-files");

        Assert.Contains("invalid database", finding.Text("Detail"), StringComparison.Ordinal);
        set.AssertFails("Wait-ConsulPetSet consul -TimeoutSeconds 3600", "WaitTimedOut", "invalid database");
        set.Shell.Ok("Wait-ConsulPetSet consul @kube -For Leader");
        Assert.StartsWith($"Reset-ConsulPet {server} ", finding.Text("Fix"), StringComparison.Ordinal);
        set.Shell.Ok(finding.Text("Fix"));
        set.AssertHealthy();
    }

    // hashicorp/consul-k8s#834. The steps are those of 'Damaged data' in docs/runbooks/no-leader.md.
    [Scenario(ClusterKind.Sandbox)]
    public void Only_server_with_a_gap_in_its_log_is_restored_from_a_snapshot(ClusterKind cluster)
    {
        const string Parameters = "-Replicas 1 -ServerConfig @{ raft_trailing_logs = 2 }";
        using var set = new BrokenSet(TestCluster.Get(cluster), "gap", Parameters);
        string snapshot = set.Shell.One($"Save-ConsulSnapshot consul @kube -Path '{set.Ns.Folder}'").Text("Path");
        set.Ns.Api.Run("consul-0", "sh", "-c", "rm -r /consul/data/raft/snapshots/*");
        set.Ns.Api.KillPods("consul-0");

        PSObject finding = set.WaitForCause("DataDamaged", "raft-log-gap");

        Assert.Matches("log not found.*No other server of this set has the data", finding.Text("Detail"));
        string[] commands =
        [
            "Reset-ConsulPet consul-0",
            "Repair-ConsulQuorum consul",
            $"Restore-ConsulSnapshot '{snapshot}' consul",
        ];
        Assert.All(commands, command =>
            Assert.Contains(
                "'Damaged data'",
                Assert.Single(set.Shell.Run($"{command} @kube -WhatIf").Errors).ErrorDetails.RecommendedAction,
                StringComparison.Ordinal
            )
        );

        set.Ns.LoseVolumes("consul-0");
        set.Shell.Ok($"Wait-ConsulPetSet consul @kube -For Leader; Restore-ConsulSnapshot '{snapshot}' consul @kube");
        File.Delete(snapshot);
        Assert.Equal("of-consul", set.Ns.Api.GetConsul("consul-0", "kv/of-?keys")[0].GetString());
    }

    // hashicorp/consul#13037
    [Scenario(ClusterKind.Sandbox)]
    public void Copied_node_ID_names_both_servers_and_a_reset_cures_it(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "twin", $"{ShortTimers} -Secure");
        (string original, string copy) = (set.Shell.Leader(), set.Shell.LastFollower());
        set.Ns.Api.Run(
            copy,
            "sh",
            "-c",
            $"cd /consul/data; printf {set.Shell.Servers()[original].Text("NodeId")} > node-id"
        );
        set.Ns.Api.Delete("pods", copy);

        PSObject finding = set.WaitForCause("DuplicateNodeId", "duplicate-node-id", until: static found =>
            found.Text("Fix").Length > 0
        );

        Assert.Equal(new[] { original, copy }.Order(), (IList<string>)finding.Properties["Target"].Value);
        Assert.StartsWith($"Reset-ConsulPet {copy} ", finding.Text("Fix"), StringComparison.Ordinal);
        set.Shell.Ok(finding.Text("Fix"));
        set.AssertHealthy();
    }
}

public sealed class MergedClustersScenario
{
    // hashicorp/consul#4074. The commands are those of docs/runbooks/no-leader.md.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Merged_clusters_refuse_changes_and_the_runbook_separates_them(ClusterKind cluster)
    {
        using var firstSet = new BrokenSet(TestCluster.Get(cluster), "merged");
        using var secondSet = new BrokenSet(TestCluster.Get(cluster), "merged", name: "staging");
        secondSet.Ns.Api.Run("staging-0", "sh", "-c", "for i in $(seq 30); do consul kv put staging/$i s; done");
        secondSet.Ns.Api.Run("staging-0", "consul", "join", firstSet.Shell.Servers()["consul-1"].Text("PodIP"));

        PSObject[] findings =
        [
            firstSet.WaitForCause("MergedClusters", "merged-clusters", asAdmin: true),
            secondSet.WaitForCause("MergedClusters", "merged-clusters", asAdmin: true),
        ];

        Assert.Contains($"'{secondSet.Ns.Name}/staging'", findings[0].Text("Detail"), StringComparison.Ordinal);
        foreach (
            string command in (string[])
                [
                    "Save-ConsulSnapshot staging",
                    "Restart-ConsulPet staging-0 -WhatIf",
                    "Set-ConsulAutopilot staging -MinQuorum 4",
                ]
        )
        {
            Assert.Equal("TwoClusters", secondSet.Admin.Run($"{command} @kube -Namespace {secondSet.Ns.Name}").ErrorId);
        }

        string[] files =
        [
            .. new[] { firstSet, secondSet }.Zip(findings, static (set, finding) =>
                set.Admin.One($"{finding.Text("Fix")} -Path '{set.Ns.Folder}'").Text("Path")
            ),
        ];
        const string Voters = "Get-ConsulRaftPeer staging @kube | Where-Object IsVoter";
        Wait.Until(
            () =>
                !firstSet
                    .Servers.Except(secondSet.Shell.Run(Voters).Output.Select(static peer => peer.Text("Name")))
                    .Any(),
            () => secondSet.Shell.Show(Voters)
        );
        for (int size = 2; size >= 0; size--)
        {
            secondSet.Ns.Api.Patch("statefulsets", "staging", $"{{\"spec\":{{\"replicas\":{size}}}}}");
            Wait.Until(() => secondSet.Ns.Api.Names("pods").Length == size, "the server does not stop");
        }

        secondSet.Shell.Ok("Remove-ConsulPetSet staging @kube -PurgeVolumes -Wait");
        firstSet.Shell.Ok(
            "Wait-ConsulPetSet consul @kube; Find-StalePet consul @kube -IntervalSeconds 2 | Remove-StalePet; "
                + $"Restore-ConsulSnapshot '{files[0]}' consul @kube"
        );
        secondSet.Shell.Bootstrap("staging", $"{ShortTimers} -GossipEncryption");
        secondSet.Shell.Ok($"Restore-ConsulSnapshot '{files[1]}' staging @kube");
        Array.ForEach(files, File.Delete);
        firstSet.AssertHealthy();
        secondSet.AssertHealthy();
    }
}
