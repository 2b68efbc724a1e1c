namespace ConsulPets.Observing;

/// <summary>Converts an observation to the objects that the cmdlets return.</summary>
internal static class PetSetProjection
{
    private const string NotReadyMessage = "Consul has started, but a readiness probe fails or the node is not ready.";

    public static ConsulPetSet ToPetSet(this PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        ObservedConsul? consul = observation.Consul;
        var matcher = new ServerMatcher(observation);
        RaftQuorum? quorum = Voters.GetQuorum(observation);
        (string status, string message) = PetSetHealth.Evaluate(observation, matcher);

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
            Version = consul is null ? null : FindVersion(consul),
            Datacenter = consul?.Datacenter,
            Leader = observation.FindLeaderName(),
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
    public static string? FindLeaderName(this PetSetObservation observation)
    {
        if (observation.Consul is not { Leader: { } leader } consul)
        {
            return null;
        }

        ObservedPod? leaderPod = observation.Pods.FirstOrDefault(pod =>
            ServerMatcher.MatchMember(pod, consul.Members)?.NodeId == leader.Id
        );
        return leaderPod?.Name ?? leader.Name;
    }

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
                        Pod = FindPodName(member),
                    }
                ),
        ];

        string? FindPodName(ConsulMember member)
        {
            ObservedMember? lanMember = consul.Members.FirstOrDefault(candidate =>
                candidate.Name == member.Name || (wan && candidate.NodeId == member.NodeId)
            );
            return lanMember is null ? null : matcher.FindPod(lanMember)?.Name;
        }
    }

    public static IReadOnlyList<ConsulMember> ToMembers(ObservedConsul consul, bool wan = false)
    {
        Dictionary<string, ObservedPeer>? peers = consul.Peers?.ToDictionary(
            static peer => peer.Id,
            StringComparer.Ordinal
        );
        string? datacenter = consul.Members.Count > 0 ? consul.Members[0].Datacenter : null;
        IReadOnlyList<ObservedMember> members = (wan ? consul.WanMembers : consul.Members) ?? [];
        return [.. members.OrderBy(static member => member.Name, PodNameComparer.Instance).Select(ToMember)];

        ConsulMember ToMember(ObservedMember member)
        {
            ObservedPeer? peer = member.NodeId is null ? null : peers?.GetValueOrDefault(member.NodeId);

            // Each datacenter has its own Raft configuration.
            bool isRoleKnown = peers is not null && (!wan || member.Datacenter == datacenter);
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
                IsLeader = isRoleKnown ? peer is { IsLeader: true } : null,
                IsVoter = isRoleKnown ? peer is { IsVoter: true } : null,
                Tags = member.Tags,
            };
        }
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
                        Pod = FindPodName(peer),
                    }
                ),
        ];

        string? FindPodName(ConsulRaftPeer peer)
        {
            ObservedMember? member = consul.Members.FirstOrDefault(member => member.NodeId == peer.NodeId);
            return member is null ? null : matcher.FindPod(member)?.Name;
        }
    }

    public static IReadOnlyList<ConsulRaftPeer> ToRaftPeers(ObservedConsul consul)
    {
        return
        [
            .. (consul.Peers ?? [])
                .OrderBy(static peer => peer.Name, PodNameComparer.Instance)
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
        ObservedMember? member = matcher.FindMember(pod);
        return new ConsulPet
        {
            Name = pod.Name,
            PetSet = workload.Name,
            Namespace = workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Datacenter = observation.Consul?.Datacenter,
            Ordinal = pod.FindOrdinal(workload),
            Phase = pod.Phase,
            Status = pod.Problem?.Status ?? pod.Phase,
            Message = FindUnreadyReason(pod),
            Ready = pod.Ready,
            Restarts = pod.Restarts,
            Node = pod.Node,
            PodIP = pod.PodIP,
            NodeId = member?.NodeId,
            MemberStatus =
                observation.Consul is null && pod.Running
                    ? "Unknown"
                    : (member?.Status ?? ConsulMemberStatus.None).ToString(),
            RaftRole = matcher.GetRole(matcher.FindRaftId(pod)),
            StableSince = matcher.FindHealth(matcher.FindRaftId(pod))?.StableSince?.LocalDateTime,
            Version = member?.Build,
            Image = pod.Image,
            Revision = pod.Revision,
            UpToDate = PetSetHealth.IsUpToDate(workload, pod),
            Volume = FindDataClaim(workload, pod),
            Created = pod.Created.LocalDateTime,
            IsCanary = workload.Operation?.PausedAfter == pod.Name,
        };
    }

    private static string? FindUnreadyReason(ObservedPod pod)
    {
        if (pod.Ready || pod.Deleting)
        {
            return null;
        }

        string? reportedReason = pod.Problem?.Message ?? pod.PhaseDetail;
        return reportedReason is null && pod.Running ? NotReadyMessage : reportedReason;
    }

    // Returns the leader's version, or else the oldest running one. A version that cannot be parsed counts as oldest.
    private static string? FindVersion(ObservedConsul consul)
    {
        string? leaderId = consul.Leader?.Id;
        ObservedMember? leader = consul.Members.FirstOrDefault(member =>
            leaderId is not null && member.NodeId == leaderId
        );
        if (leader is not null)
        {
            return leader.Build;
        }

        string[] builds =
        [
            .. consul
                .Members.Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
                .Select(static member => member.Build),
        ];
        return builds.FirstOrDefault(static build => ParseVersion(build) is null) ?? builds.MinBy(ParseVersion);
    }

    private static Version? ParseVersion(string build) =>
        Version.TryParse(build.Split('-', '+')[0], out Version? version) ? version : null;

    // A Pod can mount other claims too.
    private static string? FindDataClaim(ObservedWorkload workload, ObservedPod pod) =>
        pod.Claims.FirstOrDefault(claim =>
            workload.ClaimTemplates.Any(template =>
                PodNaming.ParseClaimOrdinal(claim, template, workload.Name) is not null
            )
        ) ?? pod.Claims.FirstOrDefault();
}
