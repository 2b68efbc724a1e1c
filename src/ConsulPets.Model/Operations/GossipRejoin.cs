namespace ConsulPets.Operations;

/// <summary>
/// Connects servers that run, but that gossip does not find again by itself. One kind is isolated: it knows no other
/// server, for example because it joins only its own name when it starts. The other kind is a restarted server that
/// another agent reports as leaving forever (<see href="https://github.com/hashicorp/consul/issues/13379"/>). An agent
/// that syncs with one that still has the server as left takes over that message (hashicorp/serf, serf/delegate.go,
/// MergeRemoteState). If the server's own message is not newer, gossip never corrects it, and the leader considers the
/// server unhealthy. Joining again sends a newer message.
/// </summary>
internal static class GossipRejoin
{
    /// <summary>
    /// Returns the step for the first such server. A server that is really leaving refuses to join, so the step is
    /// harmless.
    /// </summary>
    public static OperationDecision? Decide(OperationView view)
    {
        if (view.EarlierSet is not { } earlierSet)
        {
            return null;
        }

        ObservedPod[] unchangedPods =
        [
            .. view.Pods.Where(pod => earlierSet.Pods.Any(earlierPod => earlierPod.Uid == pod.Uid)),
        ];
        IEnumerable<string> earlierServers = FindIsolatedServers(earlierSet).Select(static server => server.Pod);
        string[] isolatedServers =
        [
            .. FindIsolatedServers(view.Set).Select(static server => server.Pod).Intersect(earlierServers),
        ];
        if (unchangedPods.FirstOrDefault(pod => isolatedServers.Contains(pod.Name)) is { } isolatedPod)
        {
            return OperationDecision.Execute(
                new OperationStep(OperationStepKind.JoinGossip, isolatedPod.Name, "connect")
            );
        }

        var earlierMatcher = new ServerMatcher(earlierSet);
        ObservedPod? leavingPod = unchangedPods.FirstOrDefault(pod =>
            PetSetHealth.IsReportedAsLeaving(pod, view.Set, view.Matcher)
            && PetSetHealth.IsReportedAsLeaving(
                earlierSet.Pods.First(other => other.Uid == pod.Uid),
                earlierSet,
                earlierMatcher
            )
        );
        return leavingPod is null
            ? null
            : OperationDecision.Execute(
                new OperationStep(OperationStepKind.JoinGossip, leavingPod.Name, "correct the gossip status of")
            );
    }

    /// <summary>
    /// Returns the servers that run, but know neither a leader nor the member that leads the others. Two clusters must
    /// not meet, because one would lose its data.
    /// </summary>
    public static IReadOnlyList<ObservedServer> FindIsolatedServers(PetSetObservation set)
    {
        ObservedPeer? leader = set.Consul?.Leader;
        if (leader is null || set.Servers.Count == 0 || LeaderDiagnosis.Diagnose(set) is not null)
        {
            return [];
        }

        return [.. set.Servers.Where(server => IsIsolated(server) && !ServerMatcher.HasCopiedId(set, server.Pod))];

        bool IsIsolated(ObservedServer server) =>
            server.Leader is null && server.AliveMemberIds is not null && !server.AliveMemberIds.Contains(leader.Id);
    }
}
