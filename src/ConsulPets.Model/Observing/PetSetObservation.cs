namespace ConsulPets.Observing;

/// <summary>
/// The state of a pet set at one moment. The parts are read one after another. A decision that needs them to match
/// compares two observations.
/// </summary>
internal sealed record PetSetObservation
{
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
    /// Whether the environment has a token that the set did not receive, because only -AllNamespaces found its
    /// namespace.
    /// </summary>
    public bool IsTokenWithheld { get; init; }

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

/// <summary>A StatefulSet or DaemonSet.</summary>
internal sealed record ObservedWorkload
{
    /// <summary>The annotation with <see cref="IncompleteRevisions"/>.</summary>
    public const string IncompleteAnnotation = "consulpets.io/incomplete-revisions";

    public required string Name { get; init; }

    public required string Namespace { get; init; }

    /// <summary>The namespace and the name, for messages.</summary>
    public string FullName => $"{Namespace}/{Name}";

    public required string Uid { get; init; }

    public required PetSetKind Kind { get; init; }

    /// <summary>Completes the commands that a message suggests.</summary>
    public CommandScope Scope { get; init; } = new();

    public required int Replicas { get; init; }

    /// <summary><c>spec.ordinals.start</c> (Kubernetes 1.26 and later).</summary>
    public int FirstOrdinal { get; init; }

    /// <summary>Null in a DaemonSet, whose status does not name it.</summary>
    public string? UpdateRevision { get; init; }

    /// <summary>The last revision with which all Pods were ready. With OnDelete, it can be outdated.</summary>
    public string? CompletedRevision { get; init; }

    /// <summary>Whether Pods below the partition are created from the newest revision too.</summary>
    public bool IsRolledOut { get; init; }

    /// <summary>
    /// The tool that applies the set from its own source, for example <c>the Helm release 'consul'</c>. Null if there
    /// is none.
    /// </summary>
    public string? Tool { get; init; }

    /// <summary>The GitOps controller that has marked the set. Its mode is unknown.</summary>
    public GitOpsController? Controller { get; init; }

    /// <summary>The name of the Helm release. Null if Helm did not install the set.</summary>
    public string? Release { get; init; }

    /// <summary>Whether the template is from HashiCorp's Helm chart.</summary>
    public bool IsFromChart => TemplateLabels.GetValueOrDefault("chart") == "consul-helm";

    /// <summary>The number of updated Pods. Null in a StatefulSet.</summary>
    public int? UpdatedPods { get; init; }

    /// <summary>Pods with a lower ordinal keep the previous revision.</summary>
    public int Partition { get; init; }

    /// <summary>Whether the controller has processed the latest change. If not, its status is outdated.</summary>
    public required bool ControllerIsCurrent { get; init; }

    /// <summary>If true, the members have the names of the nodes, not of the Pods.</summary>
    public bool HostNetwork { get; init; }

    /// <summary>The image of the Consul container.</summary>
    public required string Image { get; init; }

    /// <summary>The requests and limits of the Consul container, as JSON.</summary>
    public string Resources { get; init; } = "{}";

    /// <summary>The ConfigMap with the settings of the newest template. Null if the module did not name it.</summary>
    public string? SettingsConfigMap { get; init; }

    /// <summary>Whether a Pod of the newest template becomes ready only when its server votes.</summary>
    public bool IsReadyWhenVoting { get; init; }

    /// <summary>Whether the newest template has the start guard.</summary>
    public bool HasGuard { get; init; }

    /// <summary>
    /// The container of the template whose command deletes the data at each start. Null if there is none.
    /// </summary>
    public string? EmptiedBy { get; init; }

    /// <summary>Whether a command in the template sets or deletes the node ID.</summary>
    public bool ChoosesNodeId { get; init; }

    /// <summary>
    /// Whether <c>minReadySeconds</c> only stands for the time until a server votes. A longer time is a pause that the
    /// user wants.
    /// </summary>
    public bool WaitsOnlyForVote { get; init; }

    /// <summary>Whether Kubernetes creates a Pod only when the previous ones are ready.</summary>
    public bool StartsInOrder { get; init; }

    /// <summary>Whether the update strategy is OnDelete.</summary>
    public bool IsOnDelete { get; init; }

    /// <summary>The headless Service.</summary>
    public string? ServiceName { get; init; }

    public IReadOnlyList<string> ClaimTemplates { get; init; } = [];

    /// <summary>
    /// Whether Kubernetes deletes the claims of removed servers
    /// (<c>persistentVolumeClaimRetentionPolicy.whenScaled</c>).
    /// </summary>
    public bool DeletesClaimsWhenScaled { get; init; }

    /// <summary>The label selector of the Pods, as text.</summary>
    public required string Selector { get; init; }

    public IReadOnlyDictionary<string, string> TemplateLabels { get; init; } = new Dictionary<string, string>();

    /// <summary>The labels of the Pods that never change, because the selector contains them.</summary>
    public IReadOnlyDictionary<string, string> SelectedLabels =>
        TemplateLabels.Where(label => Selector.Split(',').Contains($"{label.Key}={label.Value}")).ToDictionary();

