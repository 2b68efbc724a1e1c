namespace ConsulPets.Operations;

/// <summary>
/// Restarts servers that the user named. This is how a user repairs an unhealthy server, so the others need not be
/// healthy, but they must have quorum. Only one server stops at a time.
/// </summary>
internal static class ServerRestart
{
    public const string OfUnhealthyServer = "restart the unhealthy server";

    // A returning server becomes a voter after Autopilot's ServerStabilizationTime, 10 s by default.
    private static readonly TimeSpan LongestJoin = TimeSpan.FromMinutes(1);

    // A new Pod waits for its volume, for example.
    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(30);

    public static OperationDecision Start(OperationView view, IReadOnlyList<string> servers)
    {
        if (
            servers.Select(server => Refusal(view, server)).FirstOrDefault(static refusal => refusal is not null) is
            { } refusal
        )
        {
            return OperationDecision.Refuse(refusal);
        }

        ObservedPod[] named = Named(view, servers);
        if (
            view.Operation.ConfirmedPods is { } confirmed
            && named.FirstOrDefault(pod => !confirmed.Contains(pod.Uid)) is { } replaced
        )
        {
            return OperationDecision.Refuse(
                ErrorId.PetWasReplaced,
                $"The Pod of '{replaced.Name}' was replaced while the command ran.",
                Advice.Run(
                    "If it still needs a restart, run the command again. To check its status",
                    $"Get-ConsulPet {replaced.Name}"
                )
            );
        }

        OperationState? current = view.Observation.State;
        OperationState state = InitialState.Create(view, view.Observation.Shape) with
        {
            Pets = servers,
            InitialServers = [],
            Replaced =
                OperationContinuation.Continues(view.Operation, view.Observation) ? current!.Replaced
                : current?.Pets?.All(servers.Contains) == true ? null
                : current,
        };
        return Record(view, state, named);
    }

    /// <summary>
    /// Restarts an unhealthy server during another operation, which can be waiting for it. Returns null if that is not
    /// a repair: a healthy server must wait for the other operation, and a DaemonSet's server would return as another
    /// one that somebody must clean up. The other operation's annotation stays, so its command can continue. The caller
    /// remembers the Pods in <see cref="OperationRequest.ConfirmedPods"/>, and the set's Lease separates the two.
    /// </summary>
    public static OperationDecision? Repair(OperationView view)
    {
        if (!view.IsStatefulSet || view.Operation is not { Kind: OperationKind.Restart, Pets: { Count: > 0 } servers })
        {
            return null;
        }

        ObservedPod[] named = Named(view, servers);
        ObservedPod[] initial = [.. named.Where(pod => view.Operation.ConfirmedPods?.Contains(pod.Uid) != false)];
        ObservedPod[] left = [.. initial.Where(static pod => !pod.Deleting)];
        if (left.Any(pod => IsHealthy(view, pod)) || (named.Length == 0 && view.Operation.ConfirmedPods is null))
        {
            return null;
        }

        if (left is [var next, ..])
        {
            return Refusal(view, next.Name) is { } refusal
                ? OperationDecision.Refuse(refusal)
                : PodReplacement.Withdraw(view, next.Name)
                    ?? OperationGates.Check(view, ServerChange.RestartNamedStuck, next)?.ToDecision(view)
                    ?? view.Delete(next, OfUnhealthyServer);
        }

        return (view.Operation.NoWait ? null : HealthGates.ServersAreBack(view, servers, initial)?.ToDecision(view))
            ?? OperationDecision.Done(Result(view, servers));
    }

    /// <summary>Returns a warning if a restart or a reset includes a server that it cannot bring back.</summary>
    public static string? Warning(OperationRequest operation, ObservedWorkload workload, Cause? cause) =>
        cause is not null
        && cause.Servers.Any(server => operation.Pets?.Contains(server, StringComparer.OrdinalIgnoreCase) != false)
        && (
            cause.Kind == CauseKind.NodeNotReady
            || (operation.Kind == OperationKind.Restart && cause.Fix is Suggestion.Reset or Suggestion.Change)
        )
            ? $"A {operation.Kind.ToString().ToLowerInvariant()} does not fix this: "
                + $"{cause.Detail} {cause.AdviceFor(workload)}"
            : null;

