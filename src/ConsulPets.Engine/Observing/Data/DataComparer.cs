namespace ConsulPets.Engine.Observing;

/// <summary>Compares what the healthy servers of a set hold themselves, also while clients write. It compares again only after a server has started.</summary>
internal sealed partial class DataComparer(ClusterConnection cluster)
{
    private const string Unverifiable = "Consul does not report whether ACLs hide data from this token";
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

    /// <summary>Compares what Consul can drop at its start, unless that is done.</summary>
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
        // Each attempt waits longer, because a server can be behind all the time.
        var reading = new DataReading(cluster, set, pods) { LongestCatchUp = FirstCatchUp + Failing, Earlier = alone };
        if (last.Compared.Count == 0 && await reading.CanBeFilteredAsync(cancellationToken))
        {
            return new() { Obstacle = Unverifiable };
        }

        await reading.CatchUpAsync(cancellationToken);
        (IReadOnlyList<DataGap> gaps, ServerData[] copies) = await reading.CompareAsync(DataKinds.Droppable, cancellationToken);
        alone ??= set.Workload.Replicas == 1 ? copies[0] : null;
        return new()
        {
            Compared = [.. pods.Select(static pod => pod.Name)],
            Gaps = gaps,
            HasMeshData = copies.Any(static copy => copy.HasMeshData),
        };
    }
}
