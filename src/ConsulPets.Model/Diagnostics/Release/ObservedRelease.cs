namespace ConsulPets.Diagnostics;

/// <summary>What Helm has recorded about a release, and what its newest revision waits for.</summary>
internal sealed record ObservedRelease(string Name, Result<ReleaseRevision> Revision)
{
    /// <summary>The Job of the release that has not completed. Not read for a deployed revision.</summary>
    public ObservedComponent? Job { get; init; }

    /// <summary>Only read for a revision that has been pending for a while.</summary>
    public IReadOnlyList<ReleaseObject>? Objects { get; init; }
}

/// <param name="Status">Helm's word, such as <c>deployed</c>, <c>failed</c>, or <c>pending-upgrade</c>.</param>
/// <param name="Secret">The name of the Secret in which Helm keeps the revision.</param>
internal sealed record ReleaseRevision(long Number, string Status, DateTimeOffset Created, string Secret)
{
    /// <summary>Helm's description, without secrets. Not read for a deployed revision.</summary>
    public string Reason { get; init; } = string.Empty;

    /// <summary>Whether it is from HashiCorp's chart. Another chart can have failed for its own application.</summary>
    public bool IsOnlyConsul { get; init; }

    public bool IsDeployed => Status == "deployed";

    public bool IsPending => Status.StartsWith("pending-", StringComparison.Ordinal);
}

/// <summary>An object that a release has or should have.</summary>
/// <param name="Remarks">What Kubernetes reports beyond its existence. Empty for an unremarkable object.</param>
/// <param name="IsSettled">Whether Helm would not wait for it. False if it was not read.</param>
internal sealed record ReleaseObject(string Kind, string Name, IReadOnlyList<string> Remarks, bool IsSettled)
{
    public DateTimeOffset? LastWrite { get; init; }
}
