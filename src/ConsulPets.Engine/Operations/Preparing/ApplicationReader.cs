using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads which applications use the servers that an operation stops. What the token cannot read is left out.
/// </summary>
internal sealed class ApplicationReader(ClusterConnection cluster)
{
    public async Task<AffectedApplications> ReadAsync(
        PetSetObservation set,
        IReadOnlyDictionary<string, ServerStop> stops,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedSession> sessions = await cluster.SessionsAsync(set, cancellationToken) ?? [];
        var reader = new LargeReader(cluster, set);
        var services = new Dictionary<string, IReadOnlyList<string>>();
        foreach (
            string server in stops
                .Keys.Where(server => stops[server] == ServerStop.ForGood)
                .Order(PetNameOrder.Instance)
        )
        {
            services[server] = await reader.ReadOptionalAsync(
                $"services of {server}",
                static sizes => sizes.Catalog,
                (agent, deadline) => agent.ServicesOfNodeAsync(server, deadline),
                cancellationToken
            ) ?? [];
        }

        return new(stops, sessions, services);
    }

    /// <summary>Returns what a completed operation has ended, after a space. Empty if there is nothing.</summary>
    public async Task<string> ResultAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        if (rollout.Checks.Applications is not { } affected)
        {
            return string.Empty;
        }

        PetSetObservation? set = affected.Sessions.Any()
            ? await cluster.ReadOptionalAsync(
                deadline => cluster.Observer.ObserveAgainAsync(rollout.Workload, default, deadline),
                cancellationToken
            )
            : null;
        return $" {affected.Result(set is null ? null : await cluster.SessionsAsync(set, cancellationToken))}".TrimEnd();
    }
}