    /// <summary>Returns whether a reset repairs servers that another operation can be waiting for.</summary>
    public static bool IsRepair(OperationView view) =>
        Named(view, view.Operation.Pets ?? []) is { Length: > 0 } named
        && named.All(pod => !IsHealthy(view, pod) || view.Observation.Data?.Differs(pod.Name) == true);

    public static OperationDecision Decide(OperationView view, IReadOnlyList<string> servers)
    {
        // A server that did not start after an earlier run restarts first. After a reset, one that did not join gets
        // another empty volume, because the first one can contain a wrong gossip key.
        ObservedPod[] outdated = [.. view.Set.Pods.Where(view.IsPending)];
        ObservedPod[] stuck =
        [
            .. Named(view, servers)
                .Where(pod =>
                    (OperationView.IsStuck(pod) || HasNotJoined(view, pod))
                    && view.Set.Taken - pod.Created >= LongestStart
                ),
        ];
        if (view.State.Run != view.Operation.Run && stuck.Except(outdated).Any())
        {
            return Record(view, view.State with { Run = view.Operation.Run }, [.. outdated.Union(stuck)]);
        }

        ObservedPod[] left = [.. outdated.Where(static pod => !pod.Deleting)];
        if (left.Length > 0)
        {
            ObservedPod next = left.OrderBy(pod => Priority(view, pod))
                .ThenBy(pod => servers.ToList().IndexOf(pod.Name))
                .First();
            ServerChange change = NeedsRaft(view, next) ? ServerChange.RestartNamed : ServerChange.RestartNamedStuck;
            return OperationGates.Check(view, change, next)?.ToDecision(view)
                ?? DeleteClaim(view, next)
                ?? view.Delete(next, "restart");
        }

        Blocker? blocker = view.Operation.NoWait ? null : VerifyServers(view, servers, outdated);
        return blocker?.ToDecision(view) ?? view.Release(Result(view, servers));
    }

    /// <summary>
    /// Returns the end of a restart that has not stopped any server, so that nothing has to be completed later.
    /// </summary>
    public static OperationStep? Cancellation(OperationView view) =>
        view.State.Pets is { } servers
        && view.State.InitialPods.All(uid => view.Set.Pods.Any(pod => pod.Uid == uid && !pod.Deleting))
        && view.State.InitialClaims.All(uid => view.Set.Claims.Any(claim => claim.Uid == uid && !claim.Deleting))
            ? view.Release(
                $"The {view.State.Kind.ToString().ToLowerInvariant()} of {string.Join(", ", servers)} is canceled."
            ).Step
            : null;

    private static Blocker? VerifyServers(OperationView view, IReadOnlyList<string> servers, ObservedPod[] previousPods)
    {
        if (view.ReplacesServers && DeadServerGate.Check(view) is { } deadServer)
        {
            return deadServer;
        }

        return EmptyReturn.Check(view)
            ?? HealthGates.ServersAreBack(view, servers, previousPods)
            ?? ServingGate.Check(view)
            ?? SameData.Check(view, ServerChange.Continue);
    }

    private static OperationDecision Record(OperationView view, OperationState state, ObservedPod[] pods) =>
        HealthGates.ControllerIsCurrent(view)?.ToDecision(view)
        ?? view.Write(
            OperationStepKind.AnnotateOperation,
            $"record the {view.Operation.Kind.ToString().ToLowerInvariant()} in",
            state with
            {
                InitialPods = [.. pods.Select(static pod => pod.Uid)],

                // A claim that an earlier run recorded can be without a Pod at the moment.
                InitialClaims =
                [
                    .. from claim in view.Set.Claims
                    where
                        view.Operation.Kind == OperationKind.Reset
                        && (state.InitialClaims.Contains(claim.Uid) || pods.Select(view.DataClaim).Contains(claim))
                    select claim.Uid,
                ],
                InitialServers = [.. state.InitialServers.Union(pods.Select(view.IdOf).OfType<string>())],
            }
        );

