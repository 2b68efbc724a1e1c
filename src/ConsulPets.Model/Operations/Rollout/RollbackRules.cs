using ConsulPets.Snapshots;

namespace ConsulPets.Operations;

/// <summary>What the servers have stored, as far as it matters to an older version.</summary>
/// <param name="Content">Null if it was not read.</param>
/// <param name="IgnoredLogs">The servers whose Raft log is in a store that the older version ignores.</param>
/// <param name="Problem">Why something could not be read.</param>
internal sealed record StoredData(
    SnapshotContent? Content,
    IReadOnlyList<ObservedPod> IgnoredLogs,
    string? Problem = null
)
{
    /// <summary>Whether the older version is told to drop the records of Consul Enterprise.</summary>
    public bool DropsEnterpriseData { get; init; }
}

/// <summary>Decides whether an older version of Consul can start on the present data.</summary>
internal static class RollbackRules
{
    public const string Runbook = "docs/runbooks/upgrade.md in the module folder";

    /// <summary>
    /// Returns whether the data can contain records that the version does not know. A leader with this version proves
    /// that it does not.
    /// </summary>
    public static bool NeedsRecords(VersionChange change, string? leader) =>
        change.To is { } to
        && change.Servers.Any(server =>
            server.Build.Series > to.Series || (server.Build.IsEnterprise && !to.IsEnterprise)
        )
        && !change.Servers.Any(server => server.Pod.Name == leader && server.Build == to);

    /// <summary>
    /// Returns the servers that can have a log store which the version ignores. A server without a volume loses it with
    /// its Pod.
    /// </summary>
    public static IEnumerable<ObservedPod> NeedLogStore(VersionChange change, bool inPlace) =>
        from server in change.Servers
        where
            change.To is { } to
            && Array.Exists([ConsulVersions.Wal.Optional, ConsulVersions.Wal.Default], first =>
                to.Series < first && server.Build.Series >= first
            )
        where server.Pod.KeepsData || inPlace
        select server.Pod;

    /// <param name="force">Whether to accept data that could not be read.</param>
    public static PlanRefusal? Refusal(VersionChange change, StoredData data, bool force)
    {
        string set = change.Workload.Name;
        string place =
            change.Workload.UpgradeSnapshot is not { } saved
            || ConsulBuild.Parse(saved.Version)?.Series > change.To?.Series
                ? string.Empty
                : $" The snapshot of '{saved.Image}' is {saved.Path} on the computer {saved.Computer}.";
        string action =
            $"Keep the newer version, or start {change.To} with empty volumes and restore a snapshot from "
            + $"before the upgrade. The restore deletes all changes since that snapshot.{place} The "
            + $"steps are in {Runbook}.";
        if (
            data.Content?.UnreadableFor(
                data.DropsEnterpriseData && change.To!.Series >= new Version(1, 18)
                    ? change.To! with
                    {
                        IsEnterprise = true,
                    }
                    : change.To!
            )
            is [_, ..] records
        )
        {
            return new(
                ErrorId.DataNotReadable,
                $"Consul {change.To} would crash on these records of '{set}': {string.Join(", ", records)}. "
                    + "No server was stopped.",
                action
            );
        }

        if (data.IgnoredLogs.Count > 0)
        {
            return new(
                ErrorId.DataNotReadable,
                $"Consul {change.To} would ignore the Raft log of "
                    + $"{Phrases.List([.. data.IgnoredLogs.Select(static pod => pod.Name)])}, "
                    + "which is in the log store 'wal'. That can lose data. No server was stopped.",
                data.IgnoredLogs.Any(static pod => pod.KeepsData)
                    ? $"Move these servers to the log store 'boltdb' first. The steps are in {Runbook}."
                    : "Use -ReplacePods, so that each server gets the data from the others."
            );
        }

        return data.Problem is null || force
            ? null
            : new(
                ErrorId.DataNotChecked,
                $"Cannot check whether Consul {change.To} can read the data of '{set}'. "
                    + $"{Phrases.Sentence(data.Problem)} No server was stopped.",
                $"Fix the reported problem, then retry. To continue without this check, use -Force. "
                    + $"The risks are in {Runbook}."
            );
    }
}
