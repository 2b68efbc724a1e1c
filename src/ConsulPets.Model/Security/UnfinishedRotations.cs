namespace ConsulPets.Security;

/// <summary>The rotations that the Secrets of a set record as started.</summary>
internal sealed record UnfinishedRotations
{
    public Result<ObservedRotation> GossipKey { get; init; } = new(ObservedFailure.NotApplicable);

    public Result<ObservedRotation> Certificate { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>
    /// Unfinished only once the new CA issues certificates. Before that, the rotation can wait for the clients on
    /// purpose.
    /// </summary>
    public Result<ObservedRotation> CA { get; init; } = new(ObservedFailure.NotApplicable);
}

internal sealed record ObservedRotation(bool IsUnfinished);
