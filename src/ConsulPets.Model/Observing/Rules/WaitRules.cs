using static System.FormattableString;

namespace ConsulPets.Observing;

/// <summary>A condition that Wait-ConsulPetSet waits for.</summary>
public enum WaitCondition
{
    /// <summary>Raft has a leader.</summary>
    Leader,

    /// <summary>Raft has a leader, and enough healthy voters for a quorum of the set's size.</summary>
    Quorum,

    /// <summary>All servers are ready and healthy voters.</summary>
    Stable,

    /// <summary>The set is stable, and all servers run the latest revision.</summary>
    Updated,
}

/// <summary>Whether a condition is met.</summary>
/// <param name="Missing">What is missing, or empty.</param>
/// <param name="NeedsPolling">Whether only Consul is missing. Consul sends no events, so it must be polled.</param>
internal sealed record WaitVerdict(bool IsMet, string Missing, bool NeedsPolling);

/// <summary>Decides whether a wait is over.</summary>
internal static class WaitRules
{
    /// <summary>
    /// How long a disruption budget can take to count a server that has returned. By default, a probe runs every 10
    /// seconds.
    /// </summary>
    public static readonly TimeSpan MaxBudgetLag = TimeSpan.FromSeconds(20);

    /// <summary>How long a wait lasts before it looks for a cause without a sign of one.</summary>
    public static readonly TimeSpan DiagnosisDelay = TimeSpan.FromSeconds(30);

    public static WaitVerdict Evaluate(WaitCondition condition, PetSetObservation observation)
    {
        string problem = DescribeUnmetCondition(condition, observation);
        bool isAnyPodRunning = observation.Pods.Any(static pod => pod.Running);
        return new WaitVerdict(problem.Length == 0, problem, isAnyPodRunning);
    }

    /// <summary>
    /// Returns whether a wait should look for a cause: a container fails, or a server that runs has not been ready for
    /// half a minute.
    /// </summary>
    public static bool LooksStuck(PetSetObservation set) =>
        set.Pods.Any(pod => !pod.Deleting && IsPodStuck(pod, set.ObservedAt));

    /// <summary>
    /// Returns whether the controller has processed the set without creating all its Pods, for example because
    /// Kubernetes rejects them.
    /// </summary>
    public static bool LacksPods(PetSetObservation set) =>
        set.Workload.ControllerIsCurrent && set.Pods.Count < set.Workload.Replicas;

    /// <summary>
    /// Returns whether a lasting cause prevents a condition. A rollout can replace an outdated Pod, and a leader needs
    /// only a majority.
    /// </summary>
    public static bool Prevents(Cause cause, WaitCondition condition, PetSetObservation set)
    {
        if (cause.Servers.Count == 0)
        {
            return !PetSetHealth.IsUpdating(set);
        }

        int affectedPods = set.Pods.Count(pod =>
            cause.Servers.Contains(pod.Name) && PetSetHealth.IsUpToDate(set.Workload, pod) is true or null
        );
        bool needsAllServers = condition is WaitCondition.Stable or WaitCondition.Updated;
        int toleratedFailures = needsAllServers ? 0 : (set.Workload.Replicas - 1) / 2;
        return affectedPods > toleratedFailures;
    }

    /// <summary>
    /// Returns an answer of the servers that hides their state, and that waiting does not change: they deny the token,
    /// or their certificate is not trusted. A missing token does not count, because a job can still create it.
    /// </summary>
    public static PlanRefusal? FindPermanentAccessError(PetSetObservation set)
    {
        bool haveAllStarted = set.Pods.All(pod =>
            pod.RunningSince is { } startTime && set.ObservedAt - startTime >= PetSetHealth.MaxStartTime
        );
        if (PetSetHealth.IsUpdating(set) || !haveAllStarted)
        {
            return null;
        }

        if (set.ConsulFailure is { ErrorId: ErrorId.ConsulCertificateNotTrusted } failure)
        {
            return new PlanRefusal(failure.ErrorId, failure.Message, failure.Advice);
        }

        if (set.Consul is not { IsDenied: true, Peers: null } consul)
        {
            return null;
        }

        bool isTokenRejected = set.TokenProblem is null || consul.IsTokenUnknown;
        return isTokenRejected ? ConsulPreconditions.Check(set) : null;
    }

    /// <summary>
    /// Returns whether only gossip or Autopilot can be missing: there is a leader, all Pods work, and no operation
    /// changes them.
    /// </summary>
    public static bool OnlyGossipCanLag(PetSetObservation set) =>
        set is { Consul.HasLeader: true, Workload.HasOperation: false }
        && set.Pods.All(pod => !pod.Deleting && (pod.Ready || PetSetHealth.LacksOnlyVote(set, pod)));

