namespace ConsulPets.Diagnostics;

/// <summary>The data of the checks 'Writes', 'Elections', and 'Peerings'.</summary>
internal sealed record ObservedActivity
{
    /// <summary>The metrics of the next ten seconds. Only read if writes were slow or stalled.</summary>
    public ServerReadings<ObservedLoad> LaterLoads { get; init; } = new([]);

    /// <summary>
    /// The lines of the last hour that concern elections. Empty if the servers report that there were too few.
    /// </summary>
    public ServerReadings<LogTail> ElectionLogs { get; init; } = new([]);

    /// <summary>Only read if peering is on.</summary>
    public Reading<IReadOnlyList<ObservedPeering>> Peerings { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The mesh gateways that the peerings use, if none of them is healthy.</summary>
    public IReadOnlyList<string> DeadGateways { get; init; } = [];
}

/// <param name="Addresses">The addresses that the leader dials. Empty if the peer dials.</param>
internal sealed record ObservedPeering(string Id, string Name, string State, IReadOnlyList<string> Addresses)
{
    // The longest pause between two attempts of a peer is 64 seconds.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromMinutes(2);

    public bool WasConnected { get; init; }

    /// <summary>
    /// Returns whether the peering should have a connection, and has none. A new leader reports PENDING until the peer
    /// has dialed it.
    /// </summary>
    public bool IsDown(PetSetObservation set)
    {
        if (State is "FAILING" or "ESTABLISHING")
        {
            return true;
        }

        if (State != "PENDING" || !WasConnected)
        {
            return false;
        }

        DateTimeOffset? lastHealthChange = set.Consul?.Health?.Max(static health => health.StableSince);
        return lastHealthChange is not null && set.ObservedAt - lastHealthChange.Value > ReconnectTimeout;
    }
}
