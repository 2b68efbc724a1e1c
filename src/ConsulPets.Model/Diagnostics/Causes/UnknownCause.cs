namespace ConsulPets.Diagnostics;

/// <summary>The cause of each trouble that has lasted for a minute, and that no other rule explains.</summary>
internal static class UnknownCause
{
    private const string Unknown = "for more than a minute, and the cause is not known.";

    public static Cause? OfServers(Clues clues)
    {
        ObservedPod[] pods = [.. clues.Troubled.Union(clues.Set.Pods.Where(pod => IsStuck(clues, pod)))];
        if (pods is not [var first, ..])
        {
            return null;
        }

        Suggestion fix = first.Running
            ? PodChecks.Logs(clues.Workload, first)
            : new Suggestion.Show($"kubectl describe pod {first.Name}");
        string unhealthy = $"{Clues.List(pods)} {(pods.Length == 1 ? "has" : "have")} not been healthy {Unknown}";
        (string check, string detail) = clues.Set switch
        {
            _ when !first.Running => ("Pods", $"{unhealthy} {PetSetHealth.NotReady(first)}."),
            { Consul: null, ConsulRefusal: null } => ("Consul", NoResponse(clues)),
            { Consul.HasLeader: false } => ("Leader", NoLeader(clues)),
            { Consul: { Peers: not null } consul } when !consul.HasItsRole(clues.MemberOf(first)?.NodeId) => (
                "Voters",
                $"{unhealthy} {first.Name} is not a voter."
            ),
            _ => (pods.Any(clues.IsUnhealthy) ? "Voters" : "Pods", unhealthy),
        };
        return Of(check, detail, Clues.Names(pods), fix);
    }

    /// <summary>Finds trouble that belongs to no Pod.</summary>
    public static Cause? OfSet(Clues clues)
    {
        ObservedWorkload workload = clues.Workload;
        var describe = new Suggestion.Show(
            $"kubectl describe {workload.Kind.ToString().ToLowerInvariant()}/{workload.Name}"
        );
        var logs = Suggestion.ShowWarnings(workload.Name);
        if (workload.Replicas == 0 || Progress.Of(clues.Set, byConsul: false) is not null)
        {
            return null;
        }

        if (
            clues.Set.Pods.Count < workload.Replicas
            && clues.IsOld(workload.Changed ?? workload.Created)
            && !IsJustDeleted(clues)
        )
        {
            return Of(
                "Pods",
                $"Kubernetes has created only {clues.Set.Pods.Count} of {workload.Replicas} Pods {Unknown}",
                [],
                describe
            );
        }

        // Each new leader starts Autopilot's times again.
        if (clues.Set.Pods.Any(pod => clues.LogOf(pod).Count("New leader elected") >= 3))
        {
            return Of(
                "Leader",
                "The leader changes again and again, and the cause is not known. "
                    + "A slow disk or too little CPU can cause that.",
                [],
                logs
            );
        }

        string[] lost = [.. LostVoters(clues).Select(static peer => peer.IsNamed ? peer.Name : peer.Id)];
        return lost.Length == 0 || workload.HasOperation
            ? null
            : Of(
                "Voters",
                $"{Phrases.List(lost)} outside the set {(lost.Length == 1 ? "has" : "have")} not "
                    + $"been healthy {Unknown}",
                lost,
                logs
            );
    }

    /// <summary>Returns the voters that have no Pod in the set, and have not been healthy for a minute.</summary>
    public static IEnumerable<ObservedPeer> LostVoters(Clues clues) =>
        from peer in clues.Set.Consul?.Peers ?? []
        join health in clues.Set.Consul?.Health ?? [] on peer.Id equals health.Id
        where peer.IsVoter && !health.Healthy && clues.IsOld(health.StableSince)
        where !clues.Set.Pods.Any(pod => pod.Name == peer.Name || clues.MemberOf(pod)?.NodeId == peer.Id)
        select peer;

    private static Cause Of(string check, string detail, IReadOnlyList<string> servers, Suggestion fix) =>
        new(CauseKind.NotKnown, check, detail, servers)
        {
            Fix = fix,
            IsVague = true,
            CanFollowChange = true,
        };

    private static string NoResponse(Clues clues) =>
        $"No server responds, although Consul has run {Unknown} The error is: "
        + $"{LogEnd.Quote(clues.Set.ConsulProblem?.TrimEnd('.') ?? "none")}";

    private static string NoLeader(Clues clues)
    {
        if (!BootstrapRules.HasNothingToLose(clues.Set))
        {
            string? voters = LeaderDiagnosis.Of(clues.Set) is { Loss: LeaderLoss.ServersCanReturn } diagnosis
                ? $" {diagnosis.Detail}"
                : null;
            return $"The elections have failed {Unknown}{voters}";
        }

        int joined = clues.Set.Consul!.Members.Count(static member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
        );
        return $"The first election has not taken place {Unknown} {joined} of {clues.Workload.Replicas} "
            + "servers have joined.";
    }

    // Gossip needs some seconds to notice that a server is gone, and Kubernetes replaces a Pod sooner.
    private static bool IsJustDeleted(Clues clues) =>
        clues.Set.Consul?.Members.Count(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
            > clues.Set.Pods.Count
        || clues.Set.Consul?.Health?.Any(server => !server.Healthy && !clues.IsOld(server.StableSince)) == true;

    // The trouble of a Pod whose server does not run, or gets no vote.
    private static bool IsStuck(Clues clues, ObservedPod pod)
    {
        if (pod.Deleting || clues.Now - (pod.RunningSince ?? pod.Started) < PetSetHealth.LongestStart)
        {
            return false;
        }

        if (!pod.Running)
        {
            return clues.IsOld(pod.ReadyChanged ?? pod.Created);
        }

        return clues.HealthOf(pod) is { Healthy: true } health
            && clues.Set.Consul is { HasLeader: true, Peers: not null } consul
            && !consul.HasItsRole(health.Id)
            && clues.Now - health.StableSince >= PetSetHealth.LongestStart;
    }
}