    /// <summary>
    /// Returns the problem and its remedy if gossip reports a working server as leaving, which can last forever. Null
    /// otherwise.
    /// </summary>
    public static (string Problem, Advice Remedy)? FindLeavingServer(PetSetObservation set)
    {
        if (!OnlyGossipCanLag(set))
        {
            return null;
        }

        var matcher = new ServerMatcher(set);
        ObservedPod? leavingPod = set.Pods.FirstOrDefault(pod => PetSetHealth.IsReportedAsLeaving(pod, set, matcher));
        if (leavingPod is null)
        {
            return null;
        }

        Advice remedy = Advice.Run(
            "To correct this status without a restart",
            new Suggestion.Repair().ToCommand(set.Workload.Name)
        );
        return ($"{leavingPod.Name} runs, but gossip reports it as leaving", remedy);
    }

    /// <summary>
    /// Decides whether a server has restarted: a new Pod is ready, and its server is a healthy voter.
    /// </summary>
    /// <param name="previousUid">The UID of the deleted Pod.</param>
    public static WaitVerdict EvaluateRestart(string server, string previousUid, PetSetObservation observation)
    {
        ObservedPod? pod = observation.Pods.FirstOrDefault(candidate => candidate.Name == server);
        string problem = DescribePendingRestart(server, pod, previousUid, observation);
        return new WaitVerdict(problem.Length == 0, problem, pod is { Running: true });
    }

    /// <summary>
    /// Returns whether Consul can report a healthy set within seconds, without help. On a busy cluster, Autopilot calls
    /// a voter unhealthy when its last contact is 200 ms old. After an election, it calls no voter healthy for two
    /// seconds. A voter whose Pod is gone or that failed in gossip needs longer.
    /// </summary>
    /// <returns>
    /// True if a voter that runs is reported unhealthy or without a vote, or if the voters that run can elect a missing
    /// leader.
    /// </returns>
    public static bool CanRecoverSoon(PetSetObservation observation)
    {
        if (
            observation.Consul is not { FilteredByAcls: false, IsDenied: false, Peers: { } peers } consul
            || LeaderDiagnosis.IsElectionOverdue(observation)
        )
        {
            return false;
        }

        var matcher = new ServerMatcher(observation);
        string?[] runningIds =
        [
            .. observation
                .Pods.Where(static pod => pod is { Running: true, Deleting: false })
                .Select(matcher.FindMember)
                .Where(static member => member?.Status == ConsulMemberStatus.Alive)
                .Select(static member => member!.NodeId),
        ];
        ObservedPeer[] voters = [.. peers.Where(static peer => peer.IsVoter)];
        ObservedPeer[] runningVoters = [.. voters.Where(voter => runningIds.Contains(voter.Id))];
        if (consul is { Leader: not null, PeersAreStale: false, Health: not null })
        {
            return runningVoters.Any(voter =>
                !consul.IsHealthy(voter.Id) || matcher.FindHealth(voter.Id) is { Voter: false }
            );
        }

        return new RaftQuorum(voters.Length, runningVoters.Length).HasQuorum;
    }

    /// <summary>Returns whether the reason for a refusal can pass within seconds, without help.</summary>
    public static bool IsTransientRefusal(PlanRefusal? refusal, PetSetObservation observation) =>
        refusal?.ErrorId
            is ErrorId.QuorumWouldBeLost
                or ErrorId.NoConsulLeader
                or ErrorId.ConsulHealthUnknown
                or ErrorId.PetCannotBeLeader
                or ErrorId.NoOtherVoter
                or ErrorId.PetSetNotStable
        && CanRecoverSoon(observation);

