namespace ConsulPets.Observing;

/// <summary>Which servers of a set still have data, and whether they can elect a leader.</summary>
internal sealed class Survivors
{
    private const int VoterRank = 0;
    private const int ReadReplicaRank = 1;

    private readonly ObservedServer[] voters;

    public Survivors(PetSetObservation set)
    {
        // A repaired server has the same log as before, but fewer peers.
        ServersWithData =
        [
            .. set
                .Servers.Where(static server => server.HasData)
                .OrderByDescending(static server => server.Log)
                .ThenBy(static server => server.Peers)
                .ThenBy(static server => server.Member is { IsReadReplica: true } ? ReadReplicaRank : VoterRank),
        ];
        EmptyServers = [.. set.Servers.Where(static server => !server.HasData).Select(static server => server.Pod)];
        voters =
        [
            .. ServersWithData.Where(server =>
                server.NodeId is null || NewestServer!.Voters.Count == 0 || NewestServer.Voters.Contains(server.NodeId)
            ),
        ];
        SizeForAllVoters = FindSizeForAllVoters(set);
        RecoverableServers =
        [
            .. FindRecoverableServers(set)
                .Except(set.LostServers, StringComparer.OrdinalIgnoreCase)
                .Order(PodNameComparer.Instance),
        ];
    }

    /// <summary>The servers with data, those with the newest log first.</summary>
    public IReadOnlyList<ObservedServer> ServersWithData { get; }

    public IReadOnlyList<string> EmptyServers { get; }

    /// <summary>
    /// The servers that do not respond but can have data. Those outside the set have the name of the member or, if it
    /// is unknown, the node ID.
    /// </summary>
    public IReadOnlyList<string> RecoverableServers { get; }

    /// <summary>Whether none of the <see cref="RecoverableServers"/> has a known name.</summary>
    public bool AreOnlyNodeIdsKnown => !RecoverableServers.Except(FindMissingVoterIds()).Any();

    /// <summary>
    /// The size that starts the voters that were scaled away, on their volumes. Null if there are none, so that a
    /// larger set does not help.
    /// </summary>
    public int? SizeForAllVoters { get; }

    public ObservedServer? NewestServer => ServersWithData.Count > 0 ? ServersWithData[0] : null;

    /// <summary>The number of voters before the loss.</summary>
    public int Voters
    {
        get
        {
            if (NewestServer is not { } server)
            {
                return 0;
            }

            return server.Voters.Count > 0 ? server.Voters.Count : server.Peers;
        }
    }

    public int RequiredVoters => RaftQuorum.Majority(Voters);

    /// <summary>The voters that respond and have data.</summary>
    public int RunningVoters => voters.Length;

    /// <summary>
    /// Whether a majority of the voters is in one gossip pool. Without the permission to read gossip, they are assumed
    /// to be.
    /// </summary>
    public bool AreJoined => voters.Any(SeesMajorityInGossip);

    /// <summary>
    /// The servers with data of another cluster: a Raft configuration changes one server at a time, so two of one
    /// cluster overlap.
    /// </summary>
    public IReadOnlyList<string> ServersOfOtherCluster =>
        [
            .. ServersWithData
                .Where(server =>
                    server.Voters.Count > 0
                    && NewestServer!.Voters.Count > 0
                    && !server.Voters.Intersect(NewestServer.Voters).Any()
                )
                .Select(static server => server.Pod),
        ];

    /// <summary>The number of groups of servers whose Raft configurations do not overlap.</summary>
    public int ClusterCount
    {
        get
        {
            var knownVoters = new HashSet<string>();
            int count = 0;
            foreach (ObservedServer server in ServersWithData.Where(static server => server.Voters.Count > 0))
            {
                count += knownVoters.Overlaps(server.Voters) ? 0 : 1;
                knownVoters.UnionWith(server.Voters);
            }

            return count;
        }
    }

    private bool SeesMajorityInGossip(ObservedServer server)
    {
        if (server.AliveMemberIds is not { } aliveIds)
        {
            return true;
        }

        int aliveVoters = voters.Count(voter => voter.NodeId is null || aliveIds.Contains(voter.NodeId));
        return aliveVoters >= RequiredVoters;
    }

