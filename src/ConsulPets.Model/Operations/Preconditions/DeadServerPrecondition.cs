using ConsulPets.Stale;

namespace ConsulPets.Operations;

/// <summary>Checks that the servers that an operation has stopped for good have left Raft and gossip.</summary>
internal static class DeadServerPrecondition
{
    /// <summary>Returns the next server that is safe to remove, or a reason to wait. Null if none is left.</summary>
    public static Blocker? Check(OperationView view)
    {
        StalePet? deadServer = FindDeadServers(view).FirstOrDefault();
        string? remainingServer = view.IsPreconditionEnabled(PreconditionKind.DeadServer)
            ? FindRemainingServer(view)
            : null;
        if (deadServer is null && remainingServer is null)
        {
            return null;
        }

        if (HealthPreconditions.CheckConsulIsKnown(view) is { } blocker)
        {
            return blocker;
        }

        if (deadServer is null)
        {
            return Blocker.Wait(PreconditionKind.DeadServer, $"waiting for {remainingServer} to leave Raft and gossip");
        }

        if (view.IsPreconditionEnabled(PreconditionKind.Quorum))
        {
            var peer = RemoveStalePlanner.FindPeer(deadServer, view.Set);
            PlanRefusal? refusal = ConsulPreconditions.CheckPeerRemoval(deadServer.Name, peer, view.Set);
            if (refusal is not null)
            {
                return Blocker.Wait(PreconditionKind.Quorum, refusal.Message);
            }
        }

        return new Blocker.DeadServer(deadServer);
    }

    // A server is dead if, in two observations, no Pod has its name or ID, and it is failed, left, or unknown in
    // gossip.
    private static IEnumerable<StalePet> FindDeadServers(OperationView view)
    {
        if (view.Consul is not { Peers: not null } consul)
        {
            return [];
        }

        bool WasInSet(string? id) => id is not null && view.State.InitialServers.Contains(id);
        if (!view.IsPreconditionEnabled(PreconditionKind.DeadServer))
        {
            return consul
                .Members.Where(member => WasInSet(member.NodeId) && !view.Pods.Any(pod => pod.Name == member.Name))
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

        IReadOnlyList<StalePet> staleServers = view.EarlierSet is { } earlier
            ? StaleRules.Confirm(earlier, view.Set, view.State.InitialServers)
            : [];
        return staleServers.Where(server =>
            server.Kind is StalePetKind.Member or StalePetKind.RaftPeer && WasInSet(server.NodeId)
        );
    }

    // Returns the name of a server that has no Pod anymore, but is still in gossip or Raft.
    private static string? FindRemainingServer(OperationView view)
    {
        IEnumerable<string> currentIds = view.Set.Pods.Select(view.FindNodeId).OfType<string>();
        HashSet<string> removedIds = [.. view.State.InitialServers.Except(currentIds)];
        if (view.Consul is not { } consul)
        {
            return null;
        }

        ObservedMember? remainingMember = consul.Members.FirstOrDefault(member =>
            member.NodeId is { } id && removedIds.Contains(id)
        );
        ObservedPeer? remainingPeer = consul.Peers?.FirstOrDefault(peer => removedIds.Contains(peer.Id));
        return remainingMember?.Name ?? remainingPeer?.Name;
    }
}
