namespace ConsulPets.Diagnostics;

/// <summary>What shows whether applications are served. </summary>
internal sealed record ObservedServing
{
    /// <summary>How each server responds to ordinary reads, by the name of its Pod.</summary>
    public IReadOnlyDictionary<string, ObservedReads> Reads { get; init; } = new Dictionary<string, ObservedReads>();

    /// <summary>The Services of the namespace.</summary>
    public Result<IReadOnlyList<ListedService>> Services { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The Service for applications, if the module has created one with the set.</summary>
    public string? ClientService { get; init; }

    /// <summary>The temporary selector of the set's client Service. Null if there is none.</summary>
    public TemporarySelector? Selector { get; init; }

    /// <summary>Whether the command that has written <see cref="Selector"/> no longer runs.</summary>
    public bool IsSelectorAbandoned { get; init; }

    /// <summary>Null unless a temporary selector was found to lead to no working Pod.</summary>
    public SelectorOutage? Outage { get; init; }

    /// <summary>The clients that have as many connections to a server as it allows.</summary>
    public IReadOnlyList<ObservedClient> LimitedClients { get; init; } = [];

    /// <summary>The servers whose connections or CPU could not be read.</summary>
    public IReadOnlyList<string> ServersWithoutUsage { get; init; } = [];

    public IReadOnlyList<ObservedThrottling> Throttling { get; init; } = [];

    /// <summary>The clients that the finding names, as <c>namespace/name</c>, by their addresses.</summary>
    public IReadOnlyDictionary<string, string> Pods { get; init; } = new Dictionary<string, string>();

    /// <summary>The warnings and errors of the last minutes, with times of this machine's clock.</summary>
    public ServerResults<LogTail> Logs { get; init; } = new([]);

    /// <summary>The lines about snapshots, which reach further back.</summary>
    public IReadOnlyList<LogTail> SnapshotLogs { get; init; } = [];
}

/// <param name="Servers">The servers whose Pods it selects.</param>
internal sealed record ListedService(
    string Name,
    bool IsHeadless,
    IReadOnlyList<string> Servers,
    IReadOnlyList<ListedPort> Ports
)
{
    /// <summary>Null if the Service has its normal selector, or belongs to another set.</summary>
    public TemporarySelector? Temporary { get; init; }

    /// <summary>Empty if Kubernetes does not manage the endpoints of the Service.</summary>
    public IReadOnlyDictionary<string, string> Selector { get; init; } = new Dictionary<string, string>();
}

/// <param name="Target">The port of the Pods. Null if the Service uses a name that the servers do not declare.</param>
internal sealed record ListedPort(string Name, int Number, bool IsUdp, int? Target)
{
    /// <summary>Whether another container than Consul declares the port of the Pods.</summary>
    public bool IsOfSidecar { get; init; }

    public string DescribeTarget() =>
        Target is { } number ? FormattableString.Invariant($"port {number}") : "a port name that the Pods do not have";
}

/// <summary>The connections from one address to one port of a server.</summary>
/// <param name="Server">The name of the server's Pod.</param>
internal sealed record ObservedClient(string Server, int Port, string Address, int Connections);

/// <summary>
/// In how many periods of 100 ms a server wanted the CPU, and in how many of those it reached its limit.
/// </summary>
internal sealed record ObservedThrottling(string Pod, long Periods, long Throttled)
{
    public double Share => Periods == 0 ? 0 : (double)Throttled / Periods;
}
