namespace ConsulPets.Observing;

/// <summary>
/// Finds what a set has left behind. A member is stale if it has failed or left, no Pod has its name or node ID, and
/// the set no longer uses its name: an ordinal beyond the size, or the random name of a DaemonSet's Pod. A restarting
/// server keeps its name, so it is never stale, however long it takes. Members with other names (virtual machines,
/// other sets) are never stale here.
/// </summary>
internal static class StaleRules
{
    private const string SingleObservation = "1 observation";

    /// <summary>Returns what looks stale in one observation. Proof needs a second one: <see cref="Confirm"/>.</summary>
    /// <param name="knownNodeIds">The node IDs that are known to belong to the set.</param>
    public static IReadOnlyList<StalePet> Find(
        PetSetObservation observation,
        IReadOnlyList<string>? knownNodeIds = null
    )
    {
        var staleEntries = new List<StalePet>();
        if (observation.Consul is not { FilteredByAcls: false } consul)
        {
            return staleEntries;
        }

        var matcher = new ServerMatcher(observation);
        foreach (ObservedMember member in consul.Members)
        {
            if (IsStale(member, observation, matcher) && BelongedToSet(member, observation, matcher, knownNodeIds))
            {
                staleEntries.Add(CreateEntry(observation, StalePetKind.Member, member, DescribeReason(member)));
            }
        }

        staleEntries.AddRange(FindStalePeers(observation, consul, matcher));
        staleEntries.AddRange(FindStaleWanMembers(observation, consul));
        staleEntries.AddRange(FindStaleVolumes(observation, consul, matcher));
        return staleEntries;
    }

    /// <summary>Returns what is stale in both observations.</summary>
    public static IReadOnlyList<StalePet> Confirm(
        PetSetObservation first,
        PetSetObservation second,
        IReadOnlyList<string>? knownNodeIds = null
    )
    {
        if (first.Workload.Uid != second.Workload.Uid)
        {
            return [];
        }

        IReadOnlyList<StalePet> earlierEntries = Find(first, knownNodeIds);
        double seconds = Math.Round((second.ObservedAt - first.ObservedAt).TotalSeconds);
        string evidence = FormattableString.Invariant($"2 observations, {seconds:0} s apart");
        return
        [
            .. Find(second, knownNodeIds)
                .Where(entry => earlierEntries.Any(earlierEntry => IsSame(earlierEntry, entry)))
                .Select(entry => entry with { Evidence = evidence }),
        ];
    }

    public static bool IsSame(StalePet entry, StalePet other) =>
        (entry.Kind, entry.Name, entry.NodeId) == (other.Kind, other.Name, other.NodeId);

    private static bool IsStale(ObservedMember member, PetSetObservation observation, ServerMatcher matcher)
    {
        if (!member.IsServer || !HasFailedOrLeft(member) || matcher.FindPod(member) is not null)
        {
            return false;
        }

        bool podHasName = observation.Pods.Any(pod => pod.Name == member.Name);
        bool podHasNodeId = member.NodeId is not null && observation.Pods.Any(pod => pod.AgentNodeId == member.NodeId);
        return !podHasName && !podHasNodeId && IsUnusedName(member.Name, observation.Workload);
    }

    private static bool HasFailedOrLeft(ObservedMember member) =>
        member.Status is ConsulMemberStatus.Failed or ConsulMemberStatus.Left;

    private static bool BelongedToSet(
        ObservedMember member,
        PetSetObservation observation,
        ServerMatcher matcher,
        IReadOnlyList<string>? knownNodeIds
    )
    {
        if (knownNodeIds is not null && knownNodeIds.Contains(member.NodeId ?? string.Empty))
        {
            return true;
        }

        return !SharesNamesWithOtherSet(observation, matcher) && !CanBeExternal(member, observation, matcher);
    }

    // A virtual machine can be named like a Pod. A server of the set has left a volume behind, or had an address like
    // those of the others.
    private static bool CanBeExternal(ObservedMember member, PetSetObservation observation, ServerMatcher matcher)
    {
        if (member.Status != ConsulMemberStatus.Failed)
        {
            return false;
        }

        int? ordinal = PodNaming.ParseOrdinal(member.Name, observation.Workload.Name);
        if (ordinal is not null && observation.Claims.Any(claim => claim.Ordinal == ordinal))
        {
            return false;
        }

        IEnumerable<ObservedMember> membersOfSet = observation.Pods.Select(matcher.FindMember).OfType<ObservedMember>();
        return !membersOfSet.Any(other => HaveSimilarAddresses(other, member));
    }

    private static bool HaveSimilarAddresses(ObservedMember first, ObservedMember second)
    {
        var address = NetworkAddress.Parse(first.Address);
        return first.Port == second.Port
            && address is not null
            && address.IsInSameNetwork(NetworkAddress.Parse(second.Address));
    }

    // Two StatefulSets of one name, for example in two Kubernetes clusters, can share the ordinals of a Consul cluster.
    private static bool SharesNamesWithOtherSet(PetSetObservation observation, ServerMatcher matcher) =>
        observation.Consul!.Members.Any(member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            && matcher.FindPod(member) is null
            && HasUnusedOrdinal(member.Name, observation.Workload)
        );

    private static bool HasUnusedOrdinal(string name, ObservedWorkload workload) =>
        PodNaming.ParseOrdinal(name, workload.Name) is { } ordinal && !workload.IncludesOrdinal(ordinal);

    private static bool IsUnusedName(string name, ObservedWorkload workload) =>
        workload.Kind switch
        {
            // With the host's network, a member has the name of its node, and the DaemonSet can return to that node.
            PetSetKind.DaemonSet => !workload.HostNetwork && PodNaming.IsFromDaemonSet(name, workload.Name),
            _ => HasUnusedOrdinal(name, workload),
        };

