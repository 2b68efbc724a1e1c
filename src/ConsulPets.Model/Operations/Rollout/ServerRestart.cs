namespace ConsulPets.Operations;

/// <summary>
/// Restarts servers that the user named. This is how a user repairs an unhealthy server, so the others need not be
/// healthy, but they must have quorum. Only one server stops at a time.
/// </summary>
internal static class ServerRestart
{
    public const string RestartUnhealthyAction = "restart the unhealthy server";

    // A returning server becomes a voter after Autopilot's ServerStabilizationTime, 10 s by default.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);

    // A new Pod waits for its volume, for example.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    public static OperationDecision Start(OperationView view, IReadOnlyList<string> servers)
    {
        foreach (string server in servers)
        {
            if (CheckServer(view, server) is { } refusal)
            {
                return OperationDecision.Refuse(refusal);
            }
        }

        ObservedPod[] namedPods = FindPods(view, servers);
        ObservedPod? replacedPod = namedPods.FirstOrDefault(pod => !IsConfirmed(view, pod));
        if (replacedPod is not null)
        {
            return OperationDecision.Refuse(
                ErrorId.PetWasReplaced,
                $"The Pod of '{replacedPod.Name}' was replaced while the command ran.",
                Advice.Run(
                    "If it still needs a restart, run the command again. To check its status",
                    $"Get-ConsulPet {replacedPod.Name}"
                )
            );
        }

        OperationState state = InitialState.Create(view, view.Observation.Shape) with
        {
            NamedServers = servers,
            InitialServers = [],
            ReplacedOperation = FindOperationToResume(view, servers),
        };
        return RecordOperation(view, state, namedPods);
    }

    /// <summary>
    /// Restarts an unhealthy server during another operation, which can be waiting for it. Returns null if that is not
    /// a repair: a healthy server must wait for the other operation, and a DaemonSet's server would return as another
    /// one that somebody must clean up. The other operation's annotation stays, so its command can continue. The caller
    /// remembers the Pods in <see cref="OperationRequest.ConfirmedPods"/>, and the set's Lease separates the two.
    /// </summary>
    public static OperationDecision? Repair(OperationView view)
    {
        if (
            !view.IsStatefulSet
            || view.Operation is not { Kind: OperationKind.Restart, NamedServers: { Count: > 0 } servers }
        )
        {
            return null;
        }

        ObservedPod[] namedPods = FindPods(view, servers);
        ObservedPod[] confirmedPods = [.. namedPods.Where(pod => IsConfirmed(view, pod))];
        ObservedPod[] remainingPods = [.. confirmedPods.Where(static pod => !pod.Deleting)];
        if (
            remainingPods.Any(pod => IsHealthy(view, pod))
            || (namedPods.Length == 0 && view.Operation.ConfirmedPods is null)
        )
        {
            return null;
        }

        if (remainingPods is [var nextPod, ..])
        {
            if (CheckServer(view, nextPod.Name) is { } refusal)
            {
                return OperationDecision.Refuse(refusal);
            }

            return PodReplacement.CancelIfUnsafe(view, nextPod.Name)
                ?? OperationPreconditions.Check(view, ClassifyWithoutQuorum(view, nextPod), nextPod)?.ToDecision(view)
                ?? view.PlanPodDeletion(nextPod, RestartUnhealthyAction);
        }

        Blocker? blocker = view.Operation.NoWait
            ? null
            : HealthPreconditions.CheckServersAreBack(view, servers, confirmedPods);
        return blocker?.ToDecision(view) ?? OperationDecision.Done(DescribeResult(view, servers));
    }

