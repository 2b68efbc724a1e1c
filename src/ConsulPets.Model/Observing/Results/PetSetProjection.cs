namespace ConsulPets.Observing;

/// <summary>Converts an observation to the objects that the cmdlets return.</summary>
internal static class PetSetProjection
{
    private const string NotReady = "Consul has started, but a readiness probe fails or the node is not ready.";

    public static ConsulPetSet ToPetSet(this PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        ObservedConsul? consul = observation.Consul;
        var matcher = new ServerMatcher(observation);
        RaftQuorum? quorum = consul?.Quorum;
        (string status, string message) = PetSetHealth.Of(observation, matcher);
        ObservedPeer? leader = consul?.Leader;
        return new ConsulPetSet
        {
            Name = workload.Name,
            Namespace = workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Kind = workload.Kind.ToString(),
            Replicas = workload.Replicas,
            // The count in the status of the workload is updated later than the Pods.
            Ready = observation.Pods.Count(static pod => pod.Ready),
            Image = workload.Image,
            Version = consul
                ?.Members.FirstOrDefault(member => member.NodeId is not null && member.NodeId == leader?.Id)
                ?.Build
                ?? consul
                    ?.Members.Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
                    .Select(static member => member.Build)
                    .OrderBy(static build =>
                        Version.TryParse(build.Split('-', '+')[0], out Version? version) ? version : null
                    )
                    .FirstOrDefault(),
            Datacenter = consul?.Datacenter,
            Leader = observation.LeaderName(),
            Voters = quorum?.Voters,
            HealthyVoters = quorum?.HealthyVoters,
            FailureTolerance = quorum is null ? null : Math.Max(0, quorum.Tolerance),
            Stale = consul is null ? null : StaleRules.Find(observation).Count,
            Status = status,
            Message = message,
            Operation = UnfinishedOperation.Describe(workload),
            Created = workload.Created.LocalDateTime,
            Resources = workload.Resources,
            Settings = observation.Settings,
            PausedAfter = workload.Operation?.PausedAfter,
        };
    }

    /// <summary>
    /// Returns the name of the leader's Pod, or else its name in Consul. On the host's network, Consul uses the name of
    /// the node.
    /// </summary>
    public static string? LeaderName(this PetSetObservation observation) =>
        observation.Consul is { Leader: { } leader } consul
            ? observation
                .Pods.FirstOrDefault(pod => ServerMatcher.MemberFor(pod, consul.Members)?.NodeId == leader.Id)
                ?.Name
                ?? leader.Name
            : null;

    public static IReadOnlyList<ConsulPet> ToPets(this PetSetObservation observation)
    {
        var matcher = new ServerMatcher(observation);
        return [.. observation.Pods.Select(pod => ToPet(observation, matcher, pod))];
    }

    /// <param name="wan">True for the WAN pool, which the observation must include.</param>
    public static IReadOnlyList<ConsulMember> ToMembers(this PetSetObservation observation, bool wan = false)
    {
        if (observation.Consul is not { } consul)
        {
            return [];
        }

        var matcher = new ServerMatcher(observation);
        return
        [
            .. ToMembers(consul, wan)
                .Select(member =>
                    member with
                    {
                        Namespace = observation.Workload.Namespace,
                        Context = observation.Context,
                        KubeConfig = observation.KubeConfig,
                        PetSet = observation.Workload.Name,
                        Pod = consul.Members.FirstOrDefault(lan =>
                            lan.Name == member.Name || (wan && lan.NodeId == member.NodeId)
                        )
                            is { } known
                            ? matcher.Pod(known)?.Name
                            : null,
                    }
                ),
        ];
    }

