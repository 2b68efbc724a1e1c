namespace ConsulPets.Observing;

/// <summary>What to ask Consul for, in addition to members and Raft.</summary>
/// <param name="EveryAgent">
/// Whether to ask every agent for its members, because an agent knows only what happened since its start.
/// </param>
/// <param name="Leader">
/// Whether to ask the leader which members are leaving, because Raft uses the leader's view of gossip.
/// </param>
/// <param name="EveryServer">Whether to ask every server for its data, although there is a leader.</param>
/// <param name="ToleratesRefusal">
/// Whether to continue without the parts that the account or the token is not allowed to read.
/// </param>
internal readonly record struct ConsulReadOptions(
    bool Wan = false,
    bool EveryAgent = false,
    bool Leader = false,
    bool EveryServer = false,
    bool ToleratesRefusal = false
);
