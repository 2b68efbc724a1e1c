namespace ConsulPets.Observing;

internal sealed record ObservedPod
{
    // After a run of this length, the kubelet starts a container again without a delay.
    private static readonly TimeSpan BackOffResetTime = TimeSpan.FromMinutes(10);

    public required string Name { get; init; }

    /// <summary>A replaced Pod has the same name, but another UID.</summary>
    public required string Uid { get; init; }

    /// <summary>The phase, the reason why the container waits, or Terminating.</summary>
    public required string Phase { get; init; }

    /// <summary>Why the Pod cannot start. Null if there is no known problem.</summary>
    public string? PhaseDetail { get; init; }

    /// <summary>
    /// What the Pod or any of its containers reports. Null if there is no problem, or if only the phase shows it.
    /// </summary>
    public PodProblem? Problem { get; init; }

    public required bool Ready { get; init; }

    /// <summary>Whether the Consul container runs.</summary>
    public required bool Running { get; init; }

    public bool Deleting { get; init; }

    /// <summary>When the grace period of a Pod that is being deleted ends.</summary>
    public DateTimeOffset? DeletionDue { get; init; }

    public IReadOnlyList<string> Finalizers { get; init; } = [];

    /// <summary>Restarts of the Consul container.</summary>
    public int Restarts { get; init; }

    /// <summary>
    /// How the previous run of the Consul container ended. Null if there was none, or if the present run is longer.
    /// </summary>
    public ContainerExit? LastExit { get; init; }

    public DateTimeOffset? LastStopped { get; init; }

    /// <summary>The ID of the Consul container. It changes with each restart.</summary>
    public string ContainerId { get; init; } = string.Empty;

    /// <summary>The name and the ID of the image that the kubelet has started.</summary>
    public string StartedImage { get; init; } = string.Empty;

    public InPlaceRestart? LastInPlaceRestart { get; init; }

    public InPlaceChange? LastInPlaceChange { get; init; }

    /// <summary>When its CPU or memory was last changed while it ran.</summary>
    public DateTimeOffset? ResourcesChanged { get; init; }

    /// <summary>
    /// Returns whether Consul still runs long after the signal of a restart in place. It can hang in its shutdown.
    /// </summary>
    public bool HasNotStopped(DateTimeOffset now) => Running && IsRestartOverdue(now);

    /// <summary>
    /// Returns whether a restart in place is stuck: Consul still runs, or the kubelet has not tried to start the
    /// stopped container again (kubernetes#137146).
    /// </summary>
    public bool HangsInShutdown(DateTimeOffset now) => (Running || Waiting.Count == 0) && IsRestartOverdue(now);

    private bool IsRestartOverdue(DateTimeOffset now) =>
        LastInPlaceRestart is not null && LastInPlaceRestart.Container == ContainerId && !WasSignaledRecently(now);

    public bool WasSignaledRecently(DateTimeOffset now) =>
        LastInPlaceRestart is not null && LastInPlaceRestart.IsWithin(InPlaceRestart.MaxDuration, now);

    public string? Node { get; init; }

    public string? PodIP { get; init; }

    /// <summary>All addresses. With dual stack, Consul can use another one than <see cref="PodIP"/>.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>Returns whether an address, with or without a port, is one of the Pod.</summary>
    public bool HasAddress(string address)
    {
        if (PodIP is null)
        {
            return false;
        }

        if (address == PodIP)
        {
            return true;
        }

        var parsedAddress = NetworkAddress.Parse(address);
        return parsedAddress is not null
            && Addresses.Append(PodIP).Select(NetworkAddress.Parse).Contains(parsedAddress);
    }

    /// <summary>The image of the Consul container.</summary>
    public required string Image { get; init; }

    /// <summary>The name of the Consul container.</summary>
    public string Container { get; init; } = "consul";

    /// <summary>The requests and limits of the Consul container without a <see cref="CpuLoan"/>, as JSON.</summary>
    public string Resources { get; init; } = "{}";

    /// <summary>The record of a loan. It also exists just before and after <see cref="HasLentCpu"/>.</summary>
    public CpuLoan? CpuLoan { get; init; }

    /// <summary>Whether the Pod's specification has the CPU of its loan.</summary>
    public bool HasLentCpu { get; init; }

    /// <summary>Null if the Consul container has no memory limit.</summary>
    public MemoryLimit? MemoryLimit { get; init; }

    /// <summary>
    /// Whether it has the start guard. Only <see cref="ServerStart"/> shows whether the guard has run.
    /// </summary>
    public bool HasStartGuard { get; init; }

    /// <summary>Where the Consul container mounts the volume with the data.</summary>
    public string DataFolder { get; init; } = "/consul/data";

    /// <summary>The claim that is mounted there. Null if the data is not on a claim.</summary>
    public string? DataClaim { get; init; }

    /// <summary>Whether the data outlives the Pod.</summary>
    public bool KeepsData { get; init; } = true;

    /// <summary>
    /// Whether the data folder is known to disappear with the Pod, whatever other volumes the server mounts.
    /// </summary>
    public bool HasTemporaryFolder { get; init; }