    /// <summary>Returns a warning if a restart or a reset includes a server that it cannot bring back.</summary>
    public static string? FindWarning(OperationRequest operation, ObservedWorkload workload, Cause? cause)
    {
        if (cause is null || !cause.Servers.Any(operation.Includes))
        {
            return null;
        }

        bool needsMoreThanRestart =
            operation.Kind == OperationKind.Restart && cause.Fix is Suggestion.Reset or Suggestion.Change;
        if (cause.Kind != CauseKind.NodeNotReady && !needsMoreThanRestart)
        {
            return null;
        }

        return $"A {Describe(operation.Kind)} does not fix this: {cause.Detail} {cause.CreateAdvice(workload)}";
    }

    /// <summary>Returns whether a reset repairs servers that another operation can be waiting for.</summary>
    public static bool IsRepair(OperationView view)
    {
        ObservedPod[] namedPods = FindPods(view, view.Operation.NamedServers ?? []);
        return namedPods.Length > 0 && namedPods.All(pod => !IsHealthy(view, pod) || HasDifferentData(pod));

        bool HasDifferentData(ObservedPod pod) => view.Observation.DataComparison is { } data && data.Differs(pod.Name);
    }

    public static OperationDecision Decide(OperationView view, IReadOnlyList<string> servers)
    {
        // A server that did not start after an earlier run restarts first. After a reset, one that did not join gets
        // another empty volume, because the first one can contain a wrong gossip key.
        ObservedPod[] pendingPods = [.. view.Set.Pods.Where(view.IsPending)];
        ObservedPod[] stuckPods =
        [
            .. FindPods(view, servers)
                .Where(pod =>
                    (OperationView.IsStuck(pod) || HasNotJoined(view, pod))
                    && view.Set.ObservedAt - pod.Created >= StartTimeout
                ),
        ];
        if (view.State.Run != view.Operation.RunId && stuckPods.Except(pendingPods).Any())
        {
            return RecordOperation(
                view,
                view.State with
                {
                    Run = view.Operation.RunId,
                },
                [.. pendingPods.Union(stuckPods)]
            );
        }

        ObservedPod[] remainingPods = [.. pendingPods.Where(static pod => !pod.Deleting)];
        if (remainingPods.Length > 0)
        {
            ObservedPod nextPod = remainingPods
                .OrderBy(pod => GetRank(view, pod))
                .ThenBy(pod => servers.ToList().IndexOf(pod.Name))
                .First();
            return OperationPreconditions.Check(view, ClassifyRestart(view, nextPod), nextPod)?.ToDecision(view)
                ?? DeleteClaim(view, nextPod)
                ?? view.PlanPodDeletion(nextPod, "restart");
        }

        Blocker? blocker = view.Operation.NoWait ? null : VerifyServers(view, servers, pendingPods);
        return blocker?.ToDecision(view) ?? view.PlanCompletion(DescribeResult(view, servers));
    }

    /// <summary>
    /// Returns the end of a restart that has not stopped any server, so that nothing has to be completed later.
    /// </summary>
    public static OperationStep? FindCancellationStep(OperationView view)
    {
        OperationState state = view.State;
        bool hasAllPods = state.InitialPods.All(uid => view.Set.Pods.Any(pod => pod.Uid == uid && !pod.Deleting));
        bool hasAllClaims = state.InitialClaims.All(uid =>
            view.Set.Claims.Any(claim => claim.Uid == uid && !claim.Deleting)
        );
        if (state.NamedServers is null || !hasAllPods || !hasAllClaims)
        {
            return null;
        }

        return view.PlanCompletion(
            $"The {Describe(state.Kind)} of {string.Join(", ", state.NamedServers)} is canceled."
        ).Step;
    }

    // Returns the unfinished operation that can continue after this one.
    private static OperationState? FindOperationToResume(OperationView view, IReadOnlyList<string> servers)
    {
        if (view.Observation.State is not { } state)
        {
            return null;
        }

        if (OperationContinuation.Continues(view.Operation, view.Observation))
        {
            return state.ReplacedOperation;
        }

        bool coversAllItsServers = state.NamedServers is not null && state.NamedServers.All(servers.Contains);
        return coversAllItsServers ? null : state;
    }

