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

    // As "consul snapshot inspect" prints them.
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
        [25] = "ACLBindingRule",
        [27] = "ACLAuthMethod",
        [29] = "ChunkingState",
        [30] = "FederationState",
        [31] = "SystemMetadata",
        [32] = "ServiceVirtualIP",
        [33] = "FreeVirtualIP",
        [34] = "KindServiceName",
        [35] = "Peering",
        [38] = "PeeringTrustBundle",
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
    [Key, 7, Token, Policy, ConfigEntry, Role, 25, 27, 35, 38];

    /// <summary>Also finds a type by the name that it has in an earlier version of ConsulPets.</summary>
    public static IEqualityComparer<string> NameComparer { get; } =
        EqualityComparer<string>.Create(
            static (left, right) => Current(left) == Current(right),
            static name => StringComparer.Ordinal.GetHashCode(Current(name)!)
        );

    public static string NameOf(byte type) =>
        Names.TryGetValue(type, out string? name) ? name : FormattableString.Invariant($"Unknown({type})");

    private static string? Current(string? name) =>
        name switch
        {
            "KindServiceNames" => "KindServiceName",
            "PeeringWrite" => "Peering",
            "PeeringTrustBundleWrite" => "PeeringTrustBundle",
            "PeeringSecretsWrite" => "PeeringSecret",
            "Unknown(45)" => "FeatureGate",
            _ => name,
        };
}
