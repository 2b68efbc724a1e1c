namespace ConsulPets.Observing;

/// <summary>The values of <see cref="ConsulPetSet.Status"/> and <see cref="ConsulPetSet.Message"/>.</summary>
internal static class PetSetHealth
{
    /// <summary>
    /// A Pod can take this long to start, and a server to join. Consul needs a minute to refuse old data.
    /// </summary>
    public static readonly TimeSpan MaxStartTime = TimeSpan.FromSeconds(75);

    public static (string Status, string Message) Evaluate(PetSetObservation observation, ServerMatcher matcher)
    {
        (string status, string symptoms) = EvaluateSymptoms(observation, matcher);
        if (observation.Cause is not { } cause)
        {
            return (status, symptoms);
        }

        bool onlySeemsHealthy = cause.HidesBehindLeader && status == PetSetStatus.Healthy;
        string hiddenStatus = cause.Kind == CauseKind.EmptyStart ? PetSetStatus.Unknown : PetSetStatus.Degraded;
        return (onlySeemsHealthy ? hiddenStatus : status, cause.Detail);
    }

    private static (string Status, string Message) EvaluateSymptoms(
        PetSetObservation observation,
        ServerMatcher matcher
    )
    {
        if (observation.Workload.Replicas == 0)
        {
            return EvaluateWithoutReplicas(observation.Workload);
        }

        string podProblem = DescribePodProblem(observation);
        if (observation.Consul is not { HasLeader: true } consul)
        {
            return EvaluateWithoutLeader(observation, podProblem);
        }

        string voterProblem = consul.Quorum is null
            ? $"Cannot read the Raft configuration: {consul.Problem}"
            : DescribeVoterProblem(observation, matcher, consul.Quorum);
        if (IsUpdating(observation))
        {
            ObservedWorkload workload = observation.Workload;
            string pause = workload.Operation?.PausedAfter is { } canary
                ? $"The rollout is paused after {canary}"
                : string.Empty;
            string progress = $"{CountUpdatedPods(observation)} of {workload.Replicas} servers run the newest revision";
            return (PetSetStatus.Updating, JoinSentences(pause, progress, voterProblem, podProblem));
        }

        string problems = JoinSentences(voterProblem, podProblem);
        if (problems.Length == 0)
        {
            return (PetSetStatus.Healthy, string.Empty);
        }

        bool isOnlyRaftUnknown = consul.Quorum is null && podProblem.Length == 0;
        return (isOnlyRaftUnknown ? PetSetStatus.Unknown : PetSetStatus.Degraded, problems);
    }

    private static (string Status, string Message) EvaluateWithoutReplicas(ObservedWorkload workload)
    {
        if (workload.Kind == PetSetKind.StatefulSet)
        {
            return (PetSetStatus.Suspended, "The pet set is suspended.");
        }

        return workload.ControllerIsCurrent
            ? (PetSetStatus.Degraded, "No node accepts the Pods.")
            : (PetSetStatus.Bootstrapping, "Kubernetes has not created the Pods yet.");
    }

    private static (string Status, string Message) EvaluateWithoutLeader(
        PetSetObservation observation,
        string podProblem
    )
    {
        bool isNewSet = BootstrapRules.HasNothingToLose(observation);
        if (observation.Consul is not { } consul)
        {
            string consulProblem = observation.ConsulProblem ?? "No server responds";
            if (observation.ConsulRefusal is not null && !isNewSet)
            {
                return (PetSetStatus.NoAccess, JoinSentences(consulProblem, podProblem));
            }

            string reason = podProblem.Length > 0 ? podProblem : consulProblem;
            return (isNewSet ? PetSetStatus.Bootstrapping : PetSetStatus.Unreachable, JoinSentences(reason));
        }

        if (isNewSet)
        {
            string progress = BootstrapRules.DescribeJoinedServers(consul, observation.Workload);
            return (PetSetStatus.Bootstrapping, JoinSentences(progress, podProblem));
        }

        string leaderProblem = LeaderDiagnosis.Diagnose(observation)?.Detail ?? DescribeLeaderProblem(consul.Quorum);
        return (PetSetStatus.NoLeader, JoinSentences(leaderProblem, podProblem));
    }

    public static int CountUpdatedPods(PetSetObservation set) =>
        set.Workload.UpdatedPods ?? set.Pods.Count(pod => IsUpToDate(set.Workload, pod) == true);

    /// <summary>
    /// Returns null if the status of the workload does not name the newest revision, as in a DaemonSet.
    /// </summary>
    public static bool? IsUpToDate(ObservedWorkload workload, ObservedPod pod)
    {
        if (!workload.ControllerIsCurrent)
        {
            return null;
        }

        if (workload.Kind == PetSetKind.DaemonSet)
        {
            bool areAllUpdated = workload.UpdatedPods is { } updatedPods && updatedPods >= workload.Replicas;
            return areAllUpdated ? true : null;
        }

        if (string.IsNullOrEmpty(workload.UpdateRevision) || pod.Revision is null)
        {
            return null;
        }

        return pod.Revision == workload.UpdateRevision;
    }

