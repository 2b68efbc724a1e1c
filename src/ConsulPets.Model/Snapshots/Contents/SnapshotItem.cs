namespace ConsulPets.Snapshots;

/// <summary>A record of a snapshot without its content.</summary>
/// <param name="Size">The bytes of the record.</param>
/// <param name="Fingerprint">Changes with the content.</param>
/// <param name="Scope">In Consul Enterprise, <c>partition/namespace</c>. Empty for the default ones.</param>
internal readonly record struct SnapshotItem(
    string Kind,
    string Name,
    long Size,
    ulong Fingerprint = 0,
    string Scope = "",
    string Description = ""
)
{
    public const string Key = nameof(Key);
    public const string ConfigEntry = nameof(ConfigEntry);
    public const string Intention = nameof(Intention);

    public KeyScope KeyScope =>
        Scope.Split('/', 2) is [var partition, var namespaceName] ? new(partition, namespaceName) : KeyScope.Default;

    public static int Compare(SnapshotItem item, SnapshotItem other) =>
        string.CompareOrdinal(item.Kind, other.Kind) is var kind and not 0 ? kind
        : string.CompareOrdinal(item.Name, other.Name) is var name and not 0 ? name
        : string.CompareOrdinal(item.Scope, other.Scope);

    /// <summary>Returns each name of two sorted lists once, with the sums of its records in both.</summary>
    public static IEnumerable<ItemPair> Pair(IEnumerable<SnapshotItem> older, IEnumerable<SnapshotItem> newer)
    {
        using IEnumerator<SnapshotItem> before = older.GetEnumerator();
        using IEnumerator<SnapshotItem> after = newer.GetEnumerator();
        (bool hasBefore, bool hasAfter) = (before.MoveNext(), after.MoveNext());
        while (hasBefore || hasAfter)
        {
            SnapshotItem item =
                hasAfter && (!hasBefore || Compare(after.Current, before.Current) <= 0)
                    ? after.Current
                    : before.Current;
            yield return new(item, Sum(before, ref hasBefore, item), Sum(after, ref hasAfter, item));
        }
    }

    private static ItemSum Sum(IEnumerator<SnapshotItem> items, ref bool hasMore, SnapshotItem item)
    {
        ItemSum sum = default;
        for (; hasMore && Compare(items.Current, item) == 0; hasMore = items.MoveNext())
        {
            sum += new ItemSum(1, items.Current.Size, items.Current.Fingerprint);
        }

        return sum;
    }
}

internal readonly record struct ItemSum(long Count, long Size, ulong Fingerprint = 0)
{
    public static ItemSum operator +(ItemSum sum, ItemSum other) =>
        new(sum.Count + other.Count, sum.Size + other.Size, sum.Fingerprint + other.Fingerprint);
}

/// <summary>The records with one name in an older and a newer snapshot.</summary>
internal readonly record struct ItemPair(SnapshotItem Item, ItemSum Older, ItemSum Newer)
{
    /// <summary>Null if nothing has changed.</summary>
    public string? Change =>
        this switch
        {
            { Older.Count: 0 } => SnapshotChange.Added,
            { Newer.Count: 0 } => SnapshotChange.Removed,
            _ => Older.Count == Newer.Count && Older.Fingerprint == Newer.Fingerprint ? null : SnapshotChange.Changed,
        };
}
