namespace ConsulPets.Raft;

/// <summary>Decides how to remove a stale member, peer, or volume.</summary>
internal static class RemoveStalePlanner
{
    public static ConsulPetPlan Plan(StalePet stale, PetSetObservation observation)
    {
        string target = observation.Workload.FullName;
        if (IsGone(stale, observation))
        {
            return new ConsulPetPlan(target, []);
        }

        if (Refusal(stale, observation) is { } refusal)
        {
            return new ConsulPetPlan(target, [], refusal);
        }

        RaftQuorum? before = observation.Consul?.Quorum;
        ObservedPeer? peer = Peer(stale, observation);
        RaftQuorum? after =
            peer is { IsVoter: true } && before is not null ? before with { Voters = before.Voters - 1 } : before;
        var steps = new List<ConsulPetStep>();
        if (stale.Kind is StalePetKind.Member or StalePetKind.WanMember)
        {
            Add("remove the gossip member", stale.Name, stale.Reason);
        }

        if (stale.Kind == StalePetKind.RaftPeer || peer is not null)
        {
            Add(
                "remove the Raft peer",
                stale.NodeId ?? stale.Name,
                stale.Kind == StalePetKind.RaftPeer ? stale.Reason : "if it still exists"
            );
        }

        if (stale.Kind == StalePetKind.Volume)
        {
            Add("delete the data volume", stale.Name, stale.Reason);
        }

        return new ConsulPetPlan(target, steps);

        void Add(string action, string name, string reason) =>
            steps.Add(
                new ConsulPetStep(action, name, reason)
                {
                    VotersBefore = before?.Voters,
                    VotersAfter = after?.Voters,
                    ToleranceBefore = before?.Tolerance,
                    ToleranceAfter = after?.Tolerance,
                }
            );
    }

    /// <summary>Returns whether nothing is left in gossip, Raft, and Kubernetes.</summary>
    public static bool IsGone(StalePet stale, PetSetObservation observation) =>
        stale.Kind switch
        {
            StalePetKind.Volume => !observation.Claims.Any(claim => claim.Name == stale.Name),
            _ when observation.Consul is null => false,
            StalePetKind.WanMember => !(observation.Consul.WanMembers ?? []).Any(member => member.Name == stale.Name),
            StalePetKind.RaftPeer => Peer(stale, observation) is null,
            _ => Peer(stale, observation) is null && !observation.Consul.Members.Any(member => IsThis(member, stale)),
        };

    /// <summary>
    /// Returns the Raft peer of a stale member. Null if it has none, or if its ID has another name now (a Pod that kept
    /// its data on the node).
    /// </summary>
    public static ObservedPeer? Peer(StalePet stale, PetSetObservation observation)
    {
        bool isReused = observation.Consul?.Members.Any(member =>
            member.NodeId == stale.NodeId
            && member.Name != stale.Name
            && member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
        ) ?? false;
        return stale.NodeId is null || isReused
            ? null
            : observation.Consul?.Peers?.FirstOrDefault(peer => peer.Id == stale.NodeId);
    }

    public static bool IsThis(ObservedMember member, StalePet stale) =>
        member.Name == stale.Name && (member.NodeId is null || stale.NodeId is null || member.NodeId == stale.NodeId);

    private static PlanRefusal? Refusal(StalePet stale, PetSetObservation observation)
    {
        // If Consul's answer is incomplete, it proves nothing, and the preconditions below refuse.
        if (
            observation.Consul is { FilteredByAcls: false, Leader: not null }
            && !StaleRules.Find(observation).Any(found => StaleRules.IsSame(found, stale))
        )
        {
            return new PlanRefusal(
                ErrorId.MemberNotStale,
                stale.Kind == StalePetKind.Volume
                    ? $"'{stale.Name}' is not stale: the set uses it, or it might contain the data of a server "
                        + "that Raft still knows."
                    : $"'{stale.Name}' is no longer stale: it is alive again, or the set uses its name.",
                Advice.Run("To list what is stale", $"Find-StalePet -PetSet {observation.Workload.Name}")
            );
        }

        if (
            stale.Kind == StalePetKind.WanMember
            && observation.Consul?.Members.Any(static member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive }
                && ConsulBuild.Parse(member.Build) is { Number: { Major: 1, Minor: < 11 } }
            ) == true
        )
        {
            return new PlanRefusal(
                ErrorId.StaleMemberNotRemoved,
                $"Consul before 1.11 cannot remove the WAN member '{stale.Name}' by name.",
                "Wait until Consul removes it itself, by default within 72 hours. It does not affect quorum."
            );
        }

        // An update of a StatefulSet never starts a server with an ordinal that the set does not have, or with an ID
        // that no server has although all run. It can wait for the removal.
        bool isGone =
            observation.Workload.Kind == PetSetKind.StatefulSet
            && (
                stale.Kind == StalePetKind.Member
                || (
                    stale.Kind == StalePetKind.RaftPeer
                    && observation.Pods.Count == observation.Workload.Replicas
                    && observation.Pods.All(static pod => pod is { Running: true, Deleting: false })
                )
            );
        PlanRefusal? updating = isGone ? null : ConsulPreconditions.UpdateRefusal(observation);
        return ConsulPreconditions.Refusal(observation)
            ?? (
                stale.Kind == StalePetKind.Volume
                    ? null
                    : updating ?? ConsulPreconditions.RemovalRefusal(stale.Name, Peer(stale, observation), observation)
            );
    }
}
