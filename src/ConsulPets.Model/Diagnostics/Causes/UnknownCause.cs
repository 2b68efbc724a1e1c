namespace ConsulPets.Diagnostics;

/// <summary>The cause of each trouble that has lasted for a minute, and that no other rule explains.</summary>
internal static class UnknownCause
{
    private const string UnknownSuffix = "for more than a minute, and the cause is not known.";

    // Autopilot lists a server this soon after its start.
    private static readonly TimeSpan MaxReportDelay = TimeSpan.FromSeconds(10);

    public static Cause? FindForServers(Clues clues)
    {
        ObservedPod[] pods = [.. clues.PersistentlyUnhealthyPods.Union(clues.Set.FindPods(pod => IsStuck(clues, pod)))];
        if (pods is not [var firstPod, ..])
        {
            return null;
        }

        string problem = $"{Phrases.ListWithVerb(pods.GetNames(), "has", "have")} not been healthy {UnknownSuffix}";
        (string check, string detail) = clues.Set switch
        {
            _ when !firstPod.Running => ("Pods", $"{problem} {PetSetHealth.DescribeUnreadyPod(firstPod)}."),
            { Consul: null, ConsulRefusal: null } => ("Consul", DescribeNoResponse(clues)),
            { Consul.HasLeader: false } => ("Leader", DescribeNoLeader(clues)),
            { Consul: { Peers: not null } consul } when !consul.HasExpectedRole(clues.FindMember(firstPod)?.NodeId) => (
                "Voters",
                $"{problem} {firstPod.Name} is not a voter."
            ),
            _ => (pods.Any(clues.IsUnhealthy) ? "Voters" : "Pods", problem),
        };
        return CreateCause(clues, check, detail, pods.GetNames());
    }

    /// <summary>Finds trouble that belongs to no Pod.</summary>
    public static Cause? FindForSet(Clues clues)
    {
        ObservedWorkload workload = clues.Workload;
        if (workload.Replicas == 0 || Progress.DescribeLatest(clues.Set, includeConsul: false) is not null)
        {
            return null;
        }

        if (
            clues.Set.Pods.Count < workload.Replicas
            && clues.IsAtLeastAMinuteAgo(workload.ChangedAt ?? workload.Created)
            && !WasPodJustDeleted(clues)
        )
        {
            string shortage = $"Kubernetes has created only {clues.Set.Pods.Count} of {workload.Replicas} Pods";
            return CreateCause(clues, "Pods", $"{shortage} {UnknownSuffix}", []);
        }

        // Each new leader starts Autopilot's times again.
        if (clues.Set.Pods.Any(pod => clues.GetLog(pod).Count("New leader elected") >= 3))
        {
            return CreateCause(clues, "Leader", "The leader changes again and again, and the cause is not known.", []);
        }

        string[] lostVoters = [.. FindLostVoters(clues).Select(static peer => peer.NameOrId)];
        if (lostVoters.Length == 0 || workload.HasOperation)
        {
            return null;
        }

        string subject = Phrases.ListWithVerb(lostVoters, "outside the set has", "outside the set have");
        return CreateCause(clues, "Voters", $"{subject} not been healthy {UnknownSuffix}", lostVoters);
    }

    /// <summary>Returns the voters that have no Pod in the set, and have not been healthy for a minute.</summary>
    public static IEnumerable<ObservedPeer> FindLostVoters(Clues clues) =>
        from peer in clues.Set.Consul?.Peers ?? []
        join health in clues.Set.Consul?.Health ?? [] on peer.Id equals health.Id
        where peer.IsVoter && !health.Healthy && clues.IsAtLeastAMinuteAgo(health.StableSince)
        where !clues.Set.Pods.Any(pod => pod.Name == peer.Name || clues.FindMember(pod)?.NodeId == peer.Id)
        select peer;

    /// <summary>Returns whether a server has not been healthy since its last start.</summary>
    public static bool HasRestartFailed(Clues clues, ObservedPod pod) =>
        clues.FindHealth(pod) is { Healthy: false, StableSince: { } unhealthySince }
        && pod.RunningSince is { } startTime
        && unhealthySince < startTime + MaxReportDelay;

    private static Cause CreateCause(Clues clues, string check, string detail, IReadOnlyList<string> servers) =>
        new(CauseKind.NotKnown, check, detail, servers)
        {
            Fix = Suggestion.ShowFacts(clues.Workload.Name),
            IsVague = true,
            CanFollowChange = true,
        };

    private static string DescribeNoResponse(Clues clues)
    {
        string error = clues.Set.ConsulProblem?.TrimEnd('.') ?? "none";
        return $"No server responds, although Consul has run {UnknownSuffix} The error is: {LogTail.Quote(error)}";
    }

    private static string DescribeNoLeader(Clues clues)
    {
        if (!BootstrapRules.HasNothingToLose(clues.Set))
        {
            string? voterNote = LeaderDiagnosis.Diagnose(clues.Set) is { Loss: LeaderLoss.ServersCanReturn } diagnosis
                ? $" {diagnosis.Detail}"
                : null;
            return $"The elections have failed {UnknownSuffix}{voterNote}";
        }

        string progress = BootstrapRules.DescribeJoinedServers(clues.Set.Consul!, clues.Workload);
        return $"The first election has not taken place {UnknownSuffix} {progress}.";
    }

    // Gossip needs some seconds to notice that a server is gone, and Kubernetes replaces a Pod sooner.
    private static bool WasPodJustDeleted(Clues clues)
    {
        if (clues.Set.Consul is not { } consul)
        {
            return false;
        }

        bool hasRecentFailure =
            consul.Health is not null
            && consul.Health.Any(server => !server.Healthy && !clues.IsAtLeastAMinuteAgo(server.StableSince));
        return consul.LiveServers.Count > clues.Set.Pods.Count || hasRecentFailure;
    }

    // Returns whether a server has had enough time, and still does not run or gets no vote.
    private static bool IsStuck(Clues clues, ObservedPod pod)
    {
        if (pod.Deleting || clues.Now - (pod.RunningSince ?? pod.StartedAt) < PetSetHealth.MaxStartTime)
        {
            return false;
        }

        if (!pod.Running)
        {
            return clues.IsAtLeastAMinuteAgo(pod.ReadyChanged ?? pod.Created);
        }

        if (clues.FindHealth(pod) is not { Healthy: true, StableSince: { } healthySince } health)
        {
            return false;
        }

        bool lacksVote =
            clues.Set.Consul is { HasLeader: true, Peers: not null } consul && !consul.HasExpectedRole(health.Id);
        return lacksVote && clues.Now - healthySince >= PetSetHealth.MaxStartTime;
    }
}
