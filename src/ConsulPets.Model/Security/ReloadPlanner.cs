using static System.FormattableString;

namespace ConsulPets.Security;

/// <summary>Whether a server uses the files in its volumes.</summary>
/// <param name="IsCurrent">Null if the server did not respond.</param>
/// <param name="LastReload">When this run last made the server reload its files.</param>
/// <param name="AreUpdated">Whether the kubelet has updated the files. True if unknown.</param>
internal sealed record LoadedFiles(string Server, bool? IsCurrent, DateTimeOffset? LastReload, bool AreUpdated = true);

/// <summary>
/// Decides which server reloads its files next. Consul reads certificates and CAs again when it reloads
/// (hashicorp/consul, tlsutil/config.go). The kubelet needs up to 90 seconds to update a Secret in a running Pod, so if
/// that is not known, a server reloads repeatedly until it uses the new files.
/// </summary>
internal static class ReloadPlanner
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    /// <param name="outdatedContent">
    /// What a server uses that must reload, for example <c>its previous certificate</c>.
    /// </param>
    /// <param name="reloadStep">
    /// The step that makes a server reload. The decision contains all servers that must reload.
    /// </param>
    /// <param name="nextStep">The step when all servers use the new files. Null if there is none.</param>
    public static Decision<TStep> Decide<TStep>(
        PetSetObservation set,
        IReadOnlyList<LoadedFiles> servers,
        string outdatedContent,
        TStep reloadStep,
        TStep? nextStep
    )
        where TStep : struct, Enum
    {
        LoadedFiles[] outdatedServers = [.. servers.Where(static server => server.IsCurrent is false or null)];
        LoadedFiles? nextServer = outdatedServers.FirstOrDefault(server => ShouldReload(server, set.ObservedAt));
        if (nextServer is not null)
        {
            return new(reloadStep, nextServer.Server, [.. outdatedServers.Select(static files => files.Server)]);
        }

        if (outdatedServers.Length > 0)
        {
            string state = outdatedServers[0].IsCurrent is null ? "does not respond" : $"still uses {outdatedContent}";
            return new(WaitReason: $"{outdatedServers[0].Server} {state}");
        }

        if (servers.Count < set.Workload.Replicas)
        {
            return new(WaitReason: Invariant($"{servers.Count} of {set.Workload.Replicas} servers are running"));
        }

        return new(nextStep);
    }

    private static bool ShouldReload(LoadedFiles server, DateTimeOffset now)
    {
        if (server.IsCurrent is null || !server.AreUpdated)
        {
            return false;
        }

        return server.LastReload is null || now - server.LastReload.Value >= Interval;
    }
}
