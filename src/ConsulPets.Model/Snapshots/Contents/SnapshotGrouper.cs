namespace ConsulPets.Snapshots;

/// <summary>
/// Groups sorted records by their names, and keys by their prefixes. A prefix is split while one of its children holds
/// most of it. Only the prefixes of the present key are open, and each keeps only its largest groups, so the memory
/// does not grow with the data.
/// </summary>
/// <param name="byGrowth">Whether the growth since an older snapshot decides, and not the size.</param>
internal sealed class SnapshotGrouper(bool byGrowth)
{
    /// <summary>Ends the name of the group with everything in a prefix that has no group of its own.</summary>
    public const string Rest = "(other)";

    private const int GroupsOfKind = 50;
    private const int GroupsOfPrefix = 10;
    private const int DeepestPrefix = 32;

    private readonly List<Group> finished = [];
    private readonly Stack<Prefix> open = new();
    private string kind = string.Empty;

    /// <summary>
    /// Returns the groups, with the largest or the fastest growing first. Each record is in exactly one.
    /// </summary>
    public static IReadOnlyList<ConsulSnapshotGroup> Of(IEnumerable<ItemPair> items, bool byGrowth)
    {
        var grouper = new SnapshotGrouper(byGrowth);
        foreach (ItemPair item in items)
        {
            grouper.Add(item);
        }

        grouper.CloseAll();
        double total = Math.Max(1, grouper.finished.Sum(static group => group.Newer.Size));
        return
        [
            .. from one in grouper.finished
            orderby (byGrowth ? one.Growth : 0) descending, one.Newer.Size descending
            select new ConsulSnapshotGroup
            {
                Kind = one.Kind,
                Name = one.Name,
                Count = one.Newer.Count,
                Size = one.Newer.Size,
                Share = one.Newer.Size / total,
                Growth = byGrowth ? one.Growth : null,
                CountGrowth = byGrowth ? one.Newer.Count - one.Older.Count : null,
            },
        ];
    }

    private void Add(ItemPair pair)
    {
        string name = pair.Item.Name;
        if (pair.Item.Kind != kind)
        {
            CloseAll();
            kind = pair.Item.Kind;
            open.Push(new Prefix(string.Empty));
        }

        while (!name.StartsWith(open.Peek().Name, StringComparison.Ordinal))
        {
            Close();
        }

        while (
            kind == SnapshotItem.Key
            && open.Count < DeepestPrefix
            && name.IndexOf('/', open.Peek().Name.Length) is >= 0 and var slash
        )
        {
            open.Push(new Prefix(name[..(slash + 1)]));
        }

        var record = new Group(kind, name, pair.Older, pair.Newer);
        open.Peek().Add(record, [record], WeightOf(record), LimitOfOpen);
    }

    private int LimitOfOpen => open.Count == 1 ? GroupsOfKind : GroupsOfPrefix;

    private (long Growth, long Size) WeightOf(Group group) => (byGrowth ? Math.Abs(group.Growth) : 0, group.Newer.Size);

    private void CloseAll()
    {
        while (open.Count > 0)
        {
            Close();
        }
    }

    private void Close()
    {
        Prefix prefix = open.Pop();
        var whole = new Group(kind, prefix.Name, prefix.Older, prefix.Newer);
        if (open.Count == 0)
        {
            finished.AddRange(prefix.Parts(whole, GroupsOfKind));
            return;
        }

        open.Peek()
            .Add(
                whole,
                prefix.HasMainChild ? prefix.Parts(whole, GroupsOfPrefix) : [whole],
                WeightOf(whole),
                LimitOfOpen
            );
    }

    private sealed record Group(string Kind, string Name, ItemSum Older, ItemSum Newer)
    {
        public long Growth => Newer.Size - Older.Size;
    }

    private sealed class Prefix(string name)
    {
        private readonly PriorityQueue<IReadOnlyList<Group>, (long Growth, long Size)> children = new();
        private (long Growth, long Size) largest;
        private long allGrowth;

        public string Name => name;

        public ItemSum Older { get; private set; }

        public ItemSum Newer { get; private set; }

        public bool HasMainChild => allGrowth > 0 ? 2 * largest.Growth > allGrowth : 2 * largest.Size > Newer.Size;

        /// <param name="parts">The groups of the child.</param>
        public void Add(Group child, IReadOnlyList<Group> parts, (long Growth, long Size) weight, int limit)
        {
            (Older, Newer, allGrowth) = (Older + child.Older, Newer + child.Newer, allGrowth + weight.Growth);
            largest = weight.CompareTo(largest) > 0 ? weight : largest;
            children.Enqueue(parts, weight);
            if (children.Count > limit)
            {
                children.Dequeue();
            }
        }

        /// <summary>Returns the largest groups of the children, and one for the rest.</summary>
        public IReadOnlyList<Group> Parts(Group whole, int limit)
        {
            if (children.Count == 1)
            {
                return children.Peek();
            }

            List<Group> parts =
            [
                .. children
                    .UnorderedItems.SelectMany(static child => child.Element)
                    .OrderByDescending(group => (allGrowth > 0 ? Math.Abs(group.Growth) : 0, group.Newer.Size))
                    .Take(limit),
            ];
            var older = new ItemSum(
                Older.Count - parts.Sum(static group => group.Older.Count),
                Older.Size - parts.Sum(static group => group.Older.Size)
            );
            var newer = new ItemSum(
                Newer.Count - parts.Sum(static group => group.Newer.Count),
                Newer.Size - parts.Sum(static group => group.Newer.Size)
            );
            return older.Count + newer.Count == 0 ? parts : [.. parts, new(whole.Kind, $"{name}{Rest}", older, newer)];
        }
    }
}