    private static bool IsConfirmed(OperationView view, ObservedPod pod) =>
        view.Operation.ConfirmedPods is null || view.Operation.ConfirmedPods.Contains(pod.Uid);

    private static Blocker? VerifyServers(OperationView view, IReadOnlyList<string> servers, ObservedPod[] previousPods)
    {
        if (EmptySetRules.LacksFirstToken(view))
        {
            return EmptySetRules.CheckServersHaveLeader(view);
        }

        if (view.ReplacesServers && DeadServerPrecondition.Check(view) is { } deadServer)
        {
            return deadServer;
        }

        return WipedVolumePrecondition.Check(view)
            ?? HealthPreconditions.CheckServersAreBack(view, servers, previousPods)
            ?? ServingPrecondition.Check(view)
            ?? DataPrecondition.Check(view, ServerChange.Continue);
    }

    private static OperationDecision RecordOperation(OperationView view, OperationState state, ObservedPod[] pods)
    {
        if (HealthPreconditions.CheckControllerIsCurrent(view) is { } blocker)
        {
            return blocker.ToDecision(view);
        }

        // A claim that an earlier run recorded can be without a Pod at the moment.
        IEnumerable<string> claimUids =
            from claim in view.Set.Claims
            where state.InitialClaims.Contains(claim.Uid) || pods.Select(view.FindDataClaim).Contains(claim)
            select claim.Uid;
        OperationState nextState = state with
        {
            InitialPods = [.. pods.Select(static pod => pod.Uid)],
            InitialClaims = view.Operation.Kind == OperationKind.Reset ? [.. claimUids] : [],
            InitialServers = [.. state.InitialServers.Union(pods.Select(view.FindNodeId).OfType<string>())],
        };
        return view.PlanWrite(
            OperationStepKind.AnnotateOperation,
            $"record the {Describe(view.Operation.Kind)} in",
            nextState
        );
    }

    private static PlanRefusal? CheckServer(OperationView view, string server)
    {
        if (FindPods(view, [server]) is not [var pod, ..])
        {
            return ConsulPreconditions.RefuseUnknownServer(server, view.Set);
        }

        if (view.Operation.Kind == OperationKind.Reset && view.FindDataClaim(pod) is null)
        {
            return view.Set.ClaimsRefusal is { } readError
                ? new PlanRefusal(
                    readError.ErrorId,
                    $"Cannot read the volumes of '{server}'. {readError.Message}",
                    readError.Advice
                )
                : new PlanRefusal(
                    ErrorId.PetSetHasNoVolumes,
                    $"'{server}' has no PersistentVolumeClaim.",
                    Advice.Run(
                        "A restart of the server empties an emptyDir volume. To restart the server",
                        $"Restart-ConsulPet {server}"
                    )
                );
        }

        PlanRefusal? admissionRefusal = AdmissionPreconditions.FindPodRejection(view)
            ?? AdmissionPreconditions.CheckGossipKey(view, pod);
        if (admissionRefusal is not null)
        {
            return admissionRefusal;
        }

        // Neither a restart nor an empty volume connects it. With -Force, the user knows that its data is damaged.
        if (!view.Operation.Waivers.Limits && WouldStayIsolated(view, pod))
        {
            return PlanRefusal.Suggest(
                view.Workload,
                ErrorId.ServersNotConnected,
                $"'{pod.Name}' runs, but is not connected to the other servers. "
                    + $"A {Describe(view.Operation.Kind)} does not change that.",
                ("connect it", new Suggestion.Repair())
            );
        }

        return NeedsQuorumCheck(view, pod) ? CheckRaft(view, pod, server) : null;
    }

    private static bool WouldStayIsolated(OperationView view, ObservedPod pod) =>
        GossipRejoin
            .FindIsolatedServers(view.Set)
            .Where(server => server.Pod == pod.Name)
            .Any(server => server.HasData || view.Operation.Kind == OperationKind.Restart);

