namespace ConsulPets.Operations;

/// <summary>
/// Connects servers that run, but that gossip does not find again by itself. One kind is alone: it knows no other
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
    public static OperationDecision? Of(OperationView view)
    {
        if (view.Earlier is not { } earlier)
        {
            return null;
        }

        ObservedPod[] same = [.. view.Pets.Where(pod => earlier.Pods.Any(before => before.Uid == pod.Uid))];
        string[] alone =
        [
            .. Alone(view.Set)
                .Select(static server => server.Pod)
                .Intersect(Alone(earlier).Select(static server => server.Pod)),
        ];
        if (same.FirstOrDefault(pod => alone.Contains(pod.Name)) is { } lonely)
        {
            return OperationDecision.Do(new OperationStep(OperationStepKind.JoinGossip, lonely.Name, "connect"));
        }

        var before = new ServerMatcher(earlier);
        ObservedPod? leaving = same.FirstOrDefault(pod =>
            PetSetHealth.IsReportedAsLeaving(pod, view.Set, view.Matcher)
            && PetSetHealth.IsReportedAsLeaving(earlier.Pods.First(other => other.Uid == pod.Uid), earlier, before)
        );
        return leaving is null
            ? null
            : OperationDecision.Do(
                new OperationStep(OperationStepKind.JoinGossip, leaving.Name, "correct the gossip status of")
            );
    }

    /// <summary>
    /// Returns the servers that run, but know neither a leader nor the member that leads the others. Two clusters must
    /// not meet, because one would lose its data.
    /// </summary>
    public static IReadOnlyList<ObservedServer> Alone(PetSetObservation set) =>
        set is { Consul.Leader: { } leader, Servers.Count: > 0 } && LeaderDiagnosis.Of(set) is null
            ?
            [
                .. set.Servers.Where(server =>
                    server.Leader is null
                    && server.Alive?.Contains(leader.Id) == false
                    && !ServerMatcher.HasCopiedId(set, server.Pod)
                ),
            ]
            : [];
}