    /// <summary>Where commands find the token, certificates, and keys.</summary>
    public CredentialReferences Credentials { get; init; } = new();

    /// <summary>The Secret with the ACL token, if an annotation names it.</summary>
    public string? TokenSecret { get; init; }

    /// <summary>The ConfigMap with the CA certificates, if an annotation names it.</summary>
    public string? CAConfigMap { get; init; }

    /// <summary>Null unless a security feature is on but not required yet.</summary>
    public ProtectionStages? Protection { get; init; }

    /// <summary>Null unless Protect-ConsulPetSet is running, or was interrupted.</summary>
    public ProtectionGoal? PendingProtection { get; init; }

    public UpgradeSnapshot? UpgradeSnapshot { get; init; }

    /// <summary>The annotation of an unfinished restore.</summary>
    public string? Restore { get; init; }

    /// <summary>
    /// The state of an unfinished operation, or of a suspended set. Null if there is none, or if this version of the
    /// module cannot read it.
    /// </summary>
    public OperationState? Operation { get; init; }

    /// <summary>Whether an annotation records an operation.</summary>
    public bool HasOperation { get; init; }

    /// <summary>
    /// The server that an unfinished repair makes the leader. It can form its own cluster when it restarts.
    /// </summary>
    public string? RepairSurvivor { get; init; }

    /// <summary>Whether ConsulPets created it, according to the label <c>app.kubernetes.io/managed-by</c>.</summary>
    public bool IsCreatedByModule { get; init; }

    public required DateTimeOffset Created { get; init; }

    /// <summary>When a client last wrote its specification. Null if unknown.</summary>
    public DateTimeOffset? ChangedAt { get; init; }

    /// <summary>The names of the revisions that a command has replaced before their rollout was complete.</summary>
    public IReadOnlyList<string> IncompleteRevisions { get; init; } = [];

    public bool Deleting { get; init; }

    /// <summary>Empty in a DaemonSet.</summary>
    public IEnumerable<int> DesiredOrdinals =>
        Kind == PetSetKind.StatefulSet ? Enumerable.Range(FirstOrdinal, Replicas) : [];

    public bool IncludesOrdinal(int ordinal) => DesiredOrdinals.Contains(ordinal);
}

/// <param name="Ordinal">Null if the name does not come from a claim template.</param>
internal sealed record ObservedClaim(string Name, int? Ordinal, string Phase, bool Deleting, string Uid = "")
{
    public string? StorageClass { get; init; }

    /// <summary>Whether its volume is being expanded.</summary>
    public bool IsGrowing { get; init; }

    /// <summary>Whether only Pods own it, so that Kubernetes deletes it together with them.</summary>
    public bool IsOwnedByPod { get; init; }

    public DateTimeOffset? Created { get; init; }
}

/// <summary>The state of Consul, as one agent reports it.</summary>
internal sealed record ObservedConsul
{
    /// <summary>The Pod or address of the agent.</summary>
    public required string AnsweredBy { get; init; }

    public required IReadOnlyList<ObservedMember> Members { get; init; }

    /// <summary>Null if the observation does not include the WAN.</summary>
    public IReadOnlyList<ObservedMember>? WanMembers { get; init; }

    /// <summary>The Raft configuration. Null if unknown.</summary>
    public IReadOnlyList<ObservedPeer>? Peers { get; init; }

    /// <summary>
    /// Whether the Raft configuration comes from a server without a leader, so that it can be outdated.
    /// </summary>
    public bool PeersAreStale { get; init; }

    /// <summary>Autopilot's health report. Null if unknown.</summary>
    public IReadOnlyList<ObservedServerHealth>? Health { get; init; }

    /// <summary>
    /// The IDs of the servers in each redundancy zone (Consul Enterprise). Only read if a server does not vote.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<string>> Zones { get; init; } = [];

    /// <summary>The number of servers that do not vote because another server in their zone does.</summary>
    public int Standbys => Peers?.Count(peer => IsStandby(peer.Id)) ?? 0;

    /// <summary>Whether ACLs hid some results.</summary>
    public bool FilteredByAcls { get; init; }

    /// <summary>Why Raft or Autopilot could not be read.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the token cannot read Raft or Autopilot.</summary>
    public bool IsDenied { get; init; }

    /// <summary>Whether the agent does not know the set's token, at least not yet.</summary>
    public bool IsTokenUnknown { get; init; }

    /// <summary>The leader's address according to the agent. Reading it requires no permission.</summary>
    public string? LeaderAddress { get; init; }

    /// <summary>The members that the leader's own agent reports as leaving. Empty if it was not asked.</summary>
    public IReadOnlyList<string> ReportedAsLeavingByLeader { get; init; } = [];

    public string? Datacenter =>
        Members.FirstOrDefault(static member => member is { IsServer: true, Datacenter.Length: > 0 })?.Datacenter;

    public bool HasLeader => Leader is not null || LeaderAddress is not null;

    public ObservedPeer? Leader => Peers?.FirstOrDefault(static peer => peer.IsLeader);