    /// <summary>
    /// Returns whether a disruption budget may not count a healthy server yet. After a server has returned, first its
    /// probe must succeed, and then the controller must update the budget.
    /// </summary>
    public static bool BudgetCanLag(PetSetObservation observation)
    {
        var matcher = new ServerMatcher(observation);
        foreach (ObservedPod pod in observation.Pods.Where(static pod => pod is { Running: true, Deleting: false }))
        {
            bool hasJustChanged =
                pod.ReadyChanged is { } changeTime && observation.ObservedAt - changeTime < MaxBudgetLag;
            if (pod.Ready && !hasJustChanged)
            {
                continue;
            }

            string? nodeId = matcher.FindMember(pod)?.NodeId;
            if (nodeId is not null && observation.Consul!.IsHealthy(nodeId))
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsPodStuck(ObservedPod pod, DateTimeOffset now)
    {
        if (pod.Containers.Any(container => pod.IsFailing(container, now)))
        {
            return true;
        }

        if (pod is not { Ready: false, ReadyChanged: { } unreadySince, RunningSince: { } startTime })
        {
            return false;
        }

        return now - unreadySince > DiagnosisDelay && now - startTime > DiagnosisDelay;
    }

    private static string DescribePendingRestart(
        string server,
        ObservedPod? pod,
        string previousUid,
        PetSetObservation observation
    )
    {
        if (observation.Pods.Any(candidate => candidate.Uid == previousUid))
        {
            return $"{server} has not stopped yet";
        }

        if (observation.Workload.Kind == PetSetKind.DaemonSet)
        {
            return DescribeUnmetCondition(WaitCondition.Stable, observation);
        }

        return pod is null
            ? $"the Pod of {server} does not exist yet"
            : DescribeServerProblem(pod, observation, new ServerMatcher(observation));
    }

    private static string DescribeUnmetCondition(WaitCondition condition, PetSetObservation observation)
    {
        RaftQuorum? quorum = Voters.GetQuorum(observation);
        string leaderProblem = DescribeLeaderProblem(observation);
        if (condition == WaitCondition.Leader || leaderProblem.Length > 0)
        {
            return leaderProblem;
        }

        int replicas = observation.Workload.Replicas;
        if (condition == WaitCondition.Quorum)
        {
            int requiredVoters = RaftQuorum.Majority(observation.ExpectedVoters);
            return quorum is { HasQuorum: true } && quorum.HealthyVoters >= requiredVoters
                ? string.Empty
                : Invariant($"{quorum?.HealthyVoters ?? 0} of {requiredVoters} required voters are healthy");
        }

        string stabilityProblem = DescribeInstability(observation, quorum);
        if (condition == WaitCondition.Stable || stabilityProblem.Length > 0)
        {
            return stabilityProblem;
        }

        return PetSetHealth.IsUpdating(observation)
            ? $"{PetSetHealth.CountUpdatedPods(observation)} of {replicas} servers are updated"
            : string.Empty;
    }

    private static string DescribeLeaderProblem(PetSetObservation observation)
    {
        if (observation.Consul is { HasLeader: true })
        {
            return string.Empty;
        }

        if (observation.Workload is { Replicas: 0, Kind: PetSetKind.StatefulSet })
        {
            return "the set is suspended (to start it, "
                + $"run {new Suggestion.Resume().ToCommandText(observation.Workload)})";
        }

        LeaderDiagnosis? diagnosis = LeaderDiagnosis.Diagnose(observation);
        if (diagnosis is not null && !CanWaitingHelp(diagnosis))
        {
            return "there is no leader. "
                + $"{diagnosis.Detail} {diagnosis.ToRefusal(observation.Workload).RecommendedAction}";
        }

        string podProblem = PetSetHealth.DescribePodProblem(observation);
        string consulProblem = observation.Consul is null
            ? observation.ConsulProblem ?? "Consul is starting"
            : "Raft has no leader yet";
        return podProblem.Length > 0 ? $"{podProblem}; {consulProblem}" : consulProblem;
    }

    private static bool CanWaitingHelp(LeaderDiagnosis diagnosis) =>
        diagnosis.Loss switch
        {
            LeaderLoss.Election => true,
            LeaderLoss.ServersCanReturn => diagnosis.Fix is not Suggestion.Resize,
            _ => false,
        };

    private static string DescribeInstability(PetSetObservation observation, RaftQuorum? quorum)
    {
        if (!observation.Workload.ControllerIsCurrent)
        {
            return "Kubernetes has not seen the change to the servers yet";
        }

        int replicas = observation.Workload.Replicas;
        ObservedPod[] pods = [.. observation.Pods.Where(static pod => !pod.Deleting)];
        if (pods.Length != replicas || observation.Pods.Count != replicas)
        {
            return Invariant($"{pods.Length} of {replicas} Pods exist");
        }

        var matcher = new ServerMatcher(observation);
        foreach (ObservedPod pod in pods)
        {
            string problem = DescribeServerProblem(pod, observation, matcher);
            if (problem.Length > 0)
            {
                return problem;
            }
        }

        return quorum is null || quorum.Voters == quorum.HealthyVoters
            ? string.Empty
            : Invariant($"{quorum.HealthyVoters} of {quorum.Voters} voters are healthy");
    }

    private static string DescribeServerProblem(ObservedPod pod, PetSetObservation observation, ServerMatcher matcher)
    {
        if (!pod.Ready && !PetSetHealth.LacksOnlyVote(observation, pod))
        {
            return PetSetHealth.DescribeUnreadyPod(pod);
        }

        if (matcher.FindMember(pod) is not { } member)
        {
            return $"{pod.Name} is not in gossip yet";
        }

        if (member.Status != ConsulMemberStatus.Alive)
        {
            return $"{pod.Name} is not alive in gossip ({member.Status.ToString().ToLowerInvariant()})";
        }

        // Autopilot updates its report every 2 s, so it can lag behind Raft.
        bool lacksVoteInAutopilot =
            matcher.FindHealth(member.NodeId) is { Voter: false } && !observation.NeedsNoVote(pod);
        if (!observation.Consul!.HasExpectedRole(member.NodeId) || lacksVoteInAutopilot)
        {
            string suffix = PetSetHealth.IsJoining(observation, pod) ? " yet" : string.Empty;
            return $"{pod.Name} is not a voter{suffix}";
        }

        return observation.Consul.IsHealthy(member.NodeId!) ? string.Empty : $"{pod.Name} is not healthy yet";
    }
}
