using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads which applications use the servers that an operation stops. What the token cannot read is left out.
/// </summary>
internal sealed class ClientImpactReader(ClusterConnection cluster)
{
    public async Task<AffectedApplications> ReadAsync(
        PetSetObservation set,
        IReadOnlyDictionary<string, ServerStop> stops,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedSession> sessions = await cluster.ReadSessionsAsync(set, cancellationToken) ?? [];
        var reader = new LargeReader(cluster, set);
        var services = new Dictionary<string, IReadOnlyList<string>>();
        IEnumerable<string> removedServers = stops.Keys.Where(server => stops[server] == ServerStop.ForGood);
        foreach (string server in removedServers.Order(PodNameComparer.Instance))
        {
            services[server] = await reader.ReadOptionalAsync(
                $"services of {server}",
                static sizes => sizes.Catalog,
                (agent, timeoutToken) => agent.ReadServiceNamesAsync(server, timeoutToken),
                cancellationToken
            ) ?? [];
        }

        return new AffectedApplications(stops, sessions, services);
    }

    /// <summary>
    /// Describes how a completed operation has affected applications. The text starts with a space, or is empty.
    /// </summary>
    public async Task<string> DescribeResultAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        if (rollout.Checks.Applications is not { } applications)
        {
            return string.Empty;
        }

        PetSetObservation? set = applications.Sessions.Any()
            ? await cluster.ReadOptionalAsync(
                timeoutToken => cluster.Observer.ObserveAgainAsync(rollout.Workload, default, timeoutToken),
                cancellationToken
            )
            : null;
        IReadOnlyList<ObservedSession>? sessions = set is null
            ? null
            : await cluster.ReadSessionsAsync(set, cancellationToken);
        return $" {applications.DescribeResult(sessions)}".TrimEnd();
    }
}
