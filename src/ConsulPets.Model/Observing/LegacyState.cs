using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>
/// Reads what earlier versions store into an <see cref="OperationState"/>. No other code knows their forms.
/// </summary>
internal static class LegacyState
{
    // These versions put the purpose of a run into its ID.
    private const string ProtectionPrefix = "protect-";
    private const string RollbackSuffix = "-back";

    private static readonly (string Earlier, string Now)[] NamesOfFirstVersion =
    [
        ("formerPods", "initialPods"),
        ("formerServers", "initialServers"),
        ("leavesGracefully", "leavesOnTerminate"),
    ];

    private static readonly (string Earlier, string Now)[] OriginalSettingNames =
    [
        ("restoreOnDelete", "onDelete"),
        ("restorePartition", "partition"),
        ("restoreCleanup", "cleanupDeadServers"),
        ("restoreMigration", "upgradeMigration"),
    ];

    /// <summary>The stored names of <see cref="UpdateMethod"/>.</summary>
    public static JsonNamingPolicy MethodNames { get; } = new StoredMethodNames();

    /// <summary>Gives a stored state the current form.</summary>
    public static void ConvertToCurrent(JsonObject state)
    {
        if (state["replaced"] is JsonObject replacedState)
        {
            ConvertToCurrent(replacedState);
        }

        foreach (
            (string legacyName, string currentName) in NamesOfFirstVersion.Where(name =>
                state.ContainsKey(name.Earlier)
            )
        )
        {
            state[currentName] ??= state[legacyName]?.DeepClone();
        }

        if (state["borrowed"] is null)
        {
            var originalSettings = new JsonObject();
            foreach (
                (string legacyName, string currentName) in OriginalSettingNames.Where(name =>
                    state.ContainsKey(name.Earlier)
                )
            )
            {
                originalSettings[currentName] = state[legacyName]?.DeepClone();
            }

            state["borrowed"] = originalSettings;
        }

        string runId = $"{state["run"]}";
        if (runId.StartsWith(ProtectionPrefix, StringComparison.Ordinal))
        {
            state["run"] = runId[ProtectionPrefix.Length..];
            state["purpose"] = nameof(RunPurpose.Protection);
        }
        else if (runId.EndsWith(RollbackSuffix, StringComparison.Ordinal))
        {
            state["purpose"] = nameof(RunPurpose.TakeBack);
        }
    }

    /// <summary>Returns a server's progress that an earlier version has recorded only in the Pod.</summary>
    public static ServerProgress? FindProgress(OperationState state, ObservedPod pod, string server)
    {
        if (pod.LastInPlaceChange is not { } change || change.Run != state.Run)
        {
            return null;
        }

        return new ServerProgress(server, pod.Uid, change.Method, ServerRolloutPhase.Applying)
        {
            PreviousRevision = change.PreviousRevision,
            WasHealthy = change.WasHealthy,
        };
    }

    /// <summary>
    /// Returns the recorded server rollouts. An earlier version does not record them, so only the Pod that is outside
    /// the Service shows which server's rollout is in progress.
    /// </summary>
    public static IEnumerable<ServerProgress> GetServerRollouts(OperationState state, IEnumerable<ObservedPod> pods) =>
        state.ServerRollouts.Count > 0
            ? state.ServerRollouts
            : pods.Where(static pod => pod.IsOutsideService)
                .Select(static pod => new ServerProgress(
                    pod.Name,
                    pod.Uid,
                    UpdateMethod.Restart,
                    ServerRolloutPhase.Leaving
                ));

    /// <summary>
    /// Returns whether a Pod shows what earlier versions do not record: it was healthy until a replaced operation gave
    /// it this template.
    /// </summary>
    public static bool IsHarmed(OperationState state, PetSetObservation set, ObservedPod pod)
    {
        if (pod.LastInPlaceChange is not { PreviousRevision: { } previousRevision } change || change.Run == state.Run)
        {
            return false;
        }

        string? revision = set.Workload.UpdateRevision;
        bool isPartlyRolledBack =
            !change.IsComplete
            && change.Run.EndsWith(RollbackSuffix, StringComparison.Ordinal)
            && previousRevision == revision;
        bool isNewForOthers =
            previousRevision != revision
            && set.Pods.Any(other =>
                other.CompleteRevision == previousRevision && other.LastInPlaceChange?.PreviousRevision != revision
            );
        return isPartlyRolledBack || (change.WasHealthy && pod.Revision == revision && isNewForOthers);
    }

    private sealed class StoredMethodNames : JsonNamingPolicy
    {
        public override string ConvertName(string name) => name == nameof(UpdateMethod.Resources) ? "Resize" : name;
    }
}
