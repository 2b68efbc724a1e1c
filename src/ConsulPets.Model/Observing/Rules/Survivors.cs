namespace ConsulPets.Observing;

/// <summary>Which servers of a set still have data, and whether they can elect a leader.</summary>
internal sealed class Survivors
{
    private readonly ObservedServer[] voters;

    public Survivors(PetSetObservation set)
    {
        // A repaired server has the same log as before, but fewer peers.
        WithData =
        [
            .. set
                .Servers.Where(static server => server.HasData)
                .OrderByDescending(static server => server.Log)
                .ThenBy(static server => server.Peers)
                .ThenBy(static server => server.Member?.IsReadReplica == true),
        ];
        Empty = [.. set.Servers.Where(static server => !server.HasData).Select(static server => server.Pod)];
        voters =
        [
            .. WithData.Where(server =>
                server.NodeId is null || Newest!.Voters.Count == 0 || Newest.Voters.Contains(server.NodeId)
            ),
        ];
        SizeWithAll = SizeToReturn(set);
        CanReturn =
        [
            .. Returning(set).Except(set.LostServers, StringComparer.OrdinalIgnoreCase).Order(PetNameOrder.Instance),
        ];
    }

    /// <summary>The servers with data, those with the newest log first.</summary>
    public IReadOnlyList<ObservedServer> WithData { get; }

    public IReadOnlyList<string> Empty { get; }

    /// <summary>
    /// The servers that do not respond but can have data. Those outside the set have the name of the member or, if it
    /// is unknown, the node ID.
    /// </summary>
    public IReadOnlyList<string> CanReturn { get; }

    /// <summary>
    /// The size that starts the voters that were scaled away, on their volumes. Null if there are none, so that a
    /// larger set does not help.
    /// </summary>
    public int? SizeWithAll { get; }

    public ObservedServer? Newest => WithData.Count > 0 ? WithData[0] : null;

    /// <summary>The number of voters before the loss.</summary>
    public int Voters =>
        Newest is not { } newest ? 0
        : newest.Voters.Count > 0 ? newest.Voters.Count
        : newest.Peers;

    public int Required => RaftQuorum.Majority(Voters);

    /// <summary>The voters that respond and have data.</summary>
    public int Present => voters.Length;

    /// <summary>
    /// Whether a majority of the voters is in one gossip pool. Without the permission to read gossip, they are assumed
    /// to be.
    /// </summary>
    public bool AreJoined =>
        voters.Any(server =>
            server.Alive is not { } alive
            || voters.Count(other => other.NodeId is null || alive.Contains(other.NodeId)) >= Required
        );

    /// <summary>
    /// The servers with data of another cluster: a Raft configuration changes one server at a time, so two of one
    /// cluster overlap.
    /// </summary>
    public IReadOnlyList<string> Strangers =>
        [
            .. WithData
                .Where(server =>
                    server.Voters.Count > 0 && Newest!.Voters.Count > 0 && !server.Voters.Intersect(Newest.Voters).Any()
                )
                .Select(static server => server.Pod),
        ];

    private int? SizeToReturn(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        if (Newest is null || workload is not { Kind: PetSetKind.StatefulSet, Replicas: > 0 })
        {
            return null;
        }

        // A voter without a known name can be the server of any volume that the set has used. Servers that return are
        // not voters at first.
        string[] missing = [.. Newest.Voters.Except(WithData.Select(static server => server.NodeId ?? string.Empty))];
        string?[] names =
        [
            .. missing.Select(id =>
                workload.HostNetwork ? null : Newest.Members.FirstOrDefault(member => member.NodeId == id)?.Name
            ),
        ];
        int unnamed = Newest.Voters.Count > 0 ? names.Count(static name => name is null) : Voters - WithData.Count;
        int size = new[]
        {
            Voters,
            workload.Operation?.FromReplicas ?? 0,
            workload.Operation?.TargetReplicas ?? 0,
        }.Max();
        int silent = set.Pods.Count(pod => WithData.All(server => server.Pod != pod.Name));
        int[] places =
        [
            .. set
                .Claims.Where(claim =>
                    claim is { Ordinal: not null, Deleting: false, Phase: not ("Pending" or "Lost") }
                    && set.Pods.All(pod => !pod.Claims.Contains(claim.Name))
                )
                .Select(claim => claim.Ordinal!.Value - workload.FirstOrdinal)
                .Where(index => index >= workload.Replicas),
        ];
        int[] voters = [.. places.Where(index => names.Contains(NameAt(index)) || (unnamed > silent && index < size))];

        // Servers that have left Raft on the way belong to the set too. Gossip still knows them.
        return voters.Length == 0
            ? null
            : places.Where(index => Newest.Members.Any(member => member.Name == NameAt(index))).Concat(voters).Max()
                + 1;

        string NameAt(int index) => FormattableString.Invariant($"{workload.Name}-{workload.FirstOrdinal + index}");
    }

    // Every missing voter needs an explanation: it has lost its data, or an empty server has replaced it. Otherwise, it
    // can return.
    private IEnumerable<string> Returning(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        ObservedPod[] silent = [.. set.Pods.Where(pod => set.Servers.All(server => server.Pod != pod.Name))];
        IEnumerable<string> withoutPod = set
            .Claims.Select(static claim => claim.Ordinal)
            .OfType<int>()
            .Where(ordinal => HasVolume(ordinal) && !set.Pods.Any(pod => pod.OrdinalIn(workload) == ordinal))
            // A smaller set keeps the volumes of the servers that it removed from Raft.
            .Where(ordinal => workload.Wants(ordinal) || Voters > workload.Replicas)
            .Select(ordinal => FormattableString.Invariant($"{workload.Name}-{ordinal}"));

        // With the host's network, a member has the name of its node.
        IEnumerable<string?> own = set
            .Pods.SelectMany(pod => new[] { pod.Name, workload.HostNetwork ? pod.Node : null })
            .Concat(set.Servers.Select(static server => server.Member?.Name));
        string[] missing =
        [
            .. Newest?.Voters.Except(WithData.Select(static server => server.NodeId ?? string.Empty)) ?? [],
        ];
        string[] found =
        [
            .. silent
                .Where(pod => !HasLostVolume(pod))
                .Select(static pod => pod.Name)
                .Union(withoutPod)
                .Union(missing.Select(Name).Except(own).OfType<string>()),
        ];

        // Gossip forgets a voter when another server gets its name.
        return missing.Length > found.Length + Empty.Count + silent.Count(HasLostVolume)
            ? found.Concat(missing.Where(id => Name(id) is null))
            : found;

        string? Name(string id) => Newest!.Members.FirstOrDefault(member => member.NodeId == id)?.Name;

        // A claim without a volume was just created. On a lost node, Kubernetes does not complete the deletion of a
        // claim.
        bool HasVolume(int? ordinal) =>
            set.Claims.Any(claim =>
                claim.Ordinal == ordinal && claim is { Deleting: false, Phase: not ("Pending" or "Lost") }
            );

        bool HasLostVolume(ObservedPod pod) =>
            pod.OrdinalIn(workload) is { } ordinal
            && set.Claims.Any(claim => claim.Ordinal == ordinal)
            && !HasVolume(ordinal);
    }
}
