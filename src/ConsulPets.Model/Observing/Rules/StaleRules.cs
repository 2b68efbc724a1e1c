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
    /// <param name="own">The node IDs that are known to belong to the set.</param>
    public static IReadOnlyList<StalePet> Find(PetSetObservation observation, IReadOnlyList<string>? own = null)
    {
        var found = new List<StalePet>();
        if (observation.Consul is { FilteredByAcls: false } consul)
        {
            var matcher = new ServerMatcher(observation);
            IEnumerable<StalePet> members = consul
                .Members.Where(member =>
                    IsStale(member, observation, matcher)
                    && (
                        own?.Contains(member.NodeId ?? string.Empty) == true
                        || !(SharesNames(observation, matcher) || IsOutside(member, observation, matcher))
                    )
                )
                .Select(member => ToStale(observation, StalePetKind.Member, member, Reason(member)));
            found.AddRange(members);
            found.AddRange(StalePeers(observation, consul, matcher));
            found.AddRange(StaleWanMembers(observation, consul));
            found.AddRange(StaleVolumes(observation, consul, matcher));
        }

        return found;
    }

    /// <summary>Returns what is stale in both observations.</summary>
    public static IReadOnlyList<StalePet> Confirm(
        PetSetObservation first,
        PetSetObservation second,
        IReadOnlyList<string>? own = null
    )
    {
        if (first.Workload.Uid != second.Workload.Uid)
        {
            return [];
        }

        IReadOnlyList<StalePet> before = Find(first, own);
        double seconds = Math.Round((second.Taken - first.Taken).TotalSeconds);
        string evidence = FormattableString.Invariant($"2 observations, {seconds:0} s apart");
        return
        [
            .. Find(second, own)
                .Where(now => before.Any(then => IsSame(then, now)))
                .Select(now => now with { Evidence = evidence }),
        ];
    }

    public static bool IsSame(StalePet pet, StalePet other) =>
        (pet.Kind, pet.Name, pet.NodeId) == (other.Kind, other.Name, other.NodeId);

    private static bool IsStale(ObservedMember member, PetSetObservation observation, ServerMatcher matcher) =>
        member.IsServer
        && member.Status is ConsulMemberStatus.Failed or ConsulMemberStatus.Left
        && matcher.Pod(member) is null
        && !observation.Pods.Any(pod =>
            pod.Name == member.Name || (pod.AgentNodeId is not null && pod.AgentNodeId == member.NodeId)
        )
        && IsUnusedName(member.Name, observation.Workload);

    // A virtual machine can be named like a Pod. A server of the set has left a volume behind, or had an address like
    // those of the others.
    private static bool IsOutside(ObservedMember member, PetSetObservation observation, ServerMatcher matcher) =>
        member.Status == ConsulMemberStatus.Failed
        && !(
            PetName.Ordinal(member.Name, observation.Workload.Name) is { } ordinal
            && observation.Claims.Any(claim => claim.Ordinal == ordinal)
        )
        && !observation
            .Pods.Select(matcher.Member)
            .Any(other =>
                other?.Port == member.Port
                && NetworkAddress.Parse(other.Address)?.IsNear(NetworkAddress.Parse(member.Address)) == true
            );

    // Two StatefulSets of one name, for example in two Kubernetes clusters, can share the ordinals of a Consul cluster.
    private static bool SharesNames(PetSetObservation observation, ServerMatcher matcher) =>
        observation.Consul!.Members.Any(member =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            && matcher.Pod(member) is null
            && PetName.Ordinal(member.Name, observation.Workload.Name) is { } ordinal
            && !observation.Workload.Wants(ordinal)
        );

    private static bool IsUnusedName(string name, ObservedWorkload workload) =>
        workload.Kind switch
        {
            // With the host's network, a member has the name of its node, and the DaemonSet can return to that node.
            PetSetKind.DaemonSet => !workload.HostNetwork && PetName.IsFromDaemonSet(name, workload.Name),
            _ => PetName.Ordinal(name, workload.Name) is { } ordinal && !workload.Wants(ordinal),
        };

    // The leader removes such peers itself as soon as Autopilot sees them, unless MinQuorum forbids it (raft-autopilot,
    // reconcile.go). What two observations show stays. Consul names these peers "(unknown)".
    private static IEnumerable<StalePet> StalePeers(
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    )
    {
        if (consul.Leader is null || consul.PeersAreStale)
        {
            return [];
        }

        return consul
            .Peers!.Where(peer =>
                !peer.IsLeader
                && !consul.Members.Any(member => member.NodeId == peer.Id)
                && matcher.Health(peer.Id) is not { Healthy: true }
                && !observation.Pods.Any(pod => pod.AgentNodeId == peer.Id)
                && !observation.Pods.Any(pod => pod.Running && matcher.Member(pod) is null)
            )
            .Select(peer =>
            {
                // A server that returned without its data has a new ID, but Raft reports the old ID under the same
                // name.
                bool isUnclear =
                    !peer.IsNamed
                    || observation.Pods.Any(pod => pod.Name == peer.Name)
                    || !IsUnusedName(peer.Name, observation.Workload);
                return ToStale(
                    observation,
                    StalePetKind.RaftPeer,
                    isUnclear ? peer.Id : peer.Name,
                    "in Raft, but not in gossip"
                ) with
                {
                    NodeId = peer.Id,
                    Address = peer.Address,
                };
            });
    }

    // Removing a LAN member also removes its WAN entry, so only an entry without a LAN member is listed.
    private static IEnumerable<StalePet> StaleWanMembers(PetSetObservation observation, ObservedConsul consul)
    {
        string datacenter = consul.Members.FirstOrDefault(static member => member.IsServer)?.Datacenter ?? string.Empty;
        string suffix = "." + datacenter;
        return (consul.WanMembers ?? [])
            .Where(member =>
                member.Status is ConsulMemberStatus.Failed or ConsulMemberStatus.Left
                && datacenter.Length > 0
                && member.Name.EndsWith(suffix, StringComparison.Ordinal)
            )
            .Where(member =>
                LanName(member, suffix) is var name
                && IsUnusedName(name, observation.Workload)
                && !consul.Members.Any(lan =>
                    lan.Name == name || (member.NodeId is not null && lan.NodeId == member.NodeId)
                )
                && !observation.Pods.Any(pod => pod.Name == name)
            )
            .Select(member =>
                ToStale(observation, StalePetKind.WanMember, member, Reason(member, ", is not in the LAN pool"))
            );
    }

    private static string LanName(ObservedMember member, string suffix) => member.Name[..^suffix.Length];

    // Somebody can have scaled the set down with its voters. The others can need their data, so only a leader proves
    // that a volume is unused.
    private static IEnumerable<StalePet> StaleVolumes(
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    ) =>
        observation
            .Claims.Where(claim =>
                consul is { Leader: not null, PeersAreStale: false }
                && !NeedsOldVolumes(observation.Workload)
                && claim is { Ordinal: { } ordinal, Deleting: false }
                && !observation.Workload.Wants(ordinal)
                && !observation.Pods.Any(pod => pod.Claims.Contains(claim.Name))
                && !CanBePeer(
                    FormattableString.Invariant($"{observation.Workload.Name}-{ordinal}"),
                    observation,
                    consul,
                    matcher
                )
            )
            .Select(claim =>
                ToStale(
                    observation,
                    StalePetKind.Volume,
                    claim.Name,
                    FormattableString.Invariant($"the set has no ordinal {claim.Ordinal}, and no Pod mounts the volume")
                )
            );

    private static bool NeedsOldVolumes(ObservedWorkload workload) =>
        workload is { Replicas: 0 } or { Repaired: not null } or { HasOperation: true, Operation: null }
        || workload.Operation is { Kind: OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume };

    // Raft finds the name of a peer by its address, which another server can have now. Gossip knows it by ID.
    private static bool CanBePeer(
        string server,
        PetSetObservation observation,
        ObservedConsul consul,
        ServerMatcher matcher
    ) =>
        consul
            .Peers!.Where(peer =>
                !observation.Pods.Any(pod => pod.AgentNodeId == peer.Id || matcher.Member(pod)?.NodeId == peer.Id)
            )
            .Select(peer => consul.Members.FirstOrDefault(member => member.NodeId == peer.Id)?.Name)
            .Any(name => name is null || name == server || observation.Workload.HostNetwork);

    private static StalePet ToStale(PetSetObservation observation, string kind, ObservedMember member, string reason) =>
        ToStale(observation, kind, member.Name, reason) with
        {
            NodeId = member.NodeId,
            Address = FormattableString.Invariant($"{member.Address}:{member.Port}"),
            MemberStatus = member.Status.ToString(),
        };

    public static StalePet ToStale(PetSetObservation observation, string kind, string name, string reason) =>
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

    private static string Reason(ObservedMember member, string detail = "") =>
        $"{(member.Status == ConsulMemberStatus.Left ? "left" : "failed")}{detail}, and no Pod has its name";
}
