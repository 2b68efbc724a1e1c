namespace ConsulPets.Observing;

/// <summary>What shows whether the servers have the same data as before. A part that cannot be read is empty.</summary>
internal sealed record DataHistory
{
    public IReadOnlyList<DataOrigin> Origins { get; init; } = [];

    /// <summary>The backups on the volume since the user last purged the data, newest first.</summary>
    public IReadOnlyList<DatedBackup> Backups { get; init; } = [];

    /// <summary>The claims of the servers of the same Helm release under another name.</summary>
    public IReadOnlyList<ObservedClaim> FormerClaims { get; init; } = [];

    /// <summary>Whether the servers have had only one leader. Only read if nothing else can date the data.</summary>
    public bool IsFirstTerm { get; init; }

    /// <summary>Whether the backups or the claims of the release could not be read.</summary>
    public bool LacksEvidence { get; init; }

    /// <summary>When the newest copy of the data began. Null if that is unknown.</summary>
    public DateTimeOffset? Start => Origins.Max(static origin => origin.Start);
}

/// <summary>A backup on the volume of a set.</summary>
/// <param name="IsLastBeforeLoss">Whether a later backup Job has found that the servers started empty.</param>
internal sealed record DatedBackup(string Name, DateTimeOffset Time, bool IsTested, bool IsLastBeforeLoss = false);

/// <summary>Where one server's own copy of the data comes from. A restore carries it over with the data.</summary>
internal sealed record DataOrigin(string Pod)
{
    /// <summary>The name that the first leader gave to the service mesh. Null if the mesh is off.</summary>
    public string? TrustDomain { get; init; }

    /// <summary>
    /// Whether servers that start empty choose another trust domain. A secondary datacenter gets that of its primary,
    /// and the setting <c>cluster_id</c> pins it. Null if the token cannot read the settings.
    /// </summary>
    public bool? HasOwnDomain { get; init; }

    /// <summary>When the first leader created the root certificate of the mesh. Null for any other root.</summary>
    public DateTimeOffset? Start { get; init; }

    /// <summary>The node IDs of the servers in its catalog. Only read if the mesh is off.</summary>
    public IReadOnlyList<string> ServerIds { get; init; } = [];
}
