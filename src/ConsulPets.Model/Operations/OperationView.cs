using ConsulPets.Raft;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>An operation and an observation of its set, with the questions that the planners ask.</summary>
internal sealed class OperationView
{
    /// <summary>The minimum time between two observations that prove that something is dead.</summary>
    public static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(3);

    private readonly PreconditionKind? disabledPrecondition;
    private readonly Dictionary<string, ServerProgress> progressByPodUid = [];
    private OperationState? confirmedState;

    /// <param name="disabledPrecondition">
    /// A precondition that the model check disables to prove that it is needed.
    /// </param>
    public OperationView(
        OperationRequest operation,
        OperationObservation observation,
        PreconditionKind? disabledPrecondition = null
    )
    {
        this.disabledPrecondition = disabledPrecondition;
        Operation = operation;
        Observation = observation;
        Matcher = new ServerMatcher(observation.Set);
        Quorum = observation.Set.Consul?.Quorum;
        Pods =
        [
            .. observation
                .Set.Pods.Where(IsWithinReplicas)
                .OrderByDescending(GetIndex)
                .ThenBy(static pod => pod.Name, StringComparer.Ordinal),
        ];
    }

    public OperationRequest Operation { get; }

    public OperationObservation Observation { get; }

    public ServerMatcher Matcher { get; }

    public RaftQuorum? Quorum { get; }

    public PetSetObservation Set => Observation.Set;

    public ObservedWorkload Workload => Observation.Set.Workload;

    public ObservedConsul? Consul => Observation.Set.Consul;

    public bool IsStatefulSet => Workload.Kind == PetSetKind.StatefulSet;

    /// <summary>
    /// The Pods that belong to the set's current size, from the last ordinal to the first. Kubernetes replaces them in
    /// this order.
    /// </summary>
    public IReadOnlyList<ObservedPod> Pods { get; }

    public string[] PodUids => [.. Pods.Select(static pod => pod.Uid)];

    /// <summary>The Pod that is removed when the set gets smaller.</summary>
    public ObservedPod? LastPod => Pods.FirstOrDefault(pod => GetIndex(pod) == Workload.Replicas - 1);

    /// <summary>
    /// The state of the current operation, with its server rollouts as the Pods confirm them. Only valid if there is an
    /// operation.
    /// </summary>
    public OperationState State => confirmedState ??= ConfirmServerRollouts(Observation.State!);

    /// <summary>The earlier observation, if it is old enough to confirm what this one shows.</summary>
    public PetSetObservation? EarlierSet =>
        Observation.EarlierSet is { } earlier && Set.ObservedAt - earlier.ObservedAt >= ConfirmationInterval
            ? earlier
            : null;

    /// <summary>
    /// Whether leadership can be transferred by the API: by the servers' versions, unless Consul has refused it.
    /// </summary>
    public bool CanTransferLeadership =>
        Observation.CanTransferLeadership
        ?? (Consul is { } consul && LeaderTransferPlanner.FindUnsupportedServer(consul) is null);

    /// <summary>Whether a server returns as another member of Raft, so that the old one must be removed.</summary>
    public bool ReplacesServers => !IsStatefulSet || Operation.Kind == OperationKind.Reset;

    /// <summary>Returns whether no quorum has to be kept. Another set can belong to the same Consul cluster.</summary>
    public bool IsOnlyServer =>
        Workload.Replicas == 1
        && Set is { ExpectedVotersWithNeighbors: 1, HasNonVoters: false }
        && Quorum is not { HealthyVoters: > 1 };

    /// <summary>Whether a rollout needs no leader, because there is evidence that no server has data.</summary>
    public bool IsEmptySet =>
        CanPrecedeElection && DataEvidence.IsEmpty(Set, Observation.State?.EmptyAt ?? Operation.EmptyAt);

    /// <summary>
    /// Whether the set is empty, or was empty a short time ago and has shown no data since. A server cannot report
    /// anything while it stops or starts.
    /// </summary>
    public bool AwaitsFirstLeader =>
        IsEmptySet
        || (
            CanPrecedeElection && DataEvidence.WasRecentlyEmpty(Set, Observation.State) && !DataEvidence.ShowsData(Set)
        );

    private bool CanPrecedeElection =>
        Operation
            is {
                Kind: OperationKind.Restart or OperationKind.Update or OperationKind.Undo,
                Purpose: RunPurpose.Command
            };