    // The leader removes such peers itself as soon as Autopilot sees them, unless MinQuorum forbids it (raft-autopilot,
    // reconcile.go). So a peer that is in two observations stays. Consul names these peers "(unknown)".
    private static IEnumerable<StalePet> FindStalePeers(
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    )
    {
        bool hasUnidentifiedPod = observation.Pods.Any(pod => pod.Running && matcher.FindMember(pod) is null);
        if (consul.Leader is null || consul.PeersAreStale || hasUnidentifiedPod)
        {
            yield break;
        }

        foreach (ObservedPeer peer in consul.Peers!)
        {
            bool isInUse =
                peer.IsLeader
                || consul.Members.Any(member => member.NodeId == peer.Id)
                || matcher.FindHealth(peer.Id) is { Healthy: true }
                || observation.Pods.Any(pod => pod.AgentNodeId == peer.Id);
            if (isInUse)
            {
                continue;
            }

            // A server that returned without its data has a new ID, but Raft reports the old ID under the same name.
            bool isNameAmbiguous =
                !peer.IsNamed
                || observation.Pods.Any(pod => pod.Name == peer.Name)
                || !IsUnusedName(peer.Name, observation.Workload);
            string name = isNameAmbiguous ? peer.Id : peer.Name;
            StalePet entry = CreateStalePet(observation, StalePetKind.RaftPeer, name, "in Raft, but not in gossip");
            yield return entry with
            {
                NodeId = peer.Id,
                Address = peer.Address,
            };
        }
    }

    // Removing a LAN member also removes its WAN entry, so only an entry without a LAN member is listed.
    private static IEnumerable<StalePet> FindStaleWanMembers(PetSetObservation observation, ObservedConsul consul)
    {
        string? datacenter = consul.Members.FirstOrDefault(static member => member.IsServer)?.Datacenter;
        if (string.IsNullOrEmpty(datacenter))
        {
            yield break;
        }

        string suffix = "." + datacenter;
        foreach (ObservedMember wanMember in consul.WanMembers ?? [])
        {
            if (!HasFailedOrLeft(wanMember) || !wanMember.Name.EndsWith(suffix, StringComparison.Ordinal))
            {
                continue;
            }

            string lanName = wanMember.Name[..^suffix.Length];
            bool isInLan = consul.Members.Any(member =>
                member.Name == lanName || (wanMember.NodeId is not null && member.NodeId == wanMember.NodeId)
            );
            bool hasPod = observation.Pods.Any(pod => pod.Name == lanName);
            if (IsUnusedName(lanName, observation.Workload) && !isInLan && !hasPod)
            {
                string reason = DescribeReason(wanMember, ", is not in the LAN pool");
                yield return CreateEntry(observation, StalePetKind.WanMember, wanMember, reason);
            }
        }
    }

    // A user may have scaled the set down without removing its voters from Raft. The remaining servers can need the
    // data of those voters, so only a leader proves that a volume is unused.
    private static IEnumerable<StalePet> FindStaleVolumes(
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    )
    {
        ObservedWorkload workload = observation.Workload;
        if (consul.Leader is null || consul.PeersAreStale || NeedsOldVolumes(workload))
        {
            yield break;
        }

        foreach (ObservedClaim claim in observation.Claims)
        {
            if (claim.Ordinal is not { } ordinal || claim.Deleting || workload.IncludesOrdinal(ordinal))
            {
                continue;
            }

            string serverName = FormattableString.Invariant($"{workload.Name}-{ordinal}");
            bool isMounted = observation.Pods.Any(pod => pod.Claims.Contains(claim.Name));
            if (isMounted || CanBePeer(serverName, observation, consul, matcher))
            {
                continue;
            }

            string reason = FormattableString.Invariant(
                $"the set has no ordinal {ordinal}, and no Pod mounts the volume"
            );
            yield return CreateStalePet(observation, StalePetKind.Volume, claim.Name, reason);
        }
    }

    private static bool NeedsOldVolumes(ObservedWorkload workload) =>
        workload is { Replicas: 0 } or { RepairSurvivor: not null } or { HasOperation: true, Operation: null }
        || workload.Operation is { Kind: OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume };

    // Raft finds the name of a peer by its address, which another server can have now. Gossip knows it by ID.
    private static bool CanBePeer(
        string serverName,
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    )
    {
        foreach (ObservedPeer peer in consul.Peers!)
        {
            bool hasPod = observation.Pods.Any(pod =>
                pod.AgentNodeId == peer.Id || matcher.FindMember(pod)?.NodeId == peer.Id
            );
            if (hasPod)
            {
                continue;
            }

            string? memberName = consul.Members.FirstOrDefault(member => member.NodeId == peer.Id)?.Name;
            if (memberName is null || memberName == serverName || observation.Workload.HostNetwork)
            {
                return true;
            }
        }

        return false;
    }

    private static StalePet CreateEntry(
        PetSetObservation observation,
        string kind,
        ObservedMember member,
        string reason
    ) =>
        CreateStalePet(observation, kind, member.Name, reason) with
        {
            NodeId = member.NodeId,
            Address = member.GossipAddress,
            MemberStatus = member.Status.ToString(),
        };

    public static StalePet CreateStalePet(PetSetObservation observation, string kind, string name, string reason) =>
        new()
        {
            Name = name,
            PetSet = observation.Workload.Name,
            Namespace = observation.Workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Kind = kind,
            Reason = reason,
            Evidence = SingleObservation,
            MemberStatus = nameof(ConsulMemberStatus.None),
        };

    private static string DescribeReason(ObservedMember member, string detail = "")
    {
        string status = member.Status == ConsulMemberStatus.Left ? "left" : "failed";
        return $"{status}{detail}, and no Pod has its name";
    }
}