    private int? FindSizeForAllVoters(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        if (NewestServer is null || workload is not { Kind: PetSetKind.StatefulSet, Replicas: > 0 })
        {
            return null;
        }

        // A voter without a known name can be the server of any volume that the set has used. Servers that return are
        // not voters at first.
        string?[] missingNames =
        [
            .. FindMissingVoterIds().Select(id => workload.HostNetwork ? null : FindMemberName(id)),
        ];
        int unnamedVoters =
            NewestServer.Voters.Count > 0
                ? missingNames.Count(static name => name is null)
                : Voters - ServersWithData.Count;
        int podsWithoutKnownData = set.Pods.Count(pod => ServersWithData.All(server => server.Pod != pod.Name));
        bool hasUnnamedVoterWithoutPod = unnamedVoters > podsWithoutKnownData;
        int sizeInOperation = Math.Max(workload.Operation?.FromReplicas ?? 0, workload.Operation?.TargetReplicas ?? 0);
        int largestKnownSize = Math.Max(Voters, sizeInOperation);

        int[] unusedVolumeIndexes =
        [
            .. set
                .Claims.Where(static claim => claim.Ordinal is not null && HasVolume(claim))
                .Where(claim => set.Pods.All(pod => !pod.Claims.Contains(claim.Name)))
                .Select(claim => claim.Ordinal!.Value - workload.FirstOrdinal)
                .Where(index => index >= workload.Replicas),
        ];
        int[] voterIndexes = [.. unusedVolumeIndexes.Where(CanBeVoter)];
        if (voterIndexes.Length == 0)
        {
            return null;
        }

        // Servers that left Raft while the set was scaled down belong to the set too. Gossip still knows them.
        IEnumerable<int> memberIndexes = unusedVolumeIndexes.Where(index =>
            NewestServer.Members.Any(member => member.Name == GetPodName(index))
        );
        return memberIndexes.Concat(voterIndexes).Max() + 1;

        bool CanBeVoter(int index) =>
            missingNames.Contains(GetPodName(index)) || (hasUnnamedVoterWithoutPod && index < largestKnownSize);

        string GetPodName(int index) => FormattableString.Invariant($"{workload.Name}-{workload.FirstOrdinal + index}");
    }

    // Every missing voter needs an explanation: it has lost its data, or an empty server has replaced it. Otherwise, it
    // can return.
    private IEnumerable<string> FindRecoverableServers(PetSetObservation set)
    {
        ObservedPod[] unresponsivePods = [.. set.Pods.Where(pod => set.Servers.All(server => server.Pod != pod.Name))];
        IEnumerable<string> podsWithVolume = unresponsivePods
            .Where(pod => !HasLostVolume(set, pod))
            .Select(static pod => pod.Name);

        // With the host's network, a member has the name of its node.
        IEnumerable<string?> namesInSet = set
            .Pods.SelectMany(pod => new[] { pod.Name, set.Workload.HostNetwork ? pod.Node : null })
            .Concat(set.Servers.Select(static server => server.Member?.Name));
        string[] missingIds = FindMissingVoterIds();
        IEnumerable<string> votersOutsideSet = missingIds.Select(FindMemberName).Except(namesInSet).OfType<string>();
        string[] serverNames = [.. podsWithVolume.Union(FindServersWithOnlyVolume(set)).Union(votersOutsideSet)];

        int lostVolumes = unresponsivePods.Count(pod => HasLostVolume(set, pod));
        int explainedVoters = serverNames.Length + EmptyServers.Count + lostVolumes;
        if (missingIds.Length <= explainedVoters)
        {
            return serverNames;
        }

        // Gossip forgets a voter when another server gets its name.
        return serverNames.Concat(missingIds.Where(id => FindMemberName(id) is null));
    }

    private IEnumerable<string> FindServersWithOnlyVolume(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        foreach (int ordinal in set.Claims.Select(static claim => claim.Ordinal).OfType<int>())
        {
            bool hasVolume = set.Claims.Any(claim => claim.Ordinal == ordinal && HasVolume(claim));
            bool hasPod = set.Pods.Any(pod => pod.FindOrdinal(workload) == ordinal);

            // A smaller set keeps the volumes of the servers that it removed from Raft.
            bool canBeVoter = workload.IncludesOrdinal(ordinal) || Voters > workload.Replicas;
            if (hasVolume && !hasPod && canBeVoter)
            {
                yield return FormattableString.Invariant($"{workload.Name}-{ordinal}");
            }
        }
    }

    private string[] FindMissingVoterIds()
    {
        IEnumerable<string> idsWithData = ServersWithData.Select(static server => server.NodeId ?? string.Empty);
        return NewestServer is null ? [] : [.. NewestServer.Voters.Except(idsWithData)];
    }

    private string? FindMemberName(string nodeId) =>
        NewestServer!.Members.FirstOrDefault(member => member.NodeId == nodeId)?.Name;

    // A claim without a volume was just created. On a lost node, Kubernetes does not complete the deletion of a claim.
    private static bool HasVolume(ObservedClaim claim) =>
        claim is { Deleting: false, Phase: not ("Pending" or "Lost") };

    private static bool HasLostVolume(PetSetObservation set, ObservedPod pod)
    {
        if (pod.FindOrdinal(set.Workload) is not { } ordinal)
        {
            return false;
        }

        ObservedClaim[] claims = [.. set.Claims.Where(claim => claim.Ordinal == ordinal)];
        return claims.Length > 0 && !claims.Any(HasVolume);
    }
}