    /// <summary>Whether the operation replaces Pods itself, in any order, and does not use the partition.</summary>
    public bool DeletesPods =>
        !IsStatefulSet || State is { TemplateHash: null } or { WrittenShape.OnDelete: true, OnDeleteServer: null };

    /// <summary>Returns true, except in a test that disables the precondition.</summary>
    public bool IsPreconditionEnabled(PreconditionKind precondition) => disabledPrecondition != precondition;

    /// <summary>
    /// Returns the number of servers in the cluster if this set has a given size. Other sets and virtual machines can
    /// belong to the cluster too. Read replicas do not count, as in <c>bootstrap_expect</c>.
    /// </summary>
    public int CountServersAtSize(int size)
    {
        int readReplicas = Pods.Count(Set.IsReadReplica);
        int standbys = Consul?.Standbys ?? 0;
        if (readReplicas > 0 && Quorum is not null && !Pods.Any(IsHealthyVoter))
        {
            return Quorum.Voters + standbys;
        }

        int healthyVoters = Quorum?.HealthyVoters ?? 0;
        int serversInSet = Math.Max(size - readReplicas, Math.Min(size, 1));
        int serversOutsideSet = Math.Max(0, healthyVoters + standbys + readReplicas - Workload.Replicas);
        return serversInSet + serversOutsideSet;
    }

    /// <summary>
    /// Returns the number of voters if this set has a given size. A redundancy zone has one voter, however many servers
    /// it has.
    /// </summary>
    public int CountVotersAtSize(int size) =>
        Consul is { Standbys: > 0 } ? Math.Min(CountServersAtSize(size), Quorum!.Voters) : CountServersAtSize(size);

    /// <summary>
    /// Returns a Pod's position from the first ordinal. Kubernetes counts the partition in the same way
    /// (kubernetes, pkg/controller/statefulset, newVersionedStatefulSetPod).
    /// </summary>
    public int GetIndex(ObservedPod pod)
    {
        int ordinal = pod.FindOrdinal(Workload) ?? 0;
        return IsStatefulSet ? ordinal - Workload.FirstOrdinal : ordinal;
    }

    /// <summary>The Pods of other sets in the same Consul cluster.</summary>
    public IEnumerable<ObservedPod> NeighborPods => Set.Neighbors.SelectMany(static neighbor => neighbor.Pods);

    /// <summary>Returns the Raft ID of a server of another set.</summary>
    public string? FindNeighborId(ObservedPod pod) => ServerMatcher.MatchMember(pod, Consul?.Members ?? [])?.NodeId;

    public string? FindNodeId(ObservedPod pod) => Matcher.FindRaftId(pod);

    public bool IsLeader(ObservedPod pod) => Matcher.GetRole(FindNodeId(pod)) == RaftRole.Leader;

    public bool IsHealthyVoter(ObservedPod pod) =>
        FindNodeId(pod) is { } id && Matcher.FindPeer(id) is { IsVoter: true } && Consul!.IsHealthy(id);

    /// <summary>Returns whether a server is a healthy voter, read replica, or standby server.</summary>
    public bool IsHealthyInRole(ObservedPod pod) =>
        FindNodeId(pod) is { } id && Consul!.HasExpectedRole(id) && Consul.IsHealthy(id);

    // Gossip and the readiness probe show an outage only some seconds after the leader is lost.
    public bool IsHealthy(ObservedPod pod) =>
        pod is { Running: true, Ready: true } && Consul is { Leader: not null } && IsHealthyInRole(pod);

    public bool NewPodsHaveStartGuard => Operation.HasStartGuard ?? Workload.HasStartGuard;

    /// <summary>Returns whether the start guard has protected the last start of a server.</summary>
    public bool WasStartGuarded(ObservedPod pod) =>
        Observation.DataComparison is { } data && data.ServersWithGuardedStart.Contains(pod.Name);

    /// <summary>Returns whether a server is known to lack data that another server has.</summary>
    public bool LacksData(ObservedPod pod) =>
        Observation.DataComparison is { } data && data.IncompleteServers.Contains(pod.Name);

    /// <summary>
    /// Returns whether a Pod cannot start for a lasting reason: a missing image, a crash loop, no node.
    /// </summary>
    public static bool IsStuck(ObservedPod pod) =>
        pod is { Running: false, Ready: false, Deleting: false, PhaseDetail: not null };

