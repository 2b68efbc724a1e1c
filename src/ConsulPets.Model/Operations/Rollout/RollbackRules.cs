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
    public static bool MustCheckRecords(VersionChange change, string? leader)
    {
        if (change.To is not { } target)
        {
            return false;
        }

        bool isDowngrade = change.Servers.Any(server => server.Build.Series > target.Series);
        bool leavesEnterprise = !target.IsEnterprise && change.Servers.Any(static server => server.Build.IsEnterprise);
        bool leaderRunsTarget = change.Servers.Any(server => server.Pod.Name == leader && server.Build == target);
        return (isDowngrade || leavesEnterprise) && !leaderRunsTarget;
    }

    /// <summary>
    /// Returns the servers that can have a log store which the version ignores. A server without a volume loses it with
    /// its Pod.
    /// </summary>
    public static IEnumerable<ObservedPod> GetPodsForLogStoreCheck(VersionChange change, bool inPlace)
    {
        if (change.To is not { } target)
        {
            return [];
        }

        Version[] logStoreChanges = [ConsulVersions.Wal.Optional, ConsulVersions.Wal.Default];
        return from server in change.Servers
            where logStoreChanges.Any(series => target.Series < series && server.Build.Series >= series)
            where server.Pod.KeepsData || inPlace
            select server.Pod;
    }

    /// <param name="force">Whether to accept data that could not be read.</param>
    public static PlanRefusal? Check(VersionChange change, StoredData data, bool force)
    {
        string setName = change.Workload.Name;
        string snapshotHint = DescribeUsableSnapshot(change);
        string advice =
            $"Keep the newer version, or start {change.To} with empty volumes and restore a snapshot from "
            + $"before the upgrade. The restore deletes all changes since that snapshot.{snapshotHint} The "
            + $"steps are in {Runbook}.";
        if (data.Content?.GetUnreadableTypes(GetEffectiveBuild(change.To!, data)) is [_, ..] records)
        {
            return new PlanRefusal(
                ErrorId.DataNotReadable,
                $"Consul {change.To} would crash on these records of '{setName}': {string.Join(", ", records)}. "
                    + "No server was stopped.",
                advice
            );
        }

        if (data.IgnoredLogs.Count > 0)
        {
            string servers = Phrases.List([.. data.IgnoredLogs.Select(static pod => pod.Name)]);
            return new PlanRefusal(
                ErrorId.DataNotReadable,
                $"Consul {change.To} would ignore the Raft log of {servers}, "
                    + "which is in the log store 'wal'. That can lose data. No server was stopped.",
                data.IgnoredLogs.Any(static pod => pod.KeepsData)
                    ? $"Move these servers to the log store 'boltdb' first. The steps are in {Runbook}."
                    : "Use -ReplacePods, so that each server gets the data from the others."
            );
        }

        if (data.Problem is null || force)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.DataNotChecked,
            $"Cannot check whether Consul {change.To} can read the data of '{setName}'. "
                + $"{Phrases.EndWithPeriod(data.Problem)} No server was stopped.",
            $"Fix the reported problem, then retry. To continue without this check, use -Force. "
                + $"The risks are in {Runbook}."
        );
    }

    // A version that drops the records of Consul Enterprise does not crash on them.
    private static ConsulBuild GetEffectiveBuild(ConsulBuild target, StoredData data)
    {
        bool dropsEnterpriseRecords = data.DropsEnterpriseData && target.Series >= new Version(1, 18);
        return dropsEnterpriseRecords ? target with { IsEnterprise = true } : target;
    }

    private static string DescribeUsableSnapshot(VersionChange change)
    {
        if (change.Workload.UpgradeSnapshot is not { } snapshot)
        {
            return string.Empty;
        }

        ConsulBuild? snapshotBuild = ConsulBuild.Parse(snapshot.Version);
        bool canBeTooNew = snapshotBuild is not null && (change.To is null || snapshotBuild.Series > change.To.Series);
        return canBeTooNew
            ? string.Empty
            : $" The snapshot of '{snapshot.Image}' is {snapshot.Path} on the computer {snapshot.Computer}.";
    }
}
