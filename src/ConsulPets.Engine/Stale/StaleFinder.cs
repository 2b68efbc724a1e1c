using System.Runtime.CompilerServices;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Stale;

/// <summary>Searches a pet set for the kinds of stale items that a user has selected.</summary>
/// <param name="kinds">Values of <see cref="StalePetKind"/> or <see cref="All"/>, in any letter case.</param>
/// <param name="isOnlyCluster">Whether the user says that no other Kubernetes cluster registers in this Consul.</param>
/// <param name="interval">The time between the two observations that must agree.</param>
internal sealed class StaleFinder(
    ClusterConnection cluster,
    IReadOnlyCollection<string> kinds,
    bool isOnlyCluster,
    TimeSpan interval
)
{
    public const string All = nameof(All);

    private readonly List<string> searchedKinds = [];
    private int foundCount;

    /// <summary>Yields the items of servers, and then those of other Pods, which need more permissions.</summary>
    /// <exception cref="ConsulPetsException">A kind cannot be searched. The items before that are complete.</exception>
    public async IAsyncEnumerable<IReadOnlyList<StalePet>> FindAsync(
        ObservedWorkload set,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        string[] serverKinds = [.. StalePetKind.OfServers.Where(IsSelected)];
        if (serverKinds.Length > 0)
        {
            cluster.OnWaiting?.Invoke(
                FormattableString.Invariant($"checking twice within {interval.TotalSeconds} seconds")
            );
            IEnumerable<StalePet> items = await new StaleRemover(cluster).FindAsync(set, interval, cancellationToken);
            yield return Record(serverKinds, [.. items.Where(item => IsSelected(item.Kind))]);
        }

        string[] leftoverKinds = [.. LeftoverRules.Kinds.Where(IsSelected)];
        if (leftoverKinds.Length > 0)
        {
            var finder = new LeftoverFinder(cluster, leftoverKinds, isOnlyCluster);
            yield return Record(leftoverKinds, await finder.FindAsync(set, interval, cancellationToken));
            if (finder.TokenFailure is { } failure)
            {
                searchedKinds.Remove(StalePetKind.Token);
                throw failure;
            }
        }
    }

    /// <summary>Returns what was searched and how much was found. Null if no kind could be searched.</summary>
    /// <param name="suggestsAll">Whether to mention the kinds that are not searched by default.</param>
    public string? DescribeResult(ObservedWorkload set, bool suggestsAll)
    {
        if (searchedKinds.Count == 0)
        {
            return null;
        }

        string result = foundCount == 0 ? "nothing stale" : Phrases.Count(foundCount, "stale item");
        string? hint = suggestsAll ? "\nTo also find what application Pods have left in Consul, add -Kind All." : null;
        return $"Searched {set.FullName} for {string.Join(", ", searchedKinds)}, and found {result}.{hint}";
    }

    private IReadOnlyList<StalePet> Record(string[] searched, IReadOnlyList<StalePet> items)
    {
        searchedKinds.AddRange(searched);
        foundCount += items.Count;
        return items;
    }

    private bool IsSelected(string kind) => kinds.Intersect([kind, All], StringComparer.OrdinalIgnoreCase).Any();
}