    private static PlanRefusal? CheckRaft(OperationView view, ObservedPod pod, string server)
    {
        PlanRefusal? refusal = view.IsPreconditionEnabled(PreconditionKind.KnownState)
            ? ConsulPreconditions.Check(view.Set)
            : null;
        refusal ??= QuorumPreconditions.FindQuorumLoss(view, pod);
        if (refusal is not null)
        {
            return refusal;
        }

        bool isJoining =
            view.Matcher.FindMember(pod) is { Status: ConsulMemberStatus.Alive } member
            && !view.Consul!.HasExpectedRole(member.NodeId)
            && view.Set.ObservedAt - pod.Created < JoinTimeout;
        return isJoining && !view.Operation.Waivers.Limits
            ? new PlanRefusal(
                ErrorId.PetIsJoining,
                $"'{server}' has just started and is not a voter yet.",
                Advice.Run(
                    "Use -Force to restart it anyway. To wait until it is a voter",
                    new Suggestion.Wait(WaitCondition.Stable).ToCommand(view.Workload.Name)
                )
            )
            : null;
    }

    // Kubernetes keeps the volume until its Pod is deleted.
    private static OperationDecision? DeleteClaim(OperationView view, ObservedPod pod) =>
        view.FindClaimToReplace(pod) is { } claim
            ? OperationDecision.Execute(
                new OperationStep(OperationStepKind.DeleteClaim, claim.Name, "delete the data volume")
                {
                    Uid = claim.Uid,
                    IgnoresDisruptionBudget = view.Operation.Waivers.Limits,
                    Reason = $"{pod.Name} gets the data from the other servers",
                }
            )
            : null;

    // A server that cannot start and does not vote can restart without asking Raft. A Pod that has just stopped can
    // still be a healthy voter to Raft. Without a leader, the volume of a server can contain the only data that is
    // left.
    private static bool NeedsQuorumCheck(OperationView view, ObservedPod pod)
    {
        if (view.Operation.Kind == OperationKind.Reset)
        {
            return true;
        }

        bool isRunning = pod.Running && !StoppedVolumes.IsRefusingOldData(pod);
        return !view.IsOnlyServer && !view.AwaitsFirstLeader && (isRunning || view.IsHealthyVoter(pod));
    }

    private static ServerChange ClassifyRestart(OperationView view, ObservedPod pod) =>
        NeedsQuorumCheck(view, pod) ? ServerChange.RestartNamed : ClassifyWithoutQuorum(view, pod);

    private static ServerChange ClassifyWithoutQuorum(OperationView view, ObservedPod pod) =>
        pod.Running && view.AwaitsFirstLeader && !view.IsOnlyServer
            ? ServerChange.ReplaceEmpty
            : ServerChange.RestartNamedStuck;

    private static bool HasNotJoined(OperationView view, ObservedPod pod) =>
        view.Operation.Kind == OperationKind.Reset
        && GossipRejoin.FindIsolatedServers(view.Set).Any(server => server.Pod == pod.Name && !server.HasData);

    private static bool IsHealthy(OperationView view, ObservedPod pod) =>
        view.FindNodeId(pod) is { } id && view.Consul is { } consul && consul.IsHealthy(id);

    private static int GetRank(OperationView view, ObservedPod pod)
    {
        if (view.IsLeader(pod))
        {
            return 2;
        }

        return view.IsHealthyVoter(pod) ? 1 : 0;
    }

    private static ObservedPod[] FindPods(OperationView view, IReadOnlyList<string> servers) =>
        [.. view.Set.Pods.Where(pod => servers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase))];

    private static string DescribeResult(OperationView view, IReadOnlyList<string> servers)
    {
        string status = view.Operation.NoWait ? "restarting" : "restarted and healthy";
        return $"{string.Join(", ", servers)}: {status}.";
    }

    private static string Describe(OperationKind kind) => kind.ToString().ToLowerInvariant();
}
