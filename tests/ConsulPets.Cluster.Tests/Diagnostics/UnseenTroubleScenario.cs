using System.Management.Automation;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class BadHelmValueScenario
{
    // hashicorp/consul-helm#890
    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Value_from_Helm_goes_back_to_Helm_and_a_rollback_is_refused(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "value", parameters: null, HelmRelease.Set);
        var helm = new Helm(set.Ns, Helm.Programs[0]);
        new HelmRelease(set.Ns, isSecured: false).Install(set.Shell);
        set.WaitAndWriteKey();
        helm.Run(
            $"upgrade consul {HelmRelease.Chart} --reuse-values --set "
                + "server.extraSetting=ui_konfig,server.logLevel=warn"
        );

        PSObject finding = set.WaitForCause("Crash", "helm-unknown-config-key");

        string detail = finding.Text("Detail");
        Assert.True(
            Regex.IsMatch(
                detail,
                "ui_konfig.* Helm changed .*server.extraSetting.* do not restart consul-server-0, consul-server-1"
            ),
            detail
        );
        Assert.StartsWith("Undo-ConsulRelease consul", finding.Text("Fix"), StringComparison.Ordinal);

        // A diagnosis finds no crash while the kubelet reports the next start as running.
        set.WaitForBackOff(set.Servers[2]);
        Assert.Equal("RollbackNeedsHelm", set.Shell.Run("Undo-ConsulPetSet consul-server @kube").ErrorId);

        TestRelease.UseHelm(set.Admin, Helm.Programs[0]);
        set.Admin.Ok($"Undo-ConsulRelease consul @kube -Namespace {set.Ns.Name}");
        set.AssertHealthy();
    }
}

public sealed class SlowFollowerScenario
{
    private const string Large = "INPUT -p tcp --dport 8300 -m length --length 1200:65535";

    // hashicorp/consul#9609
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Follower_behind_a_slow_link_is_not_restarted(ClusterKind cluster)
    {
        const string Settings =
            "-ServerConfig @{ raft_trailing_logs = 20; raft_snapshot_threshold = 20; raft_snapshot_interval = '5s' }";
        using var set = new BrokenSet(TestCluster.Get(cluster), "behind", Settings);
        (string leader, string follower) = (set.Shell.Leader(), set.Shell.LastFollower());
        set.Ns.RunIptables(follower, $"-A {Large} -m limit --limit 1/second --limit-burst 1 -j ACCEPT");
        set.Ns.RunIptables(follower, $"-A {Large} -j DROP");
        for (int write = 0; write < 400; write++)
        {
            set.Ns.Api.PutKey(leader, $"large/{write % 100}", new string((char)('a' + (write % 26)), 40_000));
        }

        PSObject finding = set.WaitForCause("FallsBehind", "follower-never-catches-up");

        Assert.Matches(
            $@"^{follower} trails the leader by \d+ entries. The leader has deleted some",
            finding.Text("Detail")
        );
        set.Ns.RunIptables(follower, "-F INPUT");
        set.RunSuggestedFixes();
    }
}

public sealed class OldDataScenario
{
    // hashicorp/consul#20110. Consul has the limit since 1.15.3.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Servers_that_were_stopped_for_ten_days_get_a_command_without_a_leader(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "ten-days", ShortTimersWithoutLeaving);
        long then = DateTimeOffset.UtcNow.AddDays(-10).ToUnixTimeSeconds();
        Array.ForEach(set.Servers, server =>
            set.Ns.Api.Run(
                server,
                "sh",
                "-c",
                $"echo '{{\"last_seen_unix\":{then}}}' > /consul/data/server_metadata.json"
            )
        );
        set.Ns.Api.KillPods(set.Servers);

        if (Version.Parse(set.Ns.Cluster.ConsulVersion.Split('-')[0]) >= new Version(1, 15, 3))
        {
            PSObject finding = set.WaitForCause("DataTooOld", "stopped-for-ten-days", until: static found =>
                found.Text("Fix").Length > 0
            );
            Assert.StartsWith("Restart-ConsulPet consul-", finding.Text("Fix"), StringComparison.Ordinal);
        }

        set.RunSuggestedFixes();
    }
}