    /// <summary>Null if the Raft configuration is unknown.</summary>
    public RaftQuorum? Quorum =>
        Peers is null
            ? null
            : new RaftQuorum(
                Peers.Count(static peer => peer.IsVoter),
                Peers.Count(peer => peer.IsVoter && IsHealthy(peer.Id))
            );

    /// <summary>
    /// Returns whether Autopilot reports a server as healthy or, if Autopilot's report is missing, whether it is alive
    /// in gossip.
    /// </summary>
    public bool IsHealthy(string id) =>
        Health is null
            ? Members.Any(member => member.NodeId == id && member.Status == ConsulMemberStatus.Alive)
            : Health.Any(server => server.Id == id && server.Healthy);

    /// <summary>Returns the version that a server reports in gossip. Null if it is unknown.</summary>
    public Version? FindVersion(string? id)
    {
        ObservedMember? member = Members.FirstOrDefault(member => id is not null && member.NodeId == id);
        return ConsulBuild.Parse(member?.Build)?.Number;
    }

    /// <summary>
    /// Returns whether a server runs a newer version than another one. As the leader, it could write entries that the
    /// other cannot read.
    /// </summary>
    public bool IsNewer(string? id, string? otherId)
    {
        Version? version = FindVersion(id);
        Version? otherVersion = FindVersion(otherId);
        return version is not null && otherVersion is not null && version > otherVersion;
    }

    /// <summary>Returns whether a server is in Raft, and votes if it is expected to.</summary>
    public bool HasExpectedRole(string? id)
    {
        bool isPeer = Peers is not null && Peers.Any(peer => peer.Id == id);
        return isPeer && (IsVoter(id) || NeedsNoVote(id));
    }

    public bool NeedsNoVote(string? id) => IsReadReplica(id) || IsStandby(id);

    public bool IsReadReplica(string? id) =>
        !IsVoter(id) && Members.Any(member => member.IsReadReplica && member.NodeId == id);

    private bool IsStandby(string? id) =>
        Zones.Any(zone => zone.Contains(id) && zone.Any(IsVoter)) && !IsVoter(id) && !IsReadReplica(id);

    private bool IsVoter(string? id) => Peers is not null && Peers.Any(peer => peer.Id == id && peer.IsVoter);
}

/// <param name="Name">The node name. In the WAN pool, the datacenter follows after a dot.</param>
internal sealed record ObservedMember(
    string Name,
    string Address,
    int Port,
    ConsulMemberStatus Status,
    IReadOnlyDictionary<string, string> Tags,
    int Protocol
)
{
    public string? NodeId => Tags.GetValueOrDefault("id") is { Length: > 0 } id ? id : null;

    public bool IsServer => Tags.GetValueOrDefault("role") == "consul";

    public bool IsEnterprise => Build.Contains("+ent", StringComparison.Ordinal);

    /// <summary>The Community edition can have these tags too, but promotes the server anyway.</summary>
    public bool IsReadReplica => (Tags.ContainsKey("read_replica") || Tags.ContainsKey("nonvoter")) && IsEnterprise;

    /// <summary>The address as Raft writes it: <c>10.244.1.7:8300</c>, or <c>[fd00::7]:8300</c>.</summary>
    public string? RaftAddress => Tags.GetValueOrDefault("port") is { Length: > 0 } port ? $"{Host}:{port}" : null;

    /// <summary>The address as gossip writes it: <c>10.244.1.7:8301</c>, or <c>[fd00::7]:8301</c>.</summary>
    public string GossipAddress => $"{Host}:{Port}";

    /// <summary>The Consul version without the commit: <c>1.8.7</c>.</summary>
    public string Build => Tags.GetValueOrDefault("build", string.Empty).Split(':')[0];

    /// <summary>The <c>bootstrap_expect</c> that a server runs with. Null if it has none.</summary>
    public int? BootstrapExpect
    {
        get
        {
            if (Tags.GetValueOrDefault("bootstrap") == "1")
            {
                return 1;
            }

            bool isNumber = int.TryParse(Tags.GetValueOrDefault("expect"), out int serverCount);
            return isNumber && serverCount > 0 ? serverCount : null;
        }
    }

    public string Datacenter => Tags.GetValueOrDefault("dc", string.Empty);

    private string Host => Address.Contains(':', StringComparison.Ordinal) ? $"[{Address}]" : Address;
}

/// <param name="Address">The Raft address. It can be outdated: see <see cref="RaftConfiguration"/>.</param>
/// <param name="LastIndex">Null before Consul 1.14.8.</param>
internal sealed record ObservedPeer(
    string Id,
    string Name,
    string Address,
    bool IsLeader,
    bool IsVoter,
    string ProtocolVersion,
    long? LastIndex
)
{
    /// <summary>Consul writes <c>(unknown)</c> if it does not find a member for the peer.</summary>
    public bool IsNamed => !Name.StartsWith('(');
}

/// <summary>Autopilot's health report for one server.</summary>
internal sealed record ObservedServerHealth(
    string Id,
    bool Healthy,
    bool Voter,
    DateTimeOffset? StableSince,
    long? LastIndex = null
);
