namespace ConsulPets.Snapshots;

/// <summary>The types of records in a snapshot (hashicorp/consul, agent/structs/structs.go, MessageType).</summary>
internal static class SnapshotRecordType
{
    /// <summary>A node, a service, or a check of the catalog.</summary>
    public const byte Register = 0;

    public const byte Key = 2;

    public const byte Intention = 12;

    public const byte MeshCA = 13;

    public const byte MeshCAConfiguration = 15;

    public const byte Token = 17;

    public const byte Policy = 19;

    public const byte ConfigEntry = 22;

    public const byte Role = 23;

    public const byte AuthMethod = 27;

    private const byte PreparedQuery = 7;
    private const byte BindingRule = 25;
    public const byte Peering = 35;
    private const byte PeeringTrustBundle = 38;

    // As "consul snapshot inspect" prints them.
    private static readonly Dictionary<byte, string> Names = new()
    {
        [Register] = "Register",
        [Key] = "KVS",
        [3] = "Session",
        [4] = "ACL",
        [5] = "Tombstone",
        [6] = "CoordinateBatchUpdate",
        [PreparedQuery] = "PreparedQuery",
        [9] = "Autopilot",
        [10] = "Area",
        [11] = "ACLBootstrap",
        [Intention] = "Intention",
        [MeshCA] = "ConnectCA",
        [14] = "ConnectCAProviderState",
        [MeshCAConfiguration] = "ConnectCAConfig",
        [16] = "Index",
        [Token] = "ACLToken",
        [Policy] = "ACLPolicy",
        [ConfigEntry] = "ConfigEntry",
        [Role] = "ACLRole",
        [BindingRule] = "ACLBindingRule",
        [AuthMethod] = "ACLAuthMethod",
        [29] = "ChunkingState",
        [30] = "FederationState",
        [31] = "SystemMetadata",
        [32] = "ServiceVirtualIP",
        [33] = "FreeVirtualIP",
        [34] = "KindServiceName",
        [Peering] = "Peering",
        [PeeringTrustBundle] = "PeeringTrustBundle",
        [40] = "PeeringSecret",
        [42] = "Resource",
        [43] = "UpdateManualVirtualIPRequestType",
        [44] = "Census",
        [45] = "FeatureGate",
    };

    /// <summary>
    /// Keys, prepared queries, ACLs, configuration entries, and peerings. The servers and agents themselves add and
    /// remove the records of other types.
    /// </summary>
    public static IReadOnlyList<byte> WrittenByUsers { get; } =
    [Key, PreparedQuery, Token, Policy, ConfigEntry, Role, BindingRule, AuthMethod, Peering, PeeringTrustBundle];

    public static string GetName(byte type) =>
        Names.TryGetValue(type, out string? name) ? name : FormattableString.Invariant($"Unknown({type})");
}
