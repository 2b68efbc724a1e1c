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

    public static int Compare(SnapshotItem left, SnapshotItem right)
    {
        int kindOrder = string.CompareOrdinal(left.Kind, right.Kind);
        if (kindOrder != 0)
        {
            return kindOrder;
        }

        int nameOrder = string.CompareOrdinal(left.Name, right.Name);
        return nameOrder != 0 ? nameOrder : string.CompareOrdinal(left.Scope, right.Scope);
    }

    /// <summary>Returns each name of two sorted lists once, with the sums of its records in both.</summary>
    public static IEnumerable<ItemPair> Pair(IEnumerable<SnapshotItem> olderItems, IEnumerable<SnapshotItem> newerItems)
    {
        using IEnumerator<SnapshotItem> olderCursor = olderItems.GetEnumerator();
        using IEnumerator<SnapshotItem> newerCursor = newerItems.GetEnumerator();
        bool hasOlder = olderCursor.MoveNext();
        bool hasNewer = newerCursor.MoveNext();
        while (hasOlder || hasNewer)
        {
            bool isNewerNext = hasNewer && (!hasOlder || Compare(newerCursor.Current, olderCursor.Current) <= 0);
            SnapshotItem item = isNewerNext ? newerCursor.Current : olderCursor.Current;
            ItemSum olderSum = ConsumeMatching(olderCursor, ref hasOlder, item);
            ItemSum newerSum = ConsumeMatching(newerCursor, ref hasNewer, item);
            yield return new ItemPair(item, olderSum, newerSum);
        }
    }

    private static ItemSum ConsumeMatching(IEnumerator<SnapshotItem> items, ref bool hasMore, SnapshotItem item)
    {
        ItemSum sum = default;
        while (hasMore && Compare(items.Current, item) == 0)
        {
            sum += new ItemSum(1, items.Current.Size, items.Current.Fingerprint);
            hasMore = items.MoveNext();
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
