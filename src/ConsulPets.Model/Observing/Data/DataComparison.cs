namespace ConsulPets.Observing;

/// <summary>Whether the healthy servers of a set hold the same data.</summary>
internal sealed partial record DataComparison
{
    public const string Runbook = "docs/runbooks/different-data.md in the module folder";

    /// <summary>The servers that were compared since they last started.</summary>
    public IReadOnlyCollection<string> ComparedServers { get; init; } = [];

    /// <summary>The servers that report a guarded start.</summary>
    public IReadOnlyCollection<string> ServersWithGuardedStart { get; init; } = [];

    /// <summary>
    /// Whether the servers have mesh data, and clients were changing the catalog or the config entries at the first
    /// comparison.
    /// </summary>
    public bool MeshIsChanging { get; init; }

    /// <summary>Why the other healthy servers are not compared yet. Null if there are none.</summary>
    public string? WaitReason { get; init; }

    /// <summary>
    /// Why the other servers cannot be compared, for example a missing permission or too little memory. Null if they
    /// can.
    /// </summary>
    public string? SkipReason { get; init; }

    /// <summary>
    /// Whether a server has too little free memory for the reads. The gaps then cover only the batches that were read.
    /// </summary>
    public bool LacksMemory { get; init; }

    public IReadOnlyList<DataGap> Gaps { get; init; } = [];

    /// <inheritdoc cref="ServerData.HasMeshData"/>
    public bool HasMeshData { get; init; }

    /// <summary>
    /// The index of the last change to a config entry that the only server of a set has. Null for several servers.
    /// </summary>
    public long? EntriesIndex { get; init; }
}