    public string? Revision { get; init; }

    /// <summary>The label <c>consulpets.io/serving</c>. Null if the Pod's revision lacks it.</summary>
    public bool? HasServingLabel { get; init; }

    /// <summary>Whether a command has taken it out of the Services for applications.</summary>
    public bool IsOutsideService { get; init; }

    /// <summary>The last revision that the server got completely.</summary>
    public string? CompleteRevision =>
        Revision == InPlaceChange.Revision ? LastInPlaceChange?.PreviousRevision : Revision;

    /// <summary>Returns whether the server started with a change of its ConfigMaps, or has loaded it since.</summary>
    public bool HasFilesOf(DateTimeOffset changeTime)
    {
        bool hasStartedSince = RunningSince is { } startTime && startTime >= changeTime;
        return hasStartedSince || HasReloadedFilesOf(changeTime);
    }

    /// <summary>Returns whether an update in place has loaded a change of the ConfigMaps.</summary>
    public bool HasReloadedFilesOf(DateTimeOffset changeTime) =>
        LastInPlaceChange?.FilesChangedAt is { } loadedChangeTime && loadedChangeTime >= changeTime;

    public IReadOnlyList<string> Claims { get; init; } = [];

    /// <summary>All containers, with the init containers first.</summary>
    public IReadOnlyList<ObservedContainer> Containers { get; init; } = [];

    /// <summary>When the Consul container started. Null if it does not run.</summary>
    public DateTimeOffset? RunningSince =>
        Containers.FirstOrDefault(container => container.Name == Container)?.RunningSince;

    /// <summary>When <see cref="Ready"/> last changed.</summary>
    public DateTimeOffset? ReadyChanged { get; init; }

    /// <summary>Returns whether a container fails by itself. A restart in place ends Consul once.</summary>
    public bool IsFailing(ObservedContainer container, DateTimeOffset now) =>
        container.IsFailing(now) && !(container.Name == Container && IsRestartRequested);

    /// <summary>
    /// Whether the Consul container keeps crashing, and waits for its next start. During that delay, the kubelet can
    /// report the container as terminated instead of waiting.
    /// </summary>
    public bool IsInCrashLoop
    {
        get
        {
            ContainerTermination? end = Containers.FirstOrDefault(container => container.Name == Container)?.End;
            bool hasCrashedAgain = Restarts > 0 && end is { Code: not 0 } && end.RunTime < BackOffResetTime;
            bool isStillTerminated = Phase == "Running" && hasCrashedAgain && !IsRestartRequested;
            return !Running && (Phase == "CrashLoopBackOff" || isStillTerminated);
        }
    }

    private bool IsRestartRequested => LastInPlaceRestart is not null && Restarts <= LastInPlaceRestart.Restarts + 1;

    /// <summary>Containers that have not started, including init containers.</summary>
    public IReadOnlyList<ObservedWaiting> Waiting { get; init; } = [];

    public required ConsulPort ConsulPort { get; init; }

    /// <summary>The HTTPS port of Consul's API. Null without TLS. A server can listen on both ports.</summary>
    public int? TlsPort { get; init; }

    /// <summary>
    /// The node ID that the Pod's own agent reported, or empty if the agent did not respond. Null if gossip alone
    /// identifies the server, so that the agent was not asked.
    /// </summary>
    public string? AgentNodeId { get; init; }

    /// <summary>The address that the Pod's own agent advertises. Null if the agent was not asked.</summary>
    public string? AgentAddress { get; init; }

    public required DateTimeOffset Created { get; init; }

    /// <summary>When the Pod was created, or when Consul last restarted in place.</summary>
    public DateTimeOffset StartedAt => LastInPlaceRestart?.Time ?? Created;

    public int? FindOrdinal(ObservedWorkload workload) =>
        workload.Kind == PetSetKind.StatefulSet ? PodNaming.ParseOrdinal(Name, workload.Name) : null;
}

/// <param name="Status">The status as kubectl shows it: Evicted, Init:0/1, OOMKilled.</param>
internal sealed record PodProblem(string Status, string? Message);

/// <param name="RunTime">How long the container ran.</param>
internal readonly record struct ContainerExit(int Code, TimeSpan RunTime);

/// <summary>A container that has not started.</summary>
/// <param name="Reason">The kubelet's reason: ContainerCreating, ErrImagePull, CrashLoopBackOff.</param>
internal sealed record ObservedWaiting(string Container, string Image, string Reason, string Message)
{
    // kubernetes, pkg/kubelet/images/types.go
    private static readonly string[] ImageReasons =
    [
        "ErrImagePull",
        "ImagePullBackOff",
        "ErrImageNeverPull",
        "InvalidImageName",
        "ImageInspectError",
        "RegistryUnavailable",
        "SignatureValidationFailed",
    ];

    public bool IsImageProblem => ImageReasons.Contains(Reason);
}

/// <summary>The port of Consul's HTTP API. The API server's Pod proxy takes it as <c>http:8500</c>.</summary>
internal readonly record struct ConsulPort(string Scheme, int Number);
