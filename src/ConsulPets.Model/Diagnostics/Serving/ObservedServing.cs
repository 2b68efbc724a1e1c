namespace ConsulPets.Diagnostics;

/// <summary>What shows whether applications are served. A part that cannot be read is empty.</summary>
internal sealed record ObservedServing
{
    /// <summary>How each server responds to ordinary reads, by the name of its Pod.</summary>
    public IReadOnlyDictionary<string, ObservedReads> Reads { get; init; } = new Dictionary<string, ObservedReads>();

    /// <summary>The Services of the namespace. Null if they cannot be read.</summary>
    public IReadOnlyList<ServiceRoute>? Services { get; init; }

    /// <summary>The Service for applications, if the module has created one with the set.</summary>
    public string? ClientService { get; init; }

    /// <summary>The clients that have as many connections to a server as it allows.</summary>
    public IReadOnlyList<ObservedClient> LimitedClients { get; init; } = [];

    /// <summary>Whether the connections and the CPU of a server could not be read.</summary>
    public bool LacksUsage { get; init; }

    public IReadOnlyList<ObservedThrottling> Throttling { get; init; } = [];

    /// <summary>The warnings and errors of the last minutes, with times of this machine's clock.</summary>
    public IReadOnlyList<LogEnd> Logs { get; init; } = [];
}

/// <param name="Selector">Empty if somebody else writes the endpoints.</param>
internal sealed record ServiceRoute(string Name, bool IsHeadless, IReadOnlyDictionary<string, string> Selector, IReadOnlyList<RoutedPort> Ports);

/// <param name="Target">The <c>targetPort</c> as it is written.</param>
/// <param name="Number">The port of the servers' Pods that it means. Null if they have no port with this name.</param>
/// <param name="IsOfSidecar">Whether another container than Consul declares that port.</param>
internal sealed record RoutedPort(string Name, int Port, string Target, int? Number, bool IsOfSidecar = false);

/// <summary>The connections from one address to one port of a server.</summary>
/// <param name="Server">The name of the server's Pod.</param>
internal sealed record ObservedClient(string Server, int Port, string Address, int Connections)
{
    /// <summary>The Pod with this address, as <c>namespace/name</c>. Null if unknown.</summary>
    public string? Pod { get; init; }
}

/// <summary>In how many periods of 100 ms a server wanted the CPU, and in how many of those it reached its limit.</summary>
internal sealed record ObservedThrottling(string Pod, long Periods, long Throttled)
{
    public double Share => Periods == 0 ? 0 : (double)Throttled / Periods;
}
