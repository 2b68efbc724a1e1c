using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Measures the servers whose memory limit gets lower.</summary>
internal static class MemoryReader
{
    public static bool IsRaised(RolloutChange change) =>
        change.Servers.Values.Any(server =>
            Quantity.Bytes(server[SetupKey.MemoryLimit])
            < (Quantity.Bytes(change.Next[SetupKey.MemoryLimit]) ?? long.MaxValue)
        );

    /// <returns>Null if no server gets a lower limit, or its first one.</returns>
    public static async Task<LowerMemoryLimit?> ReadAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RolloutChange change,
        CancellationToken cancellationToken
    )
    {
        long? limit = Quantity.Bytes(change.Next[SetupKey.MemoryLimit]);
        string[] servers =
        [
            .. change
                .Servers.Where(server => !(Quantity.Bytes(server.Value[SetupKey.MemoryLimit]) <= limit))
                .Select(static server => server.Key),
        ];
        if (limit is null || servers.Length == 0)
        {
            return null;
        }

        ObservedLoad?[] loads = await Task.WhenAll(
            from pod in set.Pods
            where pod.Running && servers.Contains(pod.Name)
            select cluster.ReadOptionalAsync(
                deadline => cluster.Agent(set.Workload, pod).LoadAsync(pod, isLeader: false, deadline),
                cancellationToken
            )
        );
        return new LowerMemoryLimit(limit.Value, [.. loads.OfType<ObservedLoad>()]);
    }
}