    public static bool IsUpdating(PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        if (!workload.ControllerIsCurrent)
        {
            return true;
        }

        return workload.Kind == PetSetKind.DaemonSet
            ? observation.Pods.Select(static pod => pod.Revision).Distinct().Skip(1).Any()
            : observation.Pods.Any(pod => IsUpToDate(workload, pod) == false);
    }

    /// <summary>
    /// Returns a clause about the first Pod that cannot start, or about the number of ready Pods. Empty if all are
    /// ready.
    /// </summary>
    public static string DescribePodProblem(PetSetObservation observation)
    {
        ObservedPod? failedPod = observation.Pods.FirstOrDefault(static pod =>
            pod is { Ready: false, PhaseDetail: not null }
        );
        if (failedPod is not null)
        {
            return $"{failedPod.Name}: {failedPod.Phase}: {failedPod.PhaseDetail}";
        }

        int readyPods = observation.Pods.Count(static pod => pod is { Ready: true, Deleting: false });
        return readyPods >= observation.Workload.Replicas
            ? string.Empty
            : $"{readyPods} of {observation.Workload.Replicas} Pods are ready";
    }

    /// <summary>
    /// Returns whether a server has just started or follows the leader, so that it is expected to get its vote without
    /// help.
    /// </summary>
    public static bool IsJoining(PetSetObservation observation, ObservedPod pod)
    {
        bool hasFailingContainer = pod.Containers.Any(container => pod.IsFailing(container, observation.ObservedAt));
        if (pod.Deleting || pod.PhaseDetail is not null || hasFailingContainer)
        {
            return false;
        }

        TimeSpan timeSinceStart = observation.ObservedAt - (pod.RunningSince ?? pod.StartedAt);
        return pod.Ready || LacksOnlyVote(observation, pod) || timeSinceStart < MaxStartTime;
    }

    /// <summary>Returns whether a server runs, but the contacted agent or the leader reports it as leaving.</summary>
    public static bool IsReportedAsLeaving(ObservedPod pod, PetSetObservation observation, ServerMatcher matcher)
    {
        if (pod is not { Running: true, Deleting: false } || matcher.FindMember(pod) is not { } member)
        {
            return false;
        }

        return member.Status == ConsulMemberStatus.Leaving
            || observation.Consul!.ReportedAsLeavingByLeader.Contains(member.Name);
    }

    /// <summary>Returns whether a Pod is not ready only because its healthy server has no vote.</summary>
    public static bool LacksOnlyVote(PetSetObservation set, ObservedPod pod)
    {
        if (!set.Workload.IsReadyWhenVoting || pod is not { Running: true, Ready: false, PhaseDetail: null })
        {
            return false;
        }

        if (set.Consul is not { HasLeader: true, Health: not null } consul)
        {
            return false;
        }

        string? nodeId = ServerMatcher.MatchMember(pod, consul.Members)?.NodeId;
        return nodeId is not null && consul.IsHealthy(nodeId) && !consul.HasExpectedRole(nodeId);
    }

    /// <summary>Returns a clause about a Pod that is not ready.</summary>
    public static string DescribeUnreadyPod(ObservedPod pod) =>
        pod switch
        {
            { PhaseDetail: { } detail } when detail != pod.Phase => $"{pod.Name} is not ready: {pod.Phase}: {detail}",
            { Deleting: true } => $"{pod.Name} is stopping",
            { Running: true, Phase: "Running" } => $"{pod.Name} runs, but is not ready",
            _ => $"{pod.Name} is not ready ({pod.Problem?.Status ?? pod.Phase})",
        };

    private static string DescribeVoterProblem(PetSetObservation observation, ServerMatcher matcher, RaftQuorum quorum)
    {
        if (quorum.HealthyVoters < quorum.Voters)
        {
            return $"{quorum.HealthyVoters} of {quorum.Voters} voters are healthy";
        }

        ObservedConsul consul = observation.Consul!;
        ObservedPod[] nonVoters = [.. observation.Pods.Where(pod => !consul.HasExpectedRole(matcher.FindRaftId(pod)))];
        if (nonVoters.Length == 0)
        {
            ObservedPod? unhealthyPod = observation.Pods.FirstOrDefault(pod =>
                !consul.IsHealthy(matcher.FindMember(pod)!.NodeId!)
            );
            return unhealthyPod is null ? string.Empty : $"{unhealthyPod.Name} is not healthy";
        }

        string suffix = nonVoters.All(pod => IsJoining(observation, pod)) ? " yet" : string.Empty;
        return nonVoters.Length == 1
            ? $"{nonVoters[0].Name} is not a voter{suffix}"
            : $"{nonVoters.Length} servers are not voters{suffix}";
    }

    private static string DescribeLeaderProblem(RaftQuorum? quorum) =>
        quorum is { HasQuorum: false }
            ? $"Quorum is lost: {quorum.HealthyVoters} of {quorum.Voters} voters are healthy"
            : "The servers have not elected a leader";

    private static string JoinSentences(params string[] clauses) =>
        string.Join(
            ' ',
            clauses.Where(static clause => clause.Length > 0).Select(static clause => clause.TrimEnd('.') + ".")
        );
}
