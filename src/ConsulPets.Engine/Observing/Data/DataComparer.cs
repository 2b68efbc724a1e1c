using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Compares what the healthy servers of a set hold themselves, also while clients write. It compares again only after a server has started.</summary>
internal sealed class DataComparer(ClusterConnection cluster)
{
    private const int MostReadings = 4;
    private static readonly TimeSpan FirstCatchUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestFailure = TimeSpan.FromSeconds(30);

    private HashSet<(string Uid, string Container)> covered = [];
    private DataComparison last = new();
    private long? failingSince;

    // What the only server of a set had before it restarted.
    private ServerData? alone;

    private TimeSpan Failing => failingSince is { } since ? cluster.Clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Returns what is known about the servers of an observation, without a request.</summary>
    public DataComparison For(PetSetObservation set)
    {
        string[] same = [.. set.Pods.Where(IsCovered).Select(static pod => pod.Name)];
        ObservedPod? unknown = Healthy(set).FirstOrDefault(pod => !IsCovered(pod));
        return last with
        {
            Compared = [.. last.Compared.Intersect(same)],
            Gaps = [.. last.Gaps.Where(gap => same.Contains(gap.Server))],
            Waiting = unknown is null ? null : last.Waiting ?? $"{unknown.Name} has just started",
        };
    }

    /// <summary>Compares the servers unless that is done.</summary>
    /// <returns>Whether it has sent requests, so that the observation is no longer fresh.</returns>
    public async Task<bool> CompareAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods = Healthy(set);
        if (pods.All(IsCovered))
        {
            failingSince = null;
            return false;
        }

        DataComparison result;
        try
        {
            result = await ReadAsync(set, pods, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            // A server that has just started can deny a token that it does not know yet.
            bool isDenied = exception.ErrorId is ErrorId.ConsulPermissionDenied or ErrorId.ConsulResultsFiltered && last.Compared.Count == 0;
            string problem = exception.Message.TrimEnd('.');
            result = isDenied ? new() { Obstacle = problem } : new() { Waiting = problem };
        }

        result = result.Waiting is not null && Failing >= LongestFailure ? new() { Obstacle = result.Waiting } : result;
        failingSince = result.Waiting is null ? null : failingSince ?? cluster.Clock.GetTimestamp();
        if (result.Waiting is null)
        {
            covered = [.. pods.Select(static pod => (pod.Uid, pod.ContainerId))];
            last = result;
        }
        else
        {
            last = last with { Waiting = result.Waiting };
        }

        return true;
    }

    private static ObservedPod[] Healthy(PetSetObservation set)
    {
        var matcher = new ServerMatcher(set);
        return set.Consul is { Leader: not null } consul
            ?
            [
                .. set.Pods.Where(pod =>
                    pod is { Running: true, Deleting: false } && matcher.IdOf(pod) is { } id && consul.HasItsRole(id) && consul.IsHealthy(id)
                ),
            ]
            : [];
    }

    private bool IsCovered(ObservedPod pod) => covered.Contains((pod.Uid, pod.ContainerId));

    private async Task<DataComparison> ReadAsync(PetSetObservation set, ObservedPod[] pods, CancellationToken cancellationToken)
    {
        ConsulClient[] agents = [.. pods.Select(pod => cluster.Agent(set.Workload, pod))];
        IReadOnlyList<ObservedMember> members = set.Consul!.Members;
        if (
            last.Compared.Count == 0
            && !await agents[0].ReportsHidingAsync(members, cancellationToken)
            && await agents[0].DeniesByDefaultAsync(cancellationToken)
        )
        {
            return new() { Obstacle = "ACLs can hide services from requests without a token" };
        }

        var matcher = new ServerMatcher(set);
        string? leader = pods.FirstOrDefault(pod => matcher.IdOf(pod) == set.Consul.Leader!.Id)?.Name;
        bool hasNamespaces = members.All(static member => !member.IsServer || member.IsEnterprise);
        IReadOnlyList<DataGap>? remaining = null;
        for (int reading = 1; ; reading++)
        {
            if (await CatchUpAsync(agents, cancellationToken) is { } lagging)
            {
                return new() { Waiting = lagging };
            }

            ServerData[] copies = await Task.WhenAll(agents.Select(agent => CopyAsync(agent, hasNamespaces, cancellationToken)));
            IReadOnlyList<DataGap> gaps = copies is [var only] && alone is not null ? DataGap.Since(alone, only) : DataGap.In(copies, leader);
            (remaining, IReadOnlyList<DataGap> certain) = DataGap.Confirm(remaining, gaps);

            // An item that is still undecided after the last reading is being rewritten all the time.
            if (certain.Count == remaining.Count || reading == MostReadings)
            {
                alone ??= set.Workload.Replicas == 1 ? copies[0] : null;
                return new()
                {
                    Compared = [.. pods.Select(static pod => pod.Name)],
                    Gaps = certain,
                    HasMeshData = copies.Any(static copy => copy.HasMeshData),
                };
            }
        }
    }

    // Waits until each server has applied all writes that any server has applied now. Returns null, or the reason why that takes longer.
    // Each attempt waits longer, because a server can be behind all the time.
    private async Task<string?> CatchUpAsync(ConsulClient[] agents, CancellationToken cancellationToken)
    {
        long? newest = null;
        var lagging = new List<ConsulClient>(agents);
        return await new ClusterWaiter(cluster.Clock, FirstCatchUp + Failing) { Pause = static () => TimeSpan.FromMilliseconds(100) }.TryWaitAsync(
            async () =>
            {
                (long Index, bool IsBusy)[] applied = await Task.WhenAll(lagging.Select(agent => agent.AppliedAsync(cancellationToken)));
                newest ??= applied.Max(static one => one.Index);
                lagging = [.. lagging.Where((_, place) => applied[place].Index < newest || applied[place].IsBusy)];
                return lagging is [var first, ..] ? $"{first.Name} has not applied all writes yet" : null;
            },
            cancellationToken
        );
    }

    private static async Task<ServerData> CopyAsync(ConsulClient agent, bool hasNamespaces, CancellationToken cancellationToken)
    {
        var lists = await Task.WhenAll(
            DataKinds.All.Select(async kind =>
            {
                (JsonElement list, long? index) = await agent.OwnListAsync(kind.Path, hasNamespaces, cancellationToken);
                return (kind.Path, Index: index, Items: kind.Items(list).ToArray());
            })
        );
        return new(agent.Name, lists.SelectMany(static list => list.Items).DistinctBy(static one => one.Item).ToDictionary())
        {
            ConfigIndex = lists.First(static list => list.Path == DataKinds.Intentions).Index,
        };
    }
}
