namespace ConsulPets.Snapshots;

/// <summary>Decides which results of a comparison a restore writes back, and describes the others.</summary>
internal static class ChangeSelection
{
    /// <summary>Returns why a result is skipped. Null if it is restored.</summary>
    public static string? FindSkipReason(ConsulSnapshotChange change, bool includesEntries) =>
        change switch
        {
            { Change: SnapshotChange.Added } => "Added after the snapshot, and never deleted",
            { Kind: SnapshotItem.Key } => null,
            { Kind: not (SnapshotItem.ConfigEntry or SnapshotItem.Intention) } =>
                "Restored only with the whole snapshot",
            { Kind: SnapshotItem.ConfigEntry }
                when change.Name.StartsWith("bound-api-gateway/", StringComparison.Ordinal) =>
                "Written by Consul itself",
            _ => includesEntries ? null : "Restored only with -IncludeConfigEntry",
        };

    public static string DescribeSkipped(IReadOnlyList<(string Reason, ConsulSnapshotChange Change)> skippedChanges)
    {
        string heading = $"Skipped {Phrases.Count(skippedChanges.Count, "item")}:";
        IEnumerable<string> lines = skippedChanges
            .GroupBy(static item => item.Reason, static item => FormatName(item.Change))
            .Select(static names => $"{names.Key}: {KeyTally.List([.. names])}");
        return string.Join("\n  ", lines.Prepend(heading));
    }

    public static string FormatName(ConsulSnapshotChange change) => $"{change.Kind} '{new KeyEntry(change.Name, [])}'";
}