    private static PlanRefusal? Refusal(OperationView view, string server)
    {
        if (Named(view, [server]) is not [var pod, ..])
        {
            return ConsulPreconditions.PetNotFound(server, view.Set);
        }

        if (view.Operation.Kind == OperationKind.Reset && view.DataClaim(pod) is null)
        {
            return view.Set.ClaimsRefusal is { } unreadable
                ? new PlanRefusal(
                    unreadable.ErrorId,
                    $"Cannot read the volumes of '{server}'. {unreadable.Message}",
                    unreadable.Advice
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

        if ((AdmissionGates.FindPodRejection(view) ?? AdmissionGates.EmptyServerRefusal(view, pod)) is { } noReturn)
        {
            return noReturn;
        }

        // Neither a restart nor an empty volume connects it. With -Force, the user knows that its data is damaged.
        if (
            !view.Operation.Waivers.Limits
            && GossipRejoin
                .Alone(view.Set)
                .Any(other => other.Pod == pod.Name && (other.HasData || view.Operation.Kind == OperationKind.Restart))
        )
        {
            return PlanRefusal.Suggest(
                view.Workload,
                ErrorId.ServersNotConnected,
                $"'{pod.Name}' runs, but is not connected to the other servers. "
                    + $"A {view.Operation.Kind.ToString().ToLowerInvariant()} does not change that.",
                ("connect it", new Suggestion.Repair())
            );
        }

        if (!NeedsRaft(view, pod))
        {
            return null;
        }

        PlanRefusal? unknown = view.Guards(OperationGate.KnownState) ? ConsulPreconditions.Refusal(view.Set) : null;
        if ((unknown ?? QuorumGates.QuorumRefusal(view, pod)) is { } refusal)
        {
            return refusal;
        }

        bool isJoining =
            view.Matcher.Member(pod) is { Status: ConsulMemberStatus.Alive } member
            && !view.Consul!.HasItsRole(member.NodeId)
            && view.Set.Taken - pod.Created < LongestJoin;
        return isJoining && !view.Operation.Waivers.Limits
            ? new PlanRefusal(
                ErrorId.PetIsJoining,
                $"'{server}' has just started and is not a voter yet.",
                Advice.Run(
                    "Use -Force to restart it anyway. To wait until it is a voter",
                    new Suggestion.Wait(WaitCondition.Stable).For(view.Workload.Name)
                )
            )
            : null;
    }

    // Kubernetes keeps the volume until its Pod is deleted.
    private static OperationDecision? DeleteClaim(OperationView view, ObservedPod pod) =>
        view.ClaimToReplace(pod) is { } claim
            ? OperationDecision.Do(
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
    private static bool NeedsRaft(OperationView view, ObservedPod pod) =>
        view.Operation.Kind == OperationKind.Reset
        || (!view.IsOnlyServer && ((pod.Running && !StoppedVolumes.AreRefused(pod)) || view.IsHealthyVoter(pod)));

    private static bool HasNotJoined(OperationView view, ObservedPod pod) =>
        view.Operation.Kind == OperationKind.Reset
        && GossipRejoin.Alone(view.Set).Any(server => server.Pod == pod.Name && !server.HasData);

    private static bool IsHealthy(OperationView view, ObservedPod pod) =>
        view.IdOf(pod) is { } id && view.Consul is { } consul && consul.IsHealthy(id);

    private static int Priority(OperationView view, ObservedPod pod)
    {
        if (view.IsLeader(pod))
        {
            return 2;
        }

        return view.IsHealthyVoter(pod) ? 1 : 0;
    }

    private static ObservedPod[] Named(OperationView view, IReadOnlyList<string> servers) =>
        [.. view.Set.Pods.Where(pod => servers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase))];

    private static string Result(OperationView view, IReadOnlyList<string> servers) =>
        $"{string.Join(", ", servers)}: {(view.Operation.NoWait ? "restarting" : "restarted and healthy")}.";
}
