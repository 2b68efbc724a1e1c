using ConsulPets.Raft;

namespace ConsulPets.Operations;

/// <summary>Checks that the servers that an operation has stopped for good have left Raft and gossip.</summary>
internal static class DeadServerGate
{
    /// <summary>Returns the next server that is safe to remove, or a reason to wait. Null if none is left.</summary>
    public static Blocker? Check(OperationView view)
    {
        StalePet? stale = DeadServers(view).FirstOrDefault();
        if (stale is null && (!view.Guards(OperationGate.DeadServer) || Remaining(view) is not { }))
        {
            return null;
        }

        if (HealthGates.ConsulIsKnown(view) is { } unknown)
        {
            return unknown;
        }

        if (stale is null)
        {
            return Blocker.Wait(OperationGate.DeadServer, $"waiting for {Remaining(view)} to leave Raft and gossip");
        }

        if (
            view.Guards(OperationGate.Quorum)
            && ConsulPreconditions.RemovalRefusal(stale.Name, RemoveStalePlanner.Peer(stale, view.Set), view.Set)
                is { } refusal
        )
        {
            return Blocker.Wait(OperationGate.Quorum, refusal.Message);
        }

        return new Blocker.DeadServer(stale);
    }

    // Without a Pod of the same name or ID, and failed, left, or unknown in gossip, in two observations.
    private static IEnumerable<StalePet> DeadServers(OperationView view)
    {
        if (view.Consul is not { Peers: not null } consul)
        {
            return [];
        }

        bool WasInSet(string? id) => id is not null && view.State.InitialServers.Contains(id);
        if (!view.Guards(OperationGate.DeadServer))
        {
            return consul
                .Members.Where(member => WasInSet(member.NodeId) && !view.Pets.Any(pod => pod.Name == member.Name))
                .Select(static member => new StalePet
                {
                    Name = member.Name,
                    PetSet = string.Empty,
                    Kind = StalePetKind.Member,
                    NodeId = member.NodeId,
                    Reason = string.Empty,
                    Evidence = string.Empty,
                    MemberStatus = member.Status.ToString(),
                });
        }

        IReadOnlyList<StalePet> dead = view.Earlier is { } earlier
            ? StaleRules.Confirm(earlier, view.Set, view.State.InitialServers)
            : [];
        return dead.Where(stale =>
            stale.Kind is StalePetKind.Member or StalePetKind.RaftPeer && WasInSet(stale.NodeId)
        );
    }

    private static string? Remaining(OperationView view)
    {
        HashSet<string> removed =
        [
            .. view.State.InitialServers.Except(view.Set.Pods.Select(view.IdOf).OfType<string>()),
        ];
        return view.Consul?.Members.FirstOrDefault(member => member.NodeId is { } id && removed.Contains(id))?.Name
            ?? view.Consul?.Peers?.FirstOrDefault(peer => removed.Contains(peer.Id))?.Name;
    }
}