    /// <summary>
    /// Returns whether a stuck Pod can be replaced without asking Raft. Its vote does not count now, and it can be the
    /// reason for the lost quorum. Without the user's request, it stays: the next restart of its container can bring
    /// the vote back. In a set that has never started, there are no votes.
    /// </summary>
    public bool CanReplaceStuckPod(ObservedPod pod)
    {
        if (!IsStuck(pod) || IsHealthyVoter(pod))
        {
            return false;
        }

        bool isRequested = Operation.UnhealthyFirst || Operation.Kind == OperationKind.Undo;

        // The other servers can be empty because they have lost their Pods. Then this Pod has the last copy.
        bool canHaveLastCopy = !pod.KeepsData && !DataEvidence.IsUnreadySinceCreation(pod);
        bool hasNoVote =
            AwaitsFirstLeader
            || (BootstrapRules.HasNothingToLose(Set) && !canHaveLastCopy)
            || (!DataEvidence.ShowsData(Set) && DataEvidence.HasNeverBeenReady(Set, pod));
        return isRequested || Workload.Replicas == 1 || hasNoVote;
    }

    /// <summary>
    /// Returns the name under which an operation records a server. The Pod of a DaemonSet returns under another name.
    /// </summary>
    public string GetServerName(ObservedPod pod) => IsStatefulSet ? pod.Name : pod.Node ?? pod.Name;

    public ServerProgress GetProgress(ObservedPod pod)
    {
        if (!progressByPodUid.TryGetValue(pod.Uid, out ServerProgress? progress))
        {
            progress = ServerRolloutProgress.Confirm(this, Observation.State!, pod);
            progressByPodUid[pod.Uid] = progress;
        }

        return progress;
    }

    /// <summary>Returns whether the operation still has to change a server.</summary>
    public bool IsPending(ObservedPod pod) => GetProgress(pod).Phase < ServerRolloutPhase.Verifying;

    /// <summary>Returns when this run last wrote a step for a Pod. Null if it has not.</summary>
    public DateTimeOffset? FindStepTime(OperationStepKind kind, ObservedPod pod)
    {
        StepOutcome? lastSuccess = Observation.Outcomes.LastOrDefault(outcome =>
            outcome.Error is null && outcome.Step.Kind == kind && outcome.Step.Uid == pod.Uid
        );
        return lastSuccess?.Time;
    }

    /// <summary>
    /// Returns what a server needs for the operation. Null if that is unknown, because the server does not run or
    /// respond.
    /// </summary>
    public ServerUpdate? FindUpdate(ObservedPod pod)
    {
        ServerUpdate? update = Observation.Updates?.GetValueOrDefault(pod.Uid);
        return pod.Running && update is not null ? UpdateMethods.ApplyFallbacks(this, pod, update) : null;
    }

    /// <summary>
    /// Returns whether a lasting cause affects a server that the operation has started, so that the operation cannot
    /// succeed.
    /// </summary>
    public bool IsPreventedBy(Cause cause)
    {
        if (Observation.State is not { } state || !Workload.ControllerIsCurrent)
        {
            return false;
        }

        bool isShrinking = state.TargetReplicas < state.FromReplicas;
        bool awaitsTemplate = state.TemplateHash is not null && state.TemplateHash != state.WrittenShape.TemplateHash;
        if (isShrinking || awaitsTemplate)
        {
            return false;
        }

        if (cause.Servers.Count == 0)
        {
            return IsEmptySet && !state.StopsNoServer && !Pods.Any(IsPending);
        }

        return Pods.Where(pod => cause.Servers.Contains(pod.Name) && !IsPending(pod))
            .Where(pod => Operation.NamedServers is null || Operation.NamedServers.Contains(pod.Name))
            .Any(pod => !state.StopsNoServer || GetProgress(pod).WasHealthy);
    }

    /// <summary>Returns the volume of a Pod if a reset still has to delete it.</summary>
    public ObservedClaim? FindClaimToReplace(ObservedPod pod) =>
        FindDataClaim(pod) is { Deleting: false } claim && State.InitialClaims.Contains(claim.Uid) ? claim : null;

