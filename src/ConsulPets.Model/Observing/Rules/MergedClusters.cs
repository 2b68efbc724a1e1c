namespace ConsulPets.Observing;

/// <summary>The entry of a server in the catalog, with the Raft index that created it.</summary>
internal sealed record Registration(string Node, long Index);

/// <summary>The servers in one server's own copy of the catalog.</summary>
/// <param name="Set">The set of this server, with its namespace. Null for a leader outside the known sets.</param>
internal sealed record CatalogCopy(string? Set, IReadOnlyList<Registration> Servers);

/// <summary>
/// Two clusters with the same datacenter name and gossip key become one as soon as a member reaches the other pool.
/// Raft then has one leader and reports healthy voters, but each side keeps its own data (hashicorp/consul#4074).
/// </summary>
internal static class MergedClusters
{
    /// <summary>
    /// Returns whether servers are alive that are not Pods of the set. If not, no catalogs are compared.
    /// </summary>
    public static bool HasExternalServers(IReadOnlyList<ObservedPod> pods, IReadOnlyList<ObservedMember> members) =>
        members.Any(member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            && !pods.Any(pod => pod.Name == member.Name || ServerMatcher.MatchMember(pod, members) == member)
        );

    /// <param name="copies">The catalogs of healthy servers. One that is far behind differs too.</param>
    public static Cause? FindCause(ObservedWorkload workload, IReadOnlyList<CatalogCopy> copies)
    {
        CatalogCopy[] copiesOfSet = [.. copies.Where(copy => copy.Set == workload.FullName)];
        CatalogCopy[] differingCopies =
        [
            .. copies.Where(other => copiesOfSet.Any(copy => HaveDifferentHistories(copy, other))),
        ];
        if (differingCopies.Length == 0)
        {
            return null;
        }

        string[] otherSets =
        [
            .. differingCopies
                .Select(static copy => copy.Set)
                .OfType<string>()
                .Where(set => set != workload.FullName)
                .Distinct()
                .Select(static set => $"'{set}'"),
        ];
        string otherCluster =
            otherSets.Length > 0
                ? Phrases.List(otherSets)
                : $"the cluster of {differingCopies[^1].Servers.MinBy(static server => server.Index)!.Node}";
        return new Cause(
            CauseKind.MergedClusters,
            "Members",
            $"Two clusters with different data have merged: '{workload.FullName}' and {otherCluster}. "
                + "Requests get the data of the side that has the leader.",
            []
        )
        {
            Remedy =
                "Do not restart a server. Save a snapshot of each side with Save-ConsulSnapshot -Stale. "
                + "Then follow 'Two clusters have merged' in docs/runbooks/no-leader.md in the module folder.",
            Fix = new Suggestion.Configure($"Save-ConsulSnapshot {workload.Name} -Stale"),
        };
    }

    // With one history, a server that is a little behind still has the oldest entry of the other one.
    private static bool HaveDifferentHistories(CatalogCopy copy, CatalogCopy other) =>
        LacksOldestEntry(copy, other) && LacksOldestEntry(other, copy);

    private static bool LacksOldestEntry(CatalogCopy copy, CatalogCopy other) =>
        other.Servers.MinBy(static server => server.Index) is { } oldest && !copy.Servers.Contains(oldest);
}
