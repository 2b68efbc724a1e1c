namespace ConsulPets.Operations;

/// <summary>The requested operation.</summary>
internal sealed record OperationRequest
{
    public required OperationKind Kind { get; init; }

    /// <summary>
    /// The ID of this command run. It distinguishes a run that stopped after its canary from the run that continues.
    /// </summary>
    public string RunId { get; init; } = Guid.NewGuid().ToString("n");

    public RunPurpose Purpose { get; init; }

    /// <summary>The hash of the new template with the API server's defaults, for an update or undo.</summary>
    public string? TemplateHash { get; init; }

    /// <summary>The hash of the template from which the new one was derived.</summary>
    public string? ReplacedTemplate { get; init; }

    /// <summary>The hash that the replaced template gets from a webhook at the first write. Null if it stays.</summary>
    public string? MutatedTemplate { get; init; }

    /// <summary>The image of the new template.</summary>
    public string? Image { get; init; }

    /// <summary>Whether the new template has the start guard. Null if the template stays.</summary>
    public bool? HasStartGuard { get; init; }

    /// <inheritdoc cref="OperationState.IsRestart"/>
    public bool IsRestart { get; init; }

    /// <summary>The <see cref="ObservedWorkload.EmptiedBy"/> of the new template.</summary>
    public string? WipingContainer { get; init; }

    /// <summary>The new size for a resize. For a resume, the size if none is recorded.</summary>
    public int? Replicas { get; init; }

    /// <summary>The canary. The run stops when this server is replaced and healthy.</summary>
    public string? StopAfter { get; init; }

    /// <summary>
    /// Whether the planner chooses one server, and pauses after it. The next run with this request does not continue.
    /// </summary>
    public bool Canary { get; init; }

    /// <summary>The UIDs of the Pods that are outdated because a controller has changed their settings.</summary>
    public IReadOnlyList<string> OutdatedSettings { get; init; } = [];

    /// <summary>Whether unhealthy servers are replaced before the others. An undo always does this.</summary>
    public bool UnhealthyFirst { get; init; }

    /// <summary>Whether the servers keep their Pods wherever that is possible.</summary>
    public bool InPlace { get; init; }

    /// <summary>
    /// When the command has seen the set without data, before Helm removed some of its Pods. Null if it has not.
    /// </summary>
    public DateTimeOffset? EmptyAt { get; init; }

    public VolumePolicy Volumes { get; init; }

    /// <summary>The servers to restart or reset, in this order. Null or empty for all.</summary>
    public IReadOnlyList<string>? NamedServers { get; init; }

    /// <summary>
    /// The UIDs of the set's Pods when the user confirmed the restart of named servers. A Pod with another UID is not
    /// restarted.
    /// </summary>
    public IReadOnlyList<string>? ConfirmedPods { get; init; }

    /// <summary>The claims that the user agreed to delete. Null for all of the removed servers.</summary>
    public IReadOnlyList<string>? ConfirmedClaims { get; init; }

    /// <summary>Whether a restart of named servers ends without waiting for the last one.</summary>
    public bool NoWait { get; init; }

    public Waivers Waivers { get; init; } = Waivers.None;

    /// <inheritdoc cref="ServingPrecondition.LimitsConnections"/>
    public bool LimitsConnections { get; init; }

    /// <summary>
    /// Whether a memory limit gets higher. That often fixes an unhealthy server, so a timeout does not roll it back.
    /// </summary>
    public bool RaisesMemory { get; init; }

    /// <inheritdoc cref="LowerMemoryLimit.IsAmple"/>
    public bool HasAmpleMemory { get; init; }

    /// <inheritdoc cref="LowerMemoryLimit.NeedsRestart"/>
    public bool NeedsLowerSoftLimit { get; init; }

    /// <summary>The server at which a change has failed, for the purpose <see cref="RunPurpose.TakeBack"/>.</summary>
    public string? FailedServer { get; init; }

    /// <summary>Returns whether the request applies to all servers, or names this server.</summary>
    public bool Includes(string server) =>
        NamedServers is null || NamedServers.Contains(server, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns whether the request specifies a size, and that size is larger.</summary>
    public bool RequestsMoreThan(int replicas) => Replicas is not null && Replicas.Value > replicas;

    /// <summary>Returns whether the request specifies a size, and that size is smaller.</summary>
    public bool RequestsFewerThan(int replicas) => Replicas is not null && Replicas.Value < replicas;
}
