namespace ConsulPets.Snapshots;

/// <summary>The types of records in a snapshot (hashicorp/consul, agent/structs/structs.go, MessageType).</summary>
internal static class SnapshotRecordType
{
    /// <summary>A node, a service, or a check of the catalog.</summary>
    public const byte Register = 0;

    public const byte Key = 2;

    public const byte MeshCA = 13;

    public const byte Token = 17;

    private static readonly Dictionary<byte, string> Names = new()
    {
        [Register] = "Register",
        [Key] = "KVS",
        [3] = "Session",
        [4] = "ACL",
        [5] = "Tombstone",
        [6] = "CoordinateBatchUpdate",
        [7] = "PreparedQuery",
        [9] = "Autopilot",
        [12] = "Intention",
        [MeshCA] = "ConnectCA",
        [14] = "ConnectCAProviderState",
        [15] = "ConnectCAConfig",
        [16] = "Index",
        [Token] = "ACLToken",
        [19] = "ACLPolicy",
        [22] = "ConfigEntry",
        [23] = "ACLRole",
        [25] = "ACLBindingRule",
        [27] = "ACLAuthMethod",
        [29] = "ChunkingState",
        [30] = "FederationState",
        [31] = "SystemMetadata",
        [32] = "ServiceVirtualIP",
        [33] = "FreeVirtualIP",
        [34] = "KindServiceNames",
        [35] = "PeeringWrite",
        [38] = "PeeringTrustBundleWrite",
        [40] = "PeeringSecretsWrite",
        [42] = "Resource",
    };

    /// <summary>
    /// Keys, prepared queries, ACLs, configuration entries, and peerings. The servers and agents themselves add and remove the records of other types.
    /// </summary>
    public static IReadOnlyList<byte> WrittenByUsers { get; } = [Key, 7, Token, 19, 22, 23, 25, 27, 35, 38];

    public static string NameOf(byte type) => Names.TryGetValue(type, out string? name) ? name : FormattableString.Invariant($"Unknown({type})");
}
