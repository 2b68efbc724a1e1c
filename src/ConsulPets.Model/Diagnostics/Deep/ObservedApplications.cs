namespace ConsulPets.Diagnostics;

/// <summary>What a Pod found when it used the Services of a set as an application would.</summary>
/// <param name="Services">All Services of the namespace.</param>
internal sealed record ObservedApplications(IReadOnlyList<ListedService> Services)
{
    /// <summary>
    /// The Service that the set's creator publishes for applications. Null for a set from another manifest.
    /// </summary>
    public string? PublishedService { get; init; }

    /// <summary>Why the Pod did not run to its end. Null if it did, or if there was nothing to try.</summary>
    public string? Obstacle { get; init; }

    public IReadOnlyList<EndpointResult> Results { get; init; } = [];

    /// <summary>The NetworkPolicies that select the servers. Only read if a step has failed.</summary>
    public IReadOnlyList<string> Policies { get; init; } = [];
}

internal enum EndpointKind
{
    Http,
    Https,
    Dns,
}

/// <summary>A port of a Service that applications use.</summary>
/// <param name="ListeningPort">The port at which the servers offer this protocol. Null if they do not.</param>
internal sealed record ClientEndpoint(ListedService Service, ListedPort Port, EndpointKind Kind, int? ListeningPort)
{
    /// <summary>The port that a client uses. A headless Service translates no ports.</summary>
    public int Number => Service.IsHeadless ? Port.Target ?? Port.Number : Port.Number;

    public override string ToString() => FormattableString.Invariant($"{Service.Name}:{Number}");
}

internal enum EndpointOutcome
{
    Answered,
    NotResolved,
    NotConnected,

    /// <summary>The CA that the set publishes is missing or unreadable.</summary>
    NoCA,
    NotTrusted,

    /// <summary>The connection was open, but no response came.</summary>
    Broken,
    Throttled,

    /// <summary>The response is an error, or is not from Consul.</summary>
    Rejected,

    /// <summary>DNS responds with NXDOMAIN.</summary>
    NotFound,

    /// <summary>The image has no program to ask DNS.</summary>
    NotAsked,
}

/// <param name="Text">The error, as the program or Consul reports it.</param>
internal sealed record EndpointResult(ClientEndpoint ClientEndpoint, EndpointOutcome Outcome, string Text = "")
{
    /// <summary>Whether the certificate is from the right CA, but lacks the name of the Service.</summary>
    public bool LacksName { get; init; }
}
