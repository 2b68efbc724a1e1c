using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>
/// Translates between <see cref="OperationState"/> and what versions before 0.7 store. No other code knows their forms.
/// </summary>
internal static class EarlierState
{
    // These versions put the purpose of a run into its ID.
    private const string ProtectionPrefix = "protect-";
    private const string TakeBackSuffix = "-back";

    private static readonly (string Earlier, string Now)[] NamesOfFirstVersion =
    [
        ("formerPods", "initialPods"),
        ("formerServers", "initialServers"),
        ("leavesGracefully", "leavesOnTerminate"),
    ];

    private static readonly (string Earlier, string Now)[] BorrowedNames =
    [
        ("restoreOnDelete", "onDelete"),
        ("restorePartition", "partition"),
        ("restoreCleanup", "cleanupDeadServers"),
        ("restoreMigration", "upgradeMigration"),
    ];

    /// <summary>The stored names of <see cref="ChangeWay"/>.</summary>
    public static JsonNamingPolicy WayNames { get; } = new StoredWayNames();

    /// <summary>Gives a stored state the current form.</summary>
    public static void Read(JsonObject state)
    {
        if (state["replaced"] is JsonObject replaced)
        {
            Read(replaced);
        }

        foreach ((string earlier, string now) in NamesOfFirstVersion.Where(name => state.ContainsKey(name.Earlier)))
        {
            state[now] ??= state[earlier]?.DeepClone();
        }

        state["borrowed"] ??= new JsonObject(
            BorrowedNames
                .Where(name => state.ContainsKey(name.Earlier))
                .Select(name => KeyValuePair.Create(name.Now, state[name.Earlier]?.DeepClone()))
        );

        string run = $"{state["run"]}";
        if (run.StartsWith(ProtectionPrefix, StringComparison.Ordinal))
        {
            state["run"] = run[ProtectionPrefix.Length..];
            state["purpose"] = nameof(RunPurpose.Protection);
        }
        else if (run.EndsWith(TakeBackSuffix, StringComparison.Ordinal))
        {
            state["purpose"] = nameof(RunPurpose.TakeBack);
        }
    }

    /// <summary>Adds what an earlier version needs to complete the operation.</summary>
    public static void Write(JsonObject state)
    {
        if (state["replaced"] is JsonObject replaced)
        {
            Write(replaced);
        }

        foreach ((string earlier, string now) in BorrowedNames)
        {
            state[earlier] = state["borrowed"]![now]!.DeepClone();
        }

        if ($"{state["purpose"]}" == nameof(RunPurpose.Protection))
        {
            state["run"] = $"{ProtectionPrefix}{state["run"]}";
        }
    }

    /// <summary>Returns a turn that an earlier version has recorded only in the Pod.</summary>
    public static ServerTurn? Turn(OperationState state, ObservedPod pod, string server) =>
        pod.Changed is { } change && change.Run == state.Run
            ? new(server, pod.Uid, change.Way, TurnPhase.Applying)
            {
                From = change.From,
                WasHealthy = change.WasHealthy,
            }
            : null;

    /// <summary>
    /// Returns the recorded turns. An earlier version shows the current turn only by the Pod that is outside the
    /// Service.
    /// </summary>
    public static IEnumerable<ServerTurn> Turns(OperationState state, IEnumerable<ObservedPod> pods) =>
        state.Turns.Count > 0
            ? state.Turns
            : pods.Where(static pod => pod.IsOutsideService)
                .Select(static pod => new ServerTurn(pod.Name, pod.Uid, ChangeWay.Restart, TurnPhase.Leaving));

    /// <summary>
    /// Returns whether a Pod shows what earlier versions do not record: it was healthy until a replaced operation gave
    /// it this template.
    /// </summary>
    public static bool IsHarmed(OperationState state, PetSetObservation set, ObservedPod pod)
    {
        if (pod.Changed is not { From: { } from } change || change.Run == state.Run)
        {
            return false;
        }

        string? revision = set.Workload.UpdateRevision;
        bool isHalfTakenBack =
            !change.IsComplete && change.Run.EndsWith(TakeBackSuffix, StringComparison.Ordinal) && from == revision;
        bool isNewForOthers =
            from != revision
            && set.Pods.Any(other => other.CompleteRevision == from && other.Changed?.From != revision);
        return isHalfTakenBack || (change.WasHealthy && pod.Revision == revision && isNewForOthers);
    }

    private sealed class StoredWayNames : JsonNamingPolicy
    {
        public override string ConvertName(string name) => name == nameof(ChangeWay.Resources) ? "Resize" : name;
    }
}
