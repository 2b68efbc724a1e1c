using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Measures the servers whose memory limit gets lower.</summary>
internal static class MemoryReader
{
    public static bool IsLimitRaised(RolloutChange change)
    {
        long newLimit = FindLimit(change.NextTemplate) ?? long.MaxValue;
        return change.Servers.Values.Any(server => FindLimit(server) is { } limit && limit < newLimit);
    }

    /// <returns>Null if no server gets a lower limit, or its first one.</returns>
    public static async Task<LowerMemoryLimit?> ReadAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RolloutChange change,
        CancellationToken cancellationToken
    )
    {
        if (FindLimit(change.NextTemplate) is not { } newLimit)
        {
            return null;
        }

        var servers = new List<string>();
        foreach ((string server, ServerSetup setup) in change.Servers)
        {
            long? currentLimit = FindLimit(setup);
            if (currentLimit is null || currentLimit.Value > newLimit)
            {
                servers.Add(server);
            }
        }

        if (servers.Count == 0)
        {
            return null;
        }

        IEnumerable<ObservedPod> pods = set.Pods.Where(pod => servers.Contains(pod.Name));
        return await MeasureAsync(cluster, set.Workload, pods, newLimit, cancellationToken);
    }

    public static async Task<LowerMemoryLimit> MeasureAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        IEnumerable<ObservedPod> pods,
        long newLimit,
        CancellationToken cancellationToken
    )
    {
        ObservedLoad?[] loads = await Task.WhenAll(
            from pod in pods
            where pod.Running
            select cluster.ReadOptionalAsync(
                timeoutToken => cluster.Agent(workload, pod).ReadLoadAsync(pod, isLeader: false, timeoutToken),
                cancellationToken
            )
        );
        return new LowerMemoryLimit(newLimit, [.. loads.OfType<ObservedLoad>()]);
    }

    private static long? FindLimit(ServerSetup setup) => Quantity.ParseBytes(setup[SetupKey.MemoryLimit]);
}
