namespace ConsulPets.Stale;

/// <summary>Decides how to remove a stale member, peer, or volume.</summary>
internal static class RemoveStalePlanner
{
    public static ConsulPetPlan Plan(StalePet staleItem, PetSetObservation observation)
    {
        string target = observation.Workload.FullName;
        if (IsGone(staleItem, observation))
        {
            return new ConsulPetPlan(target, []);
        }

        if (CheckRemovable(staleItem, observation) is { } refusal)
        {
            return new ConsulPetPlan(target, [], refusal);
        }

        return new ConsulPetPlan(target, ListSteps([staleItem], observation));
    }

    /// <summary>Returns the steps that remove the items one after the other.</summary>
    public static List<ConsulPetStep> ListSteps(IEnumerable<StalePet> staleItems, PetSetObservation observation)
    {
        List<ConsulPetStep> steps = [];
        RaftQuorum? quorumBefore;
        RaftQuorum? quorumAfter = observation.Consul?.Quorum;
        foreach (StalePet item in staleItems)
        {
            // Each step shows the whole effect, because the leader removes the peer of a removed member by itself.
            ObservedPeer? peer = FindPeer(item, observation);
            quorumBefore = quorumAfter;
            if (peer is { IsVoter: true } && quorumBefore is not null)
            {
                quorumAfter = quorumBefore with { Voters = quorumBefore.Voters - 1 };
            }

            if (item.Kind is StalePetKind.Member or StalePetKind.WanMember)
            {
                AddStep("remove the gossip member", item.Name, item.Reason);
            }

            if (item.Kind == StalePetKind.RaftPeer || peer is not null)
            {
                string reason = item.Kind == StalePetKind.RaftPeer ? item.Reason : "if it still exists";
                AddStep("remove the Raft peer", item.NodeId ?? item.Name, reason);
            }

            if (item.Kind == StalePetKind.Volume)
            {
                AddStep("delete the data volume", item.Name, item.Reason);
            }
        }

        return steps;

        void AddStep(string action, string name, string reason) =>
            steps.Add(
                new ConsulPetStep(action, name, reason)
                {
                    VotersBefore = quorumBefore?.Voters,
                    VotersAfter = quorumAfter?.Voters,
                    ToleranceBefore = quorumBefore?.Tolerance,
                    ToleranceAfter = quorumAfter?.Tolerance,
                }
            );
    }

    /// <summary>Returns whether nothing is left in gossip, Raft, and Kubernetes.</summary>
    public static bool IsGone(StalePet staleItem, PetSetObservation observation) =>
        staleItem.Kind switch
        {
            StalePetKind.Volume => !observation.Claims.Any(claim => claim.Name == staleItem.Name),
            _ when observation.Consul is null => false,
            StalePetKind.WanMember => !(observation.Consul.WanMembers ?? []).Any(member =>
                member.Name == staleItem.Name
            ),
            StalePetKind.RaftPeer => FindPeer(staleItem, observation) is null,
            _ => FindPeer(staleItem, observation) is null
                && !observation.Consul.Members.Any(member => IsSameMember(member, staleItem)),
        };

    /// <summary>
    /// Returns the Raft peer of a stale member. Null if it has none, or if its ID has another name now (a Pod that kept
    /// its data on the node).
    /// </summary>
    public static ObservedPeer? FindPeer(StalePet staleItem, PetSetObservation observation)
    {
        if (staleItem.NodeId is null || observation.Consul is not { } consul)
        {
            return null;
        }

        bool isReused = consul.Members.Any(member =>
            member.NodeId == staleItem.NodeId
            && member.Name != staleItem.Name
            && member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
        );
        return isReused ? null : consul.Peers?.FirstOrDefault(peer => peer.Id == staleItem.NodeId);
    }

    public static bool IsSameMember(ObservedMember member, StalePet staleItem) =>
        member.Name == staleItem.Name
        && (member.NodeId is null || staleItem.NodeId is null || member.NodeId == staleItem.NodeId);

    private static PlanRefusal? CheckRemovable(StalePet staleItem, PetSetObservation observation)
    {
        // If Consul's answer is incomplete, it proves nothing, and the preconditions below refuse.
        if (
            observation.Consul is { FilteredByAcls: false, Leader: not null }
            && !StaleRules.Find(observation).Any(item => StaleRules.IsSame(item, staleItem))
        )
        {
            return new PlanRefusal(
                ErrorId.MemberNotStale,
                staleItem.Kind == StalePetKind.Volume
                    ? $"'{staleItem.Name}' is not stale: the set uses it, or it might contain the data of a server "
                        + "that Raft still knows."
                    : $"'{staleItem.Name}' is no longer stale: it is alive again, or the set uses its name.",
                Advice.Run("To list what is stale", $"Find-StalePet -PetSet {observation.Workload.Name}")
            );
        }

        IEnumerable<ObservedMember> members = observation.Consul?.Members ?? [];
        if (staleItem.Kind == StalePetKind.WanMember && members.Any(IsTooOldForWanRemoval))
        {
            return new PlanRefusal(
                ErrorId.StaleMemberNotRemoved,
                $"Consul before 1.11 cannot remove the WAN member '{staleItem.Name}' by name.",
                "Wait until Consul removes it itself, by default within 72 hours. It does not affect quorum."
            );
        }

        if (ConsulPreconditions.Check(observation) is { } refusal)
        {
            return refusal;
        }

        if (staleItem.Kind == StalePetKind.Volume)
        {
            return null;
        }

        if (
            !CanRemoveDuringUpdate(staleItem, observation)
            && ConsulPreconditions.CheckNotUpdating(observation) is { } updateRefusal
        )
        {
            return updateRefusal;
        }

        return ConsulPreconditions.CheckPeerRemoval(staleItem.Name, FindPeer(staleItem, observation), observation);
    }

    private static bool IsTooOldForWanRemoval(ObservedMember member) =>
        member is { IsServer: true, Status: ConsulMemberStatus.Alive }
        && ConsulBuild.Parse(member.Build) is { Number: { Major: 1, Minor: < 11 } };

    // An update of a StatefulSet cannot bring back a member whose ordinal is outside the set. While all Pods run, it
    // cannot bring back a peer that belongs to none of them either. The update may even be waiting for this removal.
    private static bool CanRemoveDuringUpdate(StalePet staleItem, PetSetObservation observation)
    {
        if (observation.Workload.Kind != PetSetKind.StatefulSet)
        {
            return false;
        }

        bool areAllPodsRunning =
            observation.Pods.Count == observation.Workload.Replicas
            && observation.Pods.All(static pod => pod is { Running: true, Deleting: false });
        return staleItem.Kind == StalePetKind.Member || (staleItem.Kind == StalePetKind.RaftPeer && areAllPodsRunning);
    }
}
