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
/// <param name="OnlyConsul">Whether only Consul is missing. Consul sends no events, so it must be polled.</param>
internal sealed record WaitVerdict(bool IsMet, string Missing, bool OnlyConsul);

/// <summary>Decides whether a wait is over.</summary>
internal static class WaitRules
{
    /// <summary>
    /// How long a disruption budget can take to count a server that has returned. By default, a probe runs every 10
    /// seconds.
    /// </summary>
    public static readonly TimeSpan LongestBudgetLag = TimeSpan.FromSeconds(20);

    /// <summary>How long a wait lasts before it looks for a cause without a sign of one.</summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(30);

    public static WaitVerdict Judge(WaitCondition condition, PetSetObservation observation)
    {
        string missing = Missing(condition, observation);
        bool podsRun = observation.Pods.Any(static pod => pod.Running);
        return new WaitVerdict(missing.Length == 0, missing, podsRun);
    }

    /// <summary>
    /// Returns whether a wait should look for a cause: a container fails, or a server that runs has not been ready for
    /// half a minute.
    /// </summary>
    public static bool LooksStuck(PetSetObservation set) =>
        set.Pods.Any(pod =>
            !pod.Deleting
            && (
                pod.Containers.Any(container => pod.IsFailing(container, set.Taken))
                || (
                    !pod.Ready
                    && set.Taken - pod.ReadyChanged > LongestSilence
                    && set.Taken - pod.RunningSince > LongestSilence
                )
            )
        );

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
        int broken = set.Pods.Count(pod =>
            cause.Servers.Contains(pod.Name) && PetSetHealth.IsUpToDate(set.Workload, pod) != false
        );
        return cause.Servers.Count == 0
            ? !PetSetHealth.IsUpdating(set)
            : broken
                > (condition is WaitCondition.Stable or WaitCondition.Updated ? 0 : (set.Workload.Replicas - 1) / 2);
    }

    /// <summary>
    /// Returns an answer of the servers that hides their state, and that waiting does not change: they deny the token,
    /// or their certificate is not trusted. A missing token does not count, because a job can still create it.
    /// </summary>
    public static PlanRefusal? FinalAnswer(PetSetObservation set)
    {
        if (
            PetSetHealth.IsUpdating(set)
            || set.Pods.Any(pod => !(set.Taken - pod.RunningSince >= PetSetHealth.LongestStart))
        )
        {
            return null;
        }

        return set switch
        {
            { ConsulFailure: { ErrorId: ErrorId.ConsulCertificateNotTrusted } failure } => new(
                failure.ErrorId,
                failure.Message,
                failure.Advice
            ),
            { Consul: { IsDenied: true, Peers: null } consul } when set.TokenProblem is null || consul.IsTokenUnknown =>
                ConsulPreconditions.Refusal(set),
            _ => null,
        };
    }

    /// <summary>
    /// Returns whether only gossip or Autopilot can be missing: there is a leader, all Pods work, and no operation
    /// changes them.
    /// </summary>
    public static bool OnlyGossipCanLag(PetSetObservation set) =>
        set is { Consul.HasLeader: true, Workload.HasOperation: false }
        && set.Pods.All(pod => !pod.Deleting && (pod.Ready || PetSetHealth.LacksOnlyVote(set, pod)));

    /// <summary>
    /// Returns the problem and the cure if gossip reports a working server as leaving, which can last forever. Null
    /// otherwise.
    /// </summary>
    public static (string Problem, Advice Cure)? Leaving(PetSetObservation set)
    {
        var matcher = new ServerMatcher(set);
        return
            OnlyGossipCanLag(set)
            && set.Pods.FirstOrDefault(pod => PetSetHealth.IsReportedAsLeaving(pod, set, matcher)) is { } server
            ? (
                $"{server.Name} runs, but gossip reports it as leaving",
                Advice.Run("To correct this status without a restart", new Suggestion.Repair().For(set.Workload.Name))
            )
            : null;
    }

    /// <summary>
    /// Decides whether a server has restarted: a new Pod is ready, and its server is a healthy voter.
    /// </summary>
    /// <param name="previousUid">The UID of the deleted Pod.</param>
    public static WaitVerdict JudgeRestart(string server, string previousUid, PetSetObservation observation)
    {
        ObservedPod? pod = observation.Pods.FirstOrDefault(candidate => candidate.Name == server);
        string missing = RestartMissing(server, pod, previousUid, observation);
        return new WaitVerdict(missing.Length == 0, missing, pod is { Running: true });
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
            || LeaderDiagnosis.HasLasted(observation)
        )
        {
            return false;
        }

        var matcher = new ServerMatcher(observation);
        string?[] running =
        [
            .. observation
                .Pods.Where(static pod => pod is { Running: true, Deleting: false })
                .Select(matcher.Member)
                .Where(static member => member?.Status == ConsulMemberStatus.Alive)
                .Select(static member => member!.NodeId),
        ];
        ObservedPeer[] voters = [.. peers.Where(static peer => peer.IsVoter)];
        return consul is { Leader: not null, PeersAreStale: false, Health: not null }
            ? voters.Any(voter =>
                running.Contains(voter.Id) && (!consul.IsHealthy(voter.Id) || matcher.Health(voter.Id)?.Voter == false)
            )
            : new RaftQuorum(voters.Length, voters.Count(voter => running.Contains(voter.Id))).HasQuorum;
    }

    /// <summary>Returns whether the reason for a refusal can pass within seconds, without help.</summary>
    public static bool CanPassSoon(PlanRefusal? refusal, PetSetObservation observation) =>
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
        return observation.Pods.Any(pod =>
            pod is { Running: true, Deleting: false }
            && (!pod.Ready || observation.Taken - pod.ReadyChanged < LongestBudgetLag)
            && matcher.Member(pod)?.NodeId is { } id
            && observation.Consul!.IsHealthy(id)
        );
    }

    private static string RestartMissing(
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
            return Missing(WaitCondition.Stable, observation);
        }

        return pod is null
            ? $"the Pod of {server} does not exist yet"
            : ServerMissing(pod, observation, new ServerMatcher(observation));
    }

    private static string Missing(WaitCondition condition, PetSetObservation observation)
    {
        RaftQuorum? quorum = observation.Consul?.Quorum;
        string leader = LeaderMissing(observation);
        if (condition == WaitCondition.Leader || leader.Length > 0)
        {
            return leader;
        }

        int wanted = observation.Workload.Replicas;
        if (condition == WaitCondition.Quorum)
        {
            int needed = RaftQuorum.Majority(observation.ExpectedVoters);
            return quorum is { HasQuorum: true } && quorum.HealthyVoters >= needed
                ? string.Empty
                : Invariant($"{quorum?.HealthyVoters ?? 0} of {needed} required voters are healthy");
        }

        string unstable = StableMissing(observation, quorum);
        if (condition == WaitCondition.Stable || unstable.Length > 0)
        {
            return unstable;
        }

        return PetSetHealth.IsUpdating(observation)
            ? $"{observation.Workload.UpdatedPods ?? observation.Pods.Count(pod => PetSetHealth.IsUpToDate(observation.Workload, pod) == true)} "
                + $"of {wanted} servers are updated"
            : string.Empty;
    }

    private static string LeaderMissing(PetSetObservation observation)
    {
        if (observation.Consul is { HasLeader: true })
        {
            return string.Empty;
        }

        if (observation.Workload is { Replicas: 0, Kind: PetSetKind.StatefulSet })
        {
            return $"the set is suspended (to start it, run {new Suggestion.Resume().Text(observation.Workload)})";
        }

        // To wait does not help then.
        if (
            LeaderDiagnosis.Of(observation) is { Loss: not LeaderLoss.Election } diagnosis
            && (diagnosis.Loss != LeaderLoss.ServersCanReturn || diagnosis.Fix is Suggestion.Resize)
        )
        {
            return "there is no leader. "
                + $"{diagnosis.Detail} {diagnosis.Refusal(observation.Workload).RecommendedAction}";
        }

        string pods = PetSetHealth.PodProblem(observation);
        string consul = observation.Consul is null
            ? observation.ConsulProblem ?? "Consul is starting"
            : "Raft has no leader yet";
        return pods.Length > 0 ? $"{pods}; {consul}" : consul;
    }

    private static string StableMissing(PetSetObservation observation, RaftQuorum? quorum)
    {
        if (!observation.Workload.ControllerIsCurrent)
        {
            return "the controller has not processed the latest change";
        }

        int wanted = observation.Workload.Replicas;
        ObservedPod[] pods = [.. observation.Pods.Where(static pod => !pod.Deleting)];
        if (pods.Length != wanted || observation.Pods.Count != wanted)
        {
            return Invariant($"{pods.Length} of {wanted} Pods exist");
        }

        var matcher = new ServerMatcher(observation);
        string? server = pods.Select(pod => ServerMissing(pod, observation, matcher))
            .FirstOrDefault(static missing => missing.Length > 0);
        string voters =
            quorum?.Voters == quorum?.HealthyVoters
                ? string.Empty
                : Invariant($"{quorum?.HealthyVoters} of {quorum?.Voters} voters are healthy");
        return server ?? voters;
    }

    private static string ServerMissing(ObservedPod pod, PetSetObservation observation, ServerMatcher matcher)
    {
        if (!pod.Ready && !PetSetHealth.LacksOnlyVote(observation, pod))
        {
            return PetSetHealth.NotReady(pod);
        }

        if (matcher.Member(pod) is not { } member)
        {
            return $"{pod.Name} is not in gossip yet";
        }

        if (member.Status != ConsulMemberStatus.Alive)
        {
            return $"{pod.Name} is not alive in gossip ({member.Status.ToString().ToLowerInvariant()})";
        }

        // Autopilot updates its report every 2 s, so it can lag behind Raft.
        if (
            !observation.Consul!.HasItsRole(member.NodeId)
            || (matcher.Health(member.NodeId)?.Voter == false && !observation.NeedsNoVote(pod))
        )
        {
            return $"{pod.Name} is not a voter{(PetSetHealth.IsJoining(observation, pod) ? " yet" : null)}";
        }

        return observation.Consul.IsHealthy(member.NodeId!) ? string.Empty : $"{pod.Name} is not healthy yet";
    }
}
