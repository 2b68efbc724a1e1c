namespace ConsulPets.Observing;

/// <summary>
/// The state of a pet set at one moment. The parts are read one after another. A decision that needs them to match
/// compares two observations.
/// </summary>
internal sealed record PetSetObservation
{
    /// <summary>How long other work can delay a step before the set must be observed again.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>When the state was read. Rules use it as the current time.</summary>
    public required DateTimeOffset ObservedAt { get; init; }

    /// <summary>Null inside a Pod.</summary>
    public string? Context { get; init; }

    /// <summary>Null if -KubeConfig was omitted.</summary>
    public string? KubeConfig { get; init; }

    public required ObservedWorkload Workload { get; init; }

    /// <summary>Sorted by ordinal, or by name in a DaemonSet.</summary>
    public required IReadOnlyList<ObservedPod> Pods { get; init; }

    /// <summary>
    /// All claims with a name from the claim templates, including those that no server uses. Without templates, the
    /// data claims of the Pods.
    /// </summary>
    public IReadOnlyList<ObservedClaim> Claims { get; init; } = [];

    /// <summary>Null if no server responded.</summary>
    public ObservedConsul? Consul { get; init; }

    /// <summary>When the health of a server last changed, which includes an election.</summary>
    public DateTimeOffset? LastServerChange => Consul?.Health?.Max(static health => health.StableSince);

    public bool HasClientAgents => Consul is not null && Consul.Members.Any(static member => !member.IsServer);

    /// <summary>
    /// What each responding server reports about itself. Only read if there is no leader, or if the command asks for
    /// it.
    /// </summary>
    public IReadOnlyList<ObservedServer> Servers { get; init; } = [];

    /// <summary>
    /// The other sets whose servers belong to the same Consul cluster. Only read if the command asks for them.
    /// </summary>
    public IReadOnlyList<ObservedNeighbor> Neighbors { get; init; } = [];

    /// <summary>The number of servers that other sets add to the Consul cluster.</summary>
    public int NeighborServers => Neighbors.Sum(static neighbor => neighbor.Workload.Replicas);

    /// <summary>
    /// The sets of the Consul cluster that are in the same namespace, sorted by name. One disruption budget can protect
    /// them.
    /// </summary>
    public IReadOnlyList<ObservedWorkload> SetsInNamespace =>
        [
            .. Neighbors
                .Select(static neighbor => neighbor.Workload)
                .Where(other => other.Namespace == Workload.Namespace)
                .Append(Workload)
                .OrderBy(static set => set.Name, StringComparer.Ordinal),
        ];

    /// <summary>The servers that will never return, according to the user.</summary>
    public IReadOnlyCollection<string> LostServers { get; init; } = [];

    /// <summary>Why the set is not healthy. Only searched for if the command asks for it.</summary>
    public Cause? Cause { get; init; }

    /// <summary>For the result only. Null if the module does not manage the settings.</summary>
    internal DeferredSettings? Settings { get; init; }

    /// <summary>Why no server responded.</summary>
    public string? ConsulProblem { get; init; }

    /// <summary>The error of the last server that was asked, if none responded.</summary>
    public ObservedFailure? ConsulFailure { get; init; }

    /// <summary>
    /// Why the set's own ACL token does not help. It matters only if Consul denies or hides something.
    /// </summary>
    public string? TokenProblem { get; init; }

    /// <summary>
    /// Why the set did not receive the token in the environment. Null if it did, or if there is none.
    /// </summary>
    public WithheldToken? WithheldToken { get; init; }

    /// <summary>The missing permission, if the observation tolerates it.</summary>
    public ObservedFailure? ConsulRefusal { get; init; }

    /// <summary>The missing permission, if the observation tolerates it.</summary>
    public ObservedFailure? ClaimsRefusal { get; init; }

    /// <summary>
    /// Whether the set has read replicas or standby servers, so that its size is not its number of voters.
    /// </summary>
    public bool HasNonVoters => Pods.Any(NeedsNoVote);

    /// <inheritdoc cref="ConsulVersions.DropsWritesAtStart"/>
    public bool CanDropWrites =>
        Consul is not null
        && Consul.Members.Any(static member =>
            member.IsServer && ConsulVersions.DropsWritesAtStart(ConsulBuild.Parse(member.Build)?.Number)
        );

    public IEnumerable<ObservedPod> PodsWithNeighbors =>
        Pods.Concat(Neighbors.SelectMany(static neighbor => neighbor.Pods));

    public int ExpectedVoters => CountExpectedVoters(Workload.Replicas, Pods);

    public int ExpectedVotersWithNeighbors =>
        CountExpectedVoters(Workload.Replicas + NeighborServers, PodsWithNeighbors);

    public bool IsRestrictedByAcls => Consul is { FilteredByAcls: true } or { IsDenied: true };

    public ObservedPod[] FindPods(Func<ObservedPod, bool> condition) => [.. Pods.Where(condition)];

    public bool NeedsNoVote(ObservedPod pod) => Consul is not null && Consul.NeedsNoVote(FindNodeId(pod));

    public bool IsReadReplica(ObservedPod pod) => Consul is not null && Consul.IsReadReplica(FindNodeId(pod));

    private string? FindNodeId(ObservedPod pod) => ServerMatcher.MatchMember(pod, Consul!.Members)?.NodeId;

    // A set of read replicas depends on the voters of other sets.
    private int CountExpectedVoters(int servers, IEnumerable<ObservedPod> pods)
    {
        int nonVoters = pods.Count(NeedsNoVote);
        if (nonVoters == 0)
        {
            return servers;
        }

        int currentVoters = Consul!.Quorum?.Voters ?? 0;
        return Math.Max(servers - nonVoters, Math.Max(currentVoters, 1));
    }
}

/// <summary>Another set in the same Consul cluster, for example one for each zone.</summary>
internal sealed record ObservedNeighbor(ObservedWorkload Workload, IReadOnlyList<ObservedPod> Pods);

/// <param name="Ordinal">Null if the name does not come from a claim template.</param>
internal sealed record ObservedClaim(string Name, int? Ordinal, string Phase, bool Deleting, string Uid = "")
{
    public string? StorageClass { get; init; }

    /// <summary>Whether its volume is being expanded.</summary>
    public bool IsGrowing { get; init; }

    /// <summary>Whether only Pods own it, so that Kubernetes deletes it together with them.</summary>
    public bool IsOwnedByPod { get; init; }

    /// <summary>Whether a person or a tool has created it, and not the controller of a StatefulSet.</summary>
    public bool IsSupplied { get; init; }

    /// <summary>Whether it asks for a volume that already has data, such as the copy of a snapshot.</summary>
    public bool HasSource { get; init; }

    /// <summary>The name of its PersistentVolume. Null if it has none yet.</summary>
    public string? Volume { get; init; }

    /// <summary>Whether its volume started empty. A provisioner names such a volume after the claim's UID.</summary>
    public bool HasNewVolume => !HasSource && Volume is not null && Volume.EndsWith(Uid, StringComparison.Ordinal);

    public AgentRecord? AgentRecord { get; init; }

    public DateTimeOffset? Created { get; init; }
}
