namespace ConsulPets.Observing;

/// <summary>An item that a server lacks, or has in another version than a second server.</summary>
/// <param name="Actual">Null if the server lacks the item.</param>
/// <remarks>
/// The newer write is right, because several servers can drop the same write. The majority decides only between equal
/// indexes.
/// </remarks>
internal sealed record DataGap(string Server, DataItem Item, DataVersion? Actual, DataVersion Expected)
{
    /// <summary>
    /// Returns the gaps in one reading of all servers. A write during that reading looks like a gap too.
    /// </summary>
    /// <param name="leader">The server that is taken to be right if neither the index nor a majority decides.</param>
    public static IReadOnlyList<DataGap> FindAll(IReadOnlyList<ServerData> copies, string? leader)
    {
        ServerData[] orderedCopies =
        [
            .. copies.Where(copy => copy.Server == leader),
            .. copies.Where(copy => copy.Server != leader),
        ];
        var gaps = new List<DataGap>();
        foreach (DataItem item in orderedCopies.SelectMany(static copy => copy.Items.Keys).Distinct())
        {
            DataVersion?[] versions =
            [
                .. orderedCopies.Select(copy =>
                    copy.Items.TryGetValue(item, out DataVersion version) ? version : (DataVersion?)null
                ),
            ];
            DataVersion[] existingVersions = [.. versions.OfType<DataVersion>()];
            DataVersion expectedVersion = existingVersions.MaxBy(version =>
                (version.Index, existingVersions.Count(version.IsSameAs))
            );
            for (int index = 0; index < orderedCopies.Length; index++)
            {
                if (versions[index] is not { } actualVersion || !actualVersion.IsSameAs(expectedVersion))
                {
                    gaps.Add(new DataGap(orderedCopies[index].Server, item, versions[index], expectedVersion));
                }
            }
        }

        return gaps;
    }

    /// <summary>
    /// Returns what a server has certainly lost since an earlier reading. Only the index of the config entries shows
    /// that no client deleted one.
    /// </summary>
    public static IReadOnlyList<DataGap> FindLostSince(ServerData earlier, ServerData later)
    {
        if (earlier.ConfigIndex is not { } earlierIndex || later.ConfigIndex is not { } laterIndex)
        {
            return [];
        }

        if (laterIndex > earlierIndex)
        {
            return [];
        }

        ServerData baseline = earlier with { Server = string.Empty };
        IReadOnlyList<DataGap> gaps = FindAll([baseline, later], leader: baseline.Server);
        return [.. gaps.Where(gap => gap.Server == later.Server && gap.Item.IsConfigEntry)];
    }

    /// <summary>
    /// Compares the gaps of two readings. Before the later one, each server has applied every write that the earlier
    /// one can have seen.
    /// </summary>
    /// <param name="earlier">Null for the first reading.</param>
    /// <returns>
    /// The gaps of items that have differed in each reading, and those among them that no write can explain.
    /// </returns>
    public static (IReadOnlyList<DataGap> Remaining, IReadOnlyList<DataGap> Certain) Confirm(
        IReadOnlyList<DataGap>? earlier,
        IReadOnlyList<DataGap> later
    )
    {
        HashSet<DataGap> earlierGaps = [.. earlier ?? []];
        HashSet<DataItem> suspectedItems = [.. (earlier ?? later).Select(static gap => gap.Item)];
        DataGap[] remainingGaps = [.. later.Where(gap => suspectedItems.Contains(gap.Item))];
        IReadOnlyList<DataGap> certainGaps =
        [
            .. remainingGaps.Where(gap => gap.Actual?.Index == gap.Expected.Index || earlierGaps.Contains(gap)),
        ];
        return (remainingGaps, certainGaps);
    }
}
