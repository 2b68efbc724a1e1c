using ConsulPets.Raft;

namespace ConsulPets.Operations;

/// <summary>Removes the servers that an operation has stopped for good from Raft and gossip.</summary>
internal static class DeadServerRemoval
{
    /// <summary>Returns the next removal, or what it waits for. Null if none is left.</summary>
    public static OperationDecision? Next(OperationView view)
    {
        StalePet? stale = DeadServers(view).FirstOrDefault();
        if (stale is null && (!view.Guards(OperationGate.DeadServer) || Remaining(view) is not { }))
        {
            return null;
        }

        if (OperationGates.ConsulIsKnown(view) is { } unknown)
        {
            return unknown;
        }

        if (stale is null)
        {
            return OperationDecision.Hold(
                OperationGate.DeadServer,
                $"waiting for {Remaining(view)} to leave Raft and gossip"
            );
        }

        if (
            view.Guards(OperationGate.Quorum)
            && ConsulPreconditions.RemovalRefusal(stale.Name, RemoveStalePlanner.Peer(stale, view.Set), view.Set)
                is { } refusal
        )
        {
            return OperationDecision.Hold(OperationGate.Quorum, refusal.Message);
        }

        OperationStepKind kind =
            stale.Kind == StalePetKind.Member ? OperationStepKind.ForceLeave : OperationStepKind.RemoveRaftPeer;
        return OperationDecision.Do(
            new OperationStep(kind, stale.Name, "remove the stopped server") { Id = stale.NodeId }
        );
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
