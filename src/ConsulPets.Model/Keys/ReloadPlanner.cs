using static System.FormattableString;

namespace ConsulPets.Keys;

/// <summary>Whether a server uses the files in its volumes.</summary>
/// <param name="IsCurrent">Null if the server did not respond.</param>
/// <param name="Reloaded">When this run last made the server reload its files.</param>
/// <param name="AreUpdated">Whether the kubelet has updated the files. True if unknown.</param>
internal sealed record LoadedFiles(string Pet, bool? IsCurrent, DateTimeOffset? Reloaded, bool AreUpdated = true);

/// <summary>
/// Decides which server reloads its files next. Consul reads certificates and CAs again when it reloads
/// (hashicorp/consul, tlsutil/config.go). The kubelet needs up to 90 seconds to update a Secret in a running Pod, so if
/// that is not known, a server reloads repeatedly until it uses the new files.
/// </summary>
internal static class ReloadPlanner
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <param name="previous">What a server uses that must reload, for example <c>its previous certificate</c>.</param>
    /// <param name="reload">
    /// The step that makes a server reload. The decision contains all servers that must reload.
    /// </param>
    /// <param name="next">The step when all servers use the new files. Null if there is none.</param>
    public static Decision<TStep> Decide<TStep>(
        PetSetObservation set,
        IReadOnlyList<LoadedFiles> servers,
        string previous,
        TStep reload,
        TStep? next
    )
        where TStep : struct, Enum
    {
        LoadedFiles[] outdated = [.. servers.Where(static server => server.IsCurrent != true)];
        if (
            outdated.FirstOrDefault(server =>
                server is { IsCurrent: not null, AreUpdated: true } && !(set.Taken - server.Reloaded < Interval)
            ) is
            { } server
        )
        {
            return new(reload, server.Pet, [.. outdated.Select(static files => files.Pet)]);
        }

        if (outdated is [var first, ..])
        {
            return new(
                Waiting: $"{first.Pet} {(first.IsCurrent is null ? "does not respond" : $"still uses {previous}")}"
            );
        }

        return servers.Count < set.Workload.Replicas
            ? new(Waiting: Invariant($"{servers.Count} of {set.Workload.Replicas} servers are running"))
            : new(next);
    }
}
