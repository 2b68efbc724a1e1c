namespace ConsulPets.Observing;

/// <summary>A StatefulSet or DaemonSet.</summary>
internal sealed record ObservedWorkload
{
    /// <summary>The annotation with <see cref="IncompleteRevisions"/>.</summary>
    public const string IncompleteAnnotation = "consulpets.io/incomplete-revisions";

    /// <summary>The annotation with <see cref="IsGuardRemoved"/>.</summary>
    public const string GuardRemovedAnnotation = "consulpets.io/guard-removed";

    public required string Name { get; init; }

    public required string Namespace { get; init; }

    /// <summary>The namespace and the name, for messages.</summary>
    public string FullName => $"{Namespace}/{Name}";

    /// <summary>Returns whether a user's text is the name or the full name, in any letter case.</summary>
    public bool HasName(string text) =>
        text.Equals(Name, StringComparison.OrdinalIgnoreCase)
        || text.Equals(FullName, StringComparison.OrdinalIgnoreCase);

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
    public string? DeploymentTool { get; init; }

    /// <summary>The GitOps controller that has marked the set. Its mode is unknown.</summary>
    public GitOpsController? GitOpsController { get; init; }

    /// <summary>The name of the Helm release. Null if Helm did not install the set.</summary>
    public string? Release { get; init; }

    /// <summary>Whether the template is from HashiCorp's Helm chart.</summary>
    public bool IsFromChart => TemplateLabels.GetValueOrDefault("chart") == "consul-helm";

    /// <summary>The release name in the labels of the chart, also if another tool applies it.</summary>
    public string? ChartRelease => TemplateLabels.GetValueOrDefault("release") ?? Release;

    /// <summary>Whether Helm installs HashiCorp's chart without a GitOps controller, so added fields stay.</summary>
    public bool IsPlainChartRelease => IsFromChart && Release is not null && GitOpsController is null;

    /// <summary>The Secrets with settings that the chart's servers load, in that order.</summary>
    public IReadOnlyList<string> ExtraSecrets { get; init; } = [];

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
    public bool HasStartGuard { get; init; }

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

    /// <inheritdoc cref="ObservedUpdate.Risk"/>
    public string? StrategyRisk { get; init; }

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

    /// <summary>Null unless an upgrade or a rollback of the Helm release is running, or has not succeeded.</summary>
    public ReleaseChange? ReleaseChange { get; init; }

    /// <summary>The revisions of the Helm release that never reached all servers and Pods.</summary>
    public IReadOnlyList<long> IncompleteReleases { get; init; } = [];

    /// <inheritdoc cref="DataLoss.AcceptedAnnotation"/>
    public DateTimeOffset? AcceptedLoss { get; init; }

    /// <inheritdoc cref="DataIdentity.Parse"/>
    public string? RecordedIdentity { get; init; }

    /// <summary>The identity of the data that an unfinished restore gives the servers.</summary>
    public string? RestoredIdentity { get; init; }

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

    /// <summary>Whether an update has removed the start guard. Version 0.11 did not record that.</summary>
    public bool IsGuardRemoved { get; init; }

    public bool Deleting { get; init; }

    /// <summary>Empty in a DaemonSet.</summary>
    public IEnumerable<int> DesiredOrdinals =>
        Kind == PetSetKind.StatefulSet ? Enumerable.Range(FirstOrdinal, Replicas) : [];

    public bool IncludesOrdinal(int ordinal) => DesiredOrdinals.Contains(ordinal);

    /// <summary>Returns whether the set can have a server with this name now.</summary>
    public bool CanHaveServer(string name)
    {
        if (Kind == PetSetKind.DaemonSet)
        {
            return PodNaming.IsFromDaemonSet(name, Name);
        }

        return PodNaming.ParseOrdinal(name, Name) is { } ordinal && IncludesOrdinal(ordinal);
    }
}