    public static IReadOnlyList<ConsulMember> ToMembers(ObservedConsul consul, bool wan = false)
    {
        Dictionary<string, ObservedPeer>? peers = consul.Peers?.ToDictionary(
            static peer => peer.Id,
            StringComparer.Ordinal
        );
        string? datacenter = consul.Members.Count > 0 ? consul.Members[0].Datacenter : null;
        return
        [
            .. ((wan ? consul.WanMembers : consul.Members) ?? [])
                .OrderBy(static member => member.Name, PetNameOrder.Instance)
                .Select(member =>
                {
                    ObservedPeer? peer = member.NodeId is null ? null : peers?.GetValueOrDefault(member.NodeId);

                    // Each datacenter has its own Raft configuration.
                    bool isKnown = peers is not null && (!wan || member.Datacenter == datacenter);
                    return new ConsulMember
                    {
                        Name = member.Name,
                        Address = member.Address,
                        Port = member.Port,
                        Status = member.Status.ToString(),
                        Type = member.IsServer ? "Server" : "Client",
                        Build = member.Build,
                        Protocol = member.Protocol,
                        Datacenter = member.Datacenter,
                        NodeId = member.NodeId,
                        IsLeader = isKnown ? peer?.IsLeader ?? false : null,
                        IsVoter = isKnown ? peer?.IsVoter ?? false : null,
                        Tags = member.Tags,
                    };
                }),
        ];
    }

    public static IReadOnlyList<ConsulRaftPeer> ToRaftPeers(this PetSetObservation observation)
    {
        if (observation.Consul is not { } consul)
        {
            return [];
        }

        var matcher = new ServerMatcher(observation);
        return
        [
            .. ToRaftPeers(consul)
                .Select(peer =>
                    peer with
                    {
                        Namespace = observation.Workload.Namespace,
                        Context = observation.Context,
                        KubeConfig = observation.KubeConfig,
                        PetSet = observation.Workload.Name,
                        Pod = consul.Members.FirstOrDefault(member => member.NodeId == peer.NodeId) is { } member
                            ? matcher.Pod(member)?.Name
                            : null,
                    }
                ),
        ];
    }

    public static IReadOnlyList<ConsulRaftPeer> ToRaftPeers(ObservedConsul consul)
    {
        return
        [
            .. (consul.Peers ?? [])
                .OrderBy(static peer => peer.Name, PetNameOrder.Instance)
                .Select(peer => new ConsulRaftPeer
                {
                    Name = peer.Name,
                    NodeId = peer.Id,
                    Address = peer.Address,
                    IsLeader = peer.IsLeader,
                    IsVoter = peer.IsVoter,
                    ProtocolVersion = peer.ProtocolVersion,
                    LastIndex = peer.LastIndex,
                    Datacenter = consul.Datacenter,
                    Known = consul.Members.Any(member => member.NodeId == peer.Id),
                }),
        ];
    }

    private static ConsulPet ToPet(PetSetObservation observation, ServerMatcher matcher, ObservedPod pod)
    {
        ObservedWorkload workload = observation.Workload;
        ObservedMember? member = matcher.Member(pod);
        return new ConsulPet
        {
            Name = pod.Name,
            PetSet = workload.Name,
            Namespace = workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Datacenter = observation.Consul?.Datacenter,
            Ordinal = pod.OrdinalIn(workload),
            Phase = pod.Phase,
            Status = pod.Problem?.Status ?? pod.Phase,
            Message =
                pod.Ready || pod.Deleting
                    ? null
                    : pod.Problem?.Message ?? pod.PhaseDetail ?? (pod.Running ? NotReady : null),
            Ready = pod.Ready,
            Restarts = pod.Restarts,
            Node = pod.Node,
            PodIP = pod.PodIP,
            NodeId = member?.NodeId,
            MemberStatus =
                observation.Consul is null && pod.Running
                    ? "Unknown"
                    : (member?.Status ?? ConsulMemberStatus.None).ToString(),
            RaftRole = matcher.Role(matcher.IdOf(pod)),
            StableSince = matcher.Health(matcher.IdOf(pod))?.StableSince?.LocalDateTime,
            Version = member?.Build,
            Image = pod.Image,
            Revision = pod.Revision,
            UpToDate = PetSetHealth.IsUpToDate(workload, pod),
            Volume = DataClaim(workload, pod),
            Created = pod.Created.LocalDateTime,
            IsCanary = workload.Operation?.PausedAfter == pod.Name,
        };
    }

    // A Pod can mount other claims too.
    private static string? DataClaim(ObservedWorkload workload, ObservedPod pod) =>
        pod.Claims.FirstOrDefault(claim =>
            workload.ClaimTemplates.Any(template => PetName.ClaimOrdinal(claim, template, workload.Name) is not null)
        ) ?? pod.Claims.FirstOrDefault();
}