    /// <summary>Returns the claim with a server's data, if the set created it for this server alone.</summary>
    public ObservedClaim? FindDataClaim(ObservedPod pod) =>
        Set.Claims.FirstOrDefault(claim => claim.Name == pod.DataClaim && claim.Ordinal is not null);

    /// <summary>
    /// Returns the failure tolerance while a server restarts. Null if the Raft configuration cannot be read.
    /// </summary>
    public int? GetToleranceWithout(ObservedPod server) =>
        Quorum is null ? null : (Quorum with { HealthyVoters = CountHealthyVotersWithout(server) }).Tolerance;

    /// <summary>
    /// Returns the number of healthy voters without a server. A running Pod without a known member can be any voter
    /// without a known Pod, so it counts as one.
    /// </summary>
    public int CountHealthyVotersWithout(ObservedPod server)
    {
        ObservedPeer[] voters = GetHealthyVotersWithout(server);
        bool isUnidentified = server.Running && FindNodeId(server) is null;
        bool canBeVoter = isUnidentified && voters.Any(voter => !Set.Pods.Any(pod => FindNodeId(pod) == voter.Id));
        return canBeVoter ? voters.Length - 1 : voters.Length;
    }

    /// <summary>Returns the other voters that Autopilot reports as healthy, and whose Pods are not stopping.</summary>
    public ObservedPeer[] GetHealthyVotersWithout(ObservedPod server)
    {
        string? id = FindNodeId(server);
        return [.. Voters.FindReportedHealthy(Set).Where(voter => voter.Id != id)];
    }

    /// <summary>Returns a step that writes the workload together with the operation's new state.</summary>
    public OperationDecision PlanWrite(
        OperationStepKind kind,
        string action,
        OperationState state,
        int? number = null,
        string? target = null,
        string? reason = null
    ) =>
        OperationDecision.Execute(
            new OperationStep(kind, target ?? Workload.Name, action)
            {
                State = state,
                Number = number,
                Reason = reason,
            }
        );

    public OperationDecision PlanPodDeletion(ObservedPod pod, string action)
    {
        // With one server, the budget of HashiCorp's Helm chart forbids every eviction. The user has confirmed
        // the outage. Without ready Pods, a budget forbids them too, but a server that refuses its data, or
        // that has none, serves nobody.
        bool isForced = Operation is { Kind: OperationKind.Restart or OperationKind.Reset, Waivers.Limits: true };
        bool ignoresBudget = IsOnlyServer || IsEmptySet || StoppedVolumes.IsRefusingOldData(pod) || isForced;
        var step = new OperationStep(OperationStepKind.DeletePod, pod.Name, action)
        {
            Uid = pod.Uid,
            Id = FindNodeId(pod),
            IgnoresDisruptionBudget = ignoresBudget,
        };
        return OperationDecision.Execute(step);
    }

    public OperationDecision PlanMinQuorum(int number, string reason)
    {
        string action = Invariant($"set MinQuorum to {number} for");
        var step = new OperationStep(OperationStepKind.SetMinQuorum, Workload.Name, action)
        {
            Number = number,
            Reason = reason,
        };
        return OperationDecision.Execute(step);
    }

    /// <summary>Returns the step that ends the operation. An operation that it replaced can continue.</summary>
    /// <param name="result">The message for the user.</param>
    public OperationDecision PlanCompletion(string result) =>
        OperationDecision.Execute(
            new OperationStep(OperationStepKind.ReleaseOperation, Workload.Name, "finish")
            {
                Description = result,
                State = Observation.State?.ReplacedOperation,
            }
        );

    private bool IsWithinReplicas(ObservedPod pod) =>
        !IsStatefulSet || (pod.FindOrdinal(Workload) is { } ordinal && Workload.IncludesOrdinal(ordinal));

    private OperationState ConfirmServerRollouts(OperationState state)
    {
        List<ServerProgress> confirmedRollouts = [];
        foreach (ServerProgress progress in LegacyState.GetServerRollouts(state, Pods))
        {
            ObservedPod? currentPod = Pods.FirstOrDefault(pod => pod.Uid == progress.Pod)
                ?? Pods.FirstOrDefault(pod => GetServerName(pod) == progress.Server);
            confirmedRollouts.Add(currentPod is null ? progress : GetProgress(currentPod));
        }

        return state with
        {
            ServerRollouts = confirmedRollouts,
        };
    }
}
