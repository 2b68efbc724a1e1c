namespace ConsulPets.Model.Tests.Simulation;

/// <summary>The rules for the health of the cluster before a step.</summary>
internal sealed partial class SimRules
{
    // Between two steps, all servers are stable voters, there is a leader, and Consul reports everything.
    private void CheckClusterHealth(string action, SimServer? excludedServer, int? excludedIndex = null)
    {
        CheckLeaderAndAcls(action);
        for (int index = 0; index < cluster.Replicas && !scenario.IsDaemonSet; index++)
        {
            SimPod? pod = cluster.FindPodAt(index);
            SimServer? server = pod?.Server
                ?? cluster.Servers.FindLast(candidate =>
                    candidate.Name == FormatInvariant($"consul-{scenario.FirstOrdinal + index}")
                );
            Check(
                index == excludedIndex || (server is not null && WasRecentlyHealthy(server)),
                FormatInvariant($"{action} while the server at index {index} is not a healthy voter")
            );
        }

        Check(
            !scenario.IsDaemonSet || cluster.Servers.Count(WasRecentlyHealthy) >= scenario.Size,
            $"{action} while a server is not a healthy voter"
        );
        foreach (SimServer server in cluster.Servers)
        {
            if (server is { IsInRaft: true, IsVoter: true } && !ReferenceEquals(server, excludedServer))
            {
                Check(WasRecentlyHealthy(server), $"{action} while the voter {server.Name} is unavailable");
                Check(
                    IsStableOrDown(server) || IsExemptFromStabilization(server),
                    FormatInvariant(
                        $"{action} while {server.Name} has been up for {cluster.Now - server.UpSince} s only"
                    )
                );
            }
        }
    }

    private void CheckNoDataMissing(string action) =>
        Check(
            !cluster.Pods.Exists(static pod => pod.Server is { LacksData: true, IsAlive: true }),
            $"{action} while a server lacks data"
        );

    // If the user names a server, the others can be unhealthy. But there is a leader, Consul reports everything, and
    // the servers restarted before are healthy.
    private void CheckRestartedServers(IReadOnlyList<string> serverNames, SimPod stoppingPod)
    {
        string action = $"{stoppingPod.Name} is taken down";
        CheckLeaderAndAcls(action);
        string[] restartedNames = [.. serverNames.Where(name => name != stoppingPod.Name && !HasInitialPod(name))];
        if (scenario.IsDaemonSet)
        {
            Check(
                restartedNames.Length == 0 || cluster.Servers.Count(WasRecentlyHealthy) >= scenario.Size,
                $"{action} while a server is not a healthy voter"
            );
            return;
        }

        foreach (string name in restartedNames)
        {
            SimServer server = cluster.Servers.FindLast(server => server.Name == name)!;
            Check(WasRecentlyHealthy(server), $"{action} before {server.Name} has recovered from its restart");
            Check(
                IsStableOrDown(server),
                FormatInvariant($"{action} while {server.Name} has been up for {cluster.Now - server.UpSince} s only")
            );
        }
    }

    private void CheckLeaderAndAcls(string action)
    {
        Check(
            cluster.Leader is not null || cluster.Now - cluster.LeaderlessSince <= NoticeSeconds,
            $"{action} while there is no leader"
        );
        Check(
            cluster.Now >= cluster.FilteredUntil || cluster.Now - cluster.FilteredSince <= NoticeSeconds,
            $"{action} on a view that ACLs have filtered"
        );
    }

    private bool HasInitialPod(string name) =>
        cluster.FindPod(name) is { } pod && cluster.State!.InitialPods.Contains(pod.Uid);

    private bool IsStableOrDown(SimServer server) =>
        !server.IsResponding || cluster.Now - server.UpSince + NoticeSeconds >= SimCluster.StabilizationSeconds;

    private bool IsExemptFromStabilization(SimServer server)
    {
        if (cluster.FindPodOf(server)?.Restarted is not null)
        {
            return true;
        }

        bool isLeaderNew = cluster.Now - cluster.LeaderSince <= SimCluster.StabilizationSeconds;
        return isLeaderNew && cluster.Pods.Exists(static pod => pod.Restarted is not null);
    }
}
