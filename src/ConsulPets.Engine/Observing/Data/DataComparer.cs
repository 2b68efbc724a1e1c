namespace ConsulPets.Engine.Observing;

/// <summary>Compares what the healthy servers of a set hold themselves, also while clients write. It compares again only after a server has started.</summary>
internal sealed class DataComparer(ClusterConnection cluster)
{
    private static readonly TimeSpan FirstCatchUp = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestFailure = TimeSpan.FromSeconds(30);

    private HashSet<(string Uid, string Container)> covered = [];
    private DataComparison last = new();
    private long? failingSince;

    // Why a server had no room. A later attempt would only add garbage.
    private string? lackOfMemory;

    // The config entries that the only server of a set had before it restarted.
    private ServerData? alone;

    public bool LacksMemory => lackOfMemory is not null;

    private TimeSpan Failing => failingSince is { } since ? cluster.Clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Returns what is known about the servers of an observation, without a request.</summary>
    public DataComparison For(PetSetObservation set)
    {
        string[] same = [.. set.Pods.Where(IsCovered).Select(static pod => pod.Name)];
        ObservedPod? unknown = ReadOrder.Healthy(set).FirstOrDefault(pod => !IsCovered(pod));
        return last with
        {
            LacksMemory = LacksMemory,
            Compared = [.. last.Compared.Intersect(same)],
            Gaps = [.. last.Gaps.Where(gap => same.Contains(gap.Server))],
            Waiting = unknown is null ? null : last.Waiting ?? $"{unknown.Name} has just started",
        };
    }

    /// <summary>Compares what Consul can drop at its start, unless that is done.</summary>
    /// <returns>Whether it has sent requests, so that the observation is no longer fresh.</returns>
    public async Task<bool> CompareAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod[] pods = ReadOrder.Healthy(set);
        if (pods.All(IsCovered))
        {
            failingSince = null;
            return false;
        }

        DataComparison result;
        try
        {
            result = await ReadAsync(set, cancellationToken);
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
            // An obstacle does not undo what is known about the servers that have kept running.
            DataComparison known = For(set);
            last = result.Obstacle is null
                ? result
                : known with
                {
                    Obstacle = result.Obstacle,
                    Waiting = null,
                    Gaps = [.. result.Gaps.UnionBy(known.Gaps, static gap => (gap.Server, gap.Item))],
                };
            covered = [.. pods.Select(static pod => (pod.Uid, pod.ContainerId))];
        }
        else
        {
            last = last with { Waiting = result.Waiting };
        }

        return true;
    }

    private bool IsCovered(ObservedPod pod) => covered.Contains((pod.Uid, pod.ContainerId));

    private async Task<DataComparison> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        // Each attempt waits longer, because a server can be behind all the time.
        var reading = new DataReading(cluster, set, new(cluster, set)) { LongestCatchUp = FirstCatchUp + Failing, Earlier = alone };
        if (last.Compared.Count == 0 && await reading.CanBeFilteredAsync(cancellationToken))
        {
            return new() { Obstacle = DataReading.Unverifiable };
        }

        // This wait matters without a comparison too, because Consul hangs if it shuts down while it still applies its log.
        await reading.StartAsync(cancellationToken);
        if (lackOfMemory is not null)
        {
            return new() { Obstacle = lackOfMemory };
        }

        try
        {
            await reading.CompareCatalogAsync(DataKinds.ServicesAndMeshChecks, DataKinds.DroppableEntries, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ServerLacksMemory)
        {
            lackOfMemory = exception.Message.TrimEnd('.');
            return new() { Obstacle = lackOfMemory, Gaps = reading.Result.Gaps };
        }

        alone ??= set.Workload.Replicas == 1 ? reading.Entries : null;
        return reading.Result;
    }
}
