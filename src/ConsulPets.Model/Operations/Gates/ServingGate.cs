using System.Globalization;

namespace ConsulPets.Operations;

/// <summary>
/// Stops a rollout if a server has answered ordinary reads before its change, and afterward answers none or blocks one.
/// </summary>
internal static class ServingGate
{
    // A deliberate limit lets a request through within this time.
    private static readonly TimeSpan LongestThrottling = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns whether an operation changes servers that are meant to serve as before. Protect-ConsulPetSet changes who
    /// can read.
    /// </summary>
    public static bool IsNeeded(OperationRequest operation) =>
        operation
            is {
                Purpose: not RunPurpose.Protection,
                Kind: OperationKind.Restart or OperationKind.Reset or OperationKind.Update or OperationKind.Undo
            };

    /// <summary>
    /// Returns whether a change lowers a limit that only a new connection between two servers can prove.
    /// </summary>
    public static bool LimitsConnections(RolloutChange change) =>
        change.Differences.Any(static difference =>
            difference.Key is { Group: SetupKey.Configuration, Name: "limits.rpc_max_conns_per_client" }
            && Connections(difference.After) < Connections(difference.Before)
        );

    /// <summary>
    /// Returns whether a server has served before this operation or the one that it replaces, and refuses requests now.
    /// </summary>
    public static bool HasStoppedServing(OperationView view, ObservedPod pod) =>
        (ResultOf(view, pod) == ReadResult.Throttled && view.State.MustServe?.Contains(view.NameOf(pod)) == true)
        || WriteGate.HasStoppedWriting(view, pod);

    /// <summary>Holds or refuses while a server that has the change does not serve.</summary>
    public static Blocker? Check(OperationView view)
    {
        if (
            !view.Guards(OperationGate.Serving)
            || view.Operation.Waivers.Harm
            || view.Observation is not { Reads: not null, State.MustServe: { } expected }
        )
        {
            return null;
        }

        ObservedPod[] changed = [.. view.Pets.Where(pod => !pod.Deleting && view.TurnOf(pod).HasChange)];
        if (
            changed
                .Select(pod => BlockedEndpoints.Check(view, pod))
                .FirstOrDefault(static blocker => blocker is not null) is
            { } blocked
        )
        {
            return blocked;
        }

        return CheckReads(view, changed, expected) ?? WriteGate.Check(view, changed);
    }

    private static Blocker? CheckReads(OperationView view, ObservedPod[] changed, IReadOnlyList<string> expected)
    {
        // The other servers forward their reads to the leader, so they cannot serve before it has the change.
        ObservedPod? leader = view.Pets.FirstOrDefault(pod => view.IsLeader(pod) && view.IsPending(pod));
        if (leader is not null && ResultOf(view, leader) is ReadResult.Throttled or ReadResult.Failed)
        {
            return null;
        }

        // A harmed leader can also answer its own reads, and close the connections of the others.
        bool canBeLeader = leader is not null && view.Operation.Kind == OperationKind.Undo;
        return changed
            .Where(pod => ResultOf(view, pod) != ReadResult.Answered && expected.Contains(view.NameOf(pod)))
            .Where(pod => !canBeLeader || ResultOf(view, pod) == ReadResult.Throttled)
            .Select(pod => Judge(view, pod))
            .FirstOrDefault(static blocker => blocker is not null);
    }

    private static Blocker? Judge(OperationView view, ObservedPod pod)
    {
        // Other gates wait for a server that is down or starts.
        ObservedReads? reads = view.Observation.Reads!.GetValueOrDefault(pod.Uid);
        if (reads?.Result != ReadResult.Throttled && !pod.Ready && !view.Observation.Following.Contains(pod.Name))
        {
            return null;
        }

        if (
            reads is null or { Result: ReadResult.Silent }
            || reads.Lasting < (reads.Result == ReadResult.Throttled ? LongestThrottling : ServingFailure.LongestErrors)
        )
        {
            return HarmfulChange.Hold(
                view,
                OperationGate.Serving,
                pod,
                $"{pod.Name} does not "
                    + $"serve{(reads is null or { Result: ReadResult.Silent } ? " yet" : $" ({reads.Message})")}"
            );
        }

        return ServingFailure.Stop(view, pod, reads.Message);
    }

    // Consul's default is 100, and a value below 1 turns the limit off.
    private static int Connections(string? setting) =>
        !int.TryParse(setting, CultureInfo.InvariantCulture, out int limit) ? 100
        : limit < 1 ? int.MaxValue
        : limit;

    public static ReadResult ResultOf(OperationView view, ObservedPod pod) =>
        view.Observation.Reads?.GetValueOrDefault(pod.Uid)?.Result ?? ReadResult.Silent;
}
