using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>The change that the gates check.</summary>
internal sealed class PlannedServerChange
{
    public const ServerChange AnyRestart =
        ServerChange.Replace
        | ServerChange.ReplaceUnhealthy
        | ServerChange.ReplaceStuck
        | ServerChange.RestartNamed
        | ServerChange.RestartNamedStuck;

    public const ServerChange AnyRemoval = ServerChange.StartRemoval | ServerChange.Remove;

    public PlannedServerChange(OperationView view, ServerChange kind, ObservedPod? server)
    {
        (View, Kind, Server) = (view, kind, server);
        if ((kind & AnyRestart & ~ServerChange.Replace) != 0)
        {
            Excluded = server!.Name;
        }
        else if ((kind & AnyRemoval) != 0 && !(server is not null && view.IsHealthyVoter(server)))
        {
            // It costs no vote to remove an unhealthy server, or one that never joined.
            Excluded = Invariant($"{view.Workload.Name}-{view.Workload.FirstOrdinal + view.Workload.Replicas - 1}");
            ExcludedId = (server is null ? null : view.IdOf(server))
                ?? view.Consul?.Members.FirstOrDefault(member => member.Name == Excluded)?.NodeId;
        }

        if (kind == ServerChange.RestartNamed)
        {
            IEnumerable<string> left = view
                .Set.Pods.Where(pod => view.IsPending(pod) && !pod.Deleting)
                .Select(static pod => pod.Name);
            Restarted = [.. view.State.Pets!.Except(left, StringComparer.OrdinalIgnoreCase)];
        }
    }

    public OperationView View { get; }

    public ServerChange Kind { get; }

    public ObservedPod? Server { get; }

    /// <summary>The server that may be unhealthy.</summary>
    public string? Excluded { get; }

    public string? ExcludedId { get; }

    /// <summary>The named servers that have already restarted.</summary>
    public string[] Restarted { get; } = [];
}
