using ConsulPets.Security;

namespace ConsulPets.Quorum;

/// <summary>The writes of a repair. Each is one request.</summary>
internal enum QuorumRepairStep
{
    /// <summary>Makes servers that run alone join gossip.</summary>
    JoinServers,

    /// <summary>Prevents empty servers that restart from electing a leader among themselves.</summary>
    SetBootstrapExpect,

    /// <summary>
    /// Saves the data of all survivors on this computer, and records the server with the newest data in an annotation.
    /// </summary>
    StartRepair,

    /// <summary>Writes the file that makes this server the only voter when it restarts.</summary>
    WritePeersFile,

    /// <summary>Removes such a file before the server reads it.</summary>
    RemovePeersFile,

    /// <summary>Restarts the container of the server.</summary>
    RestartServer,

    /// <summary>Deletes the Pod of an empty server that is about to start a new cluster.</summary>
    StopEmptyServer,

    /// <summary>Removes an outdated catalog entry of a running server.</summary>
    DeregisterNode,

    /// <summary>Moves a <c>peers.json</c> that prevents a server from starting.</summary>
    MovePeersFile,

    /// <summary>Removes the annotation. Only outdated catalog entries can be left to correct.</summary>
    EndRepair,
}

internal sealed record QuorumRepairObservation
{
    /// <summary>The set, with the reports of all its servers.</summary>
    public required PetSetObservation Set { get; init; }

    /// <summary>The server that an unfinished repair makes the leader.</summary>
    public string? RecoveryServer { get; init; }

    /// <summary>The end of the log that the repair must keep. Null if no majority was lost, or if unknown.</summary>
    public long? SurvivorIndex { get; init; }

    /// <summary>The node IDs of the voters that did not respond when the repair was planned.</summary>
    public IReadOnlyList<string?> MissingVoters { get; init; } = [];

    /// <summary>Whether this server has a <c>peers.json</c> that it did not read yet. Null if unknown.</summary>
    public bool? HasPeersFile { get; init; } = false;

    /// <summary>Whether this command has saved the data of the survivors.</summary>
    public bool IsSaved { get; init; }

    /// <summary>
    /// The servers that start again, because this command has moved their peers.json or stopped them.
    /// </summary>
    public IReadOnlyCollection<string> UnblockedServers { get; init; } = [];

    /// <summary>The servers whose logs show that they crash for another reason than a <c>peers.json</c>.</summary>
    public IReadOnlyCollection<string> ServersWithOtherFault { get; init; } = [];

    public ObservedBootstrap Bootstrap { get; init; } = new([], null);

    /// <summary>
    /// The gossip keys that decide whether empty servers can join the survivor. Null if there are none, or if there is
    /// a leader.
    /// </summary>
    public Result<GossipKeyUse>? GossipKeys { get; init; }

    /// <summary>Whether a repair is in progress, or this command has changed something.</summary>
    public bool IsStarted { get; init; }

    /// <summary>Whether this command has started only for servers that gossip reports as leaving.</summary>
    public bool OnlyRejoins { get; init; }
}
