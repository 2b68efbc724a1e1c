namespace ConsulPets.Diagnostics;

/// <param name="Addresses">The addresses that the leader dials. Empty if the peer dials.</param>
internal sealed record ObservedPeering(string Id, string Name, string State, IReadOnlyList<string> Addresses)
{
    // The longest pause between two attempts of a peer is 64 seconds.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromMinutes(2);

    // The leader deletes the imported nodes in small batches.
    private static readonly TimeSpan MaxDeletionTime = TimeSpan.FromMinutes(30);

    public bool WasConnected { get; init; }

    /// <summary>When its deletion began.</summary>
    public DateTimeOffset? Deleted { get; init; }

    /// <summary>Returns whether the peering is not in its healthy state ACTIVE, and has no excuse.</summary>
    public bool IsDown(PetSetObservation set) =>
        State switch
        {
            "ACTIVE" => false,

            // No peer has used the token yet, so nothing depends on the peering.
            "PENDING" when !WasConnected => false,

            // A new leader reports this state until the peer has dialed it.
            "PENDING" => set.ObservedAt - set.LastServerChange > ReconnectTimeout,
            "DELETING" when Deleted is { } start => set.ObservedAt - start > MaxDeletionTime,
            _ => true,
        };
}
