namespace ConsulPets;

/// <summary>How a session connects to the Consul servers.</summary>
public enum ConsulRoute
{
    /// <summary>
    /// Through the API server's Pod proxy. Requires permissions for pods/proxy. If a Pod uses HTTPS, the API server
    /// does not verify its certificate.
    /// </summary>
    ApiProxy,

    /// <summary>
    /// Through a port-forward to one server, which needs no local port. Requires the verbs get and create for
    /// pods/portforward.
    /// </summary>
    PortForward,

    /// <summary>Directly to the IP addresses of the Pods, for example from inside the cluster.</summary>
    Direct,
}

/// <summary>
/// A connection to the Consul servers of a pet set. Commands for this pet set use it until Disconnect-ConsulPetSet
/// closes it.
/// </summary>
public sealed record ConsulSession : ClusterObject
{
    /// <summary>The number of the session in this process.</summary>
    public required int Id { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>How the session connects: ApiProxy, PortForward, or Direct.</summary>
    public required string Via { get; init; }

    /// <summary>The address of the local port, such as <c>http://127.0.0.1:8500</c>. Null if there is none.</summary>
    public string? LocalAddress { get; init; }

    /// <summary>The name of the server that responded last.</summary>
    public string? Pet { get; init; }

    /// <summary>The Consul datacenter. Null if unknown.</summary>
    public string? Datacenter { get; init; }

    /// <summary>Whether the session has its own ACL token. The token itself is never shown.</summary>
    public required bool HasToken { get; init; }

    /// <summary>Whether the session is open.</summary>
    public required bool IsOpen { get; init; }

    /// <summary>When the session was opened.</summary>
    public required DateTime Opened { get; init; }
}
