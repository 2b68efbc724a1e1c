using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The lists that a comparison reads from each server. Peerings are missing, because only the leader returns them.
/// </summary>
internal static class DataKinds
{
    public const string IntentionsPath = "v1/config/service-intentions";

    private const string CatalogDescription = "nodes and services";
    private const string CatalogPermission = "node:read and service:read";

    /// <summary>
    /// All nodes with their instances and checks. No other list has them in one response, or has what was imported from
    /// peers.
    /// </summary>
    public static readonly DataList ServicesAndChecks = new(
        "v1/internal/ui/nodes",
        CatalogDescription,
        CatalogPermission,
        CreateParser(DataItems.ParseServicesAndChecks)
    );

    /// <summary>The part of the catalog that a rollout compares.</summary>
    public static readonly DataList ServicesAndMeshChecks = ServicesAndChecks with
    {
        ParseItems = CreateParser(DataItems.ParseServicesAndMeshChecks),
    };

    public static readonly DataList Nodes = new(
        "v1/catalog/nodes",
        CatalogDescription,
        CatalogPermission,
        CreateNamedItemParser("node", "Node")
    )
    {
        EstimateBytes = static sizes => sizes.Nodes,
    };

    public static readonly DataList AllEntries = new(
        "v1/config/",
        "config entries",
        "service:read, mesh:read, and operator:read",
        CreateParser(DataItems.ParseConfigEntry)
    )
    {
        EstimateBytes = static sizes => sizes.Entries,
    };

    public static readonly DataList NamespaceNames = new(
        "v1/namespaces",
        "namespaces",
        "operator:read",
        CreateNamedItemParser("namespace", "Name")
    );

    private static readonly string[] ServiceEntryKinds =
    [
        "service-intentions",
        "service-defaults",
        "service-resolver",
        "service-router",
        "service-splitter",
        "proxy-defaults",
        "ingress-gateway",
        "terminating-gateway",
    ];

    /// <summary>
    /// The config entries that need a virtual IP address, and those that Consul rejects if one of these writes is
    /// missing.
    /// </summary>
    public static readonly DataList[] DroppableEntries =
    [
        .. ServiceEntryKinds.Select(static kind =>
            AllEntries with
            {
                Path = $"v1/config/{kind}",
                Description = CatalogDescription,
                Permission = CatalogPermission,
            }
        ),
    ];

    private static readonly DataList[] CoreLists =
    [
        Nodes,
        new(
            "v1/session/list",
            "sessions",
            "session:read",
            CreateParser(static item => DataItems.ParseItemWithSecretId("session", item))
        ),
        new(
            "v1/query",
            "prepared queries",
            "query:read",
            CreateParser(static item => DataItems.ParseItemWithSecretId("prepared query", item))
        ),
        new(
            "v1/operator/autopilot/configuration",
            "settings of Autopilot",
            "operator:read",
            CreateNamedItemParser("configuration of Autopilot")
        ),
    ];

    private static readonly DataList[] AclLists =
    [
        new("v1/acl/policies", "policies", "acl:read", CreateParser(DataItems.ParsePolicy)),
        new("v1/acl/roles", "roles", "acl:read", CreateNamedItemParser("role", "Namespace", "Name")),
    ];

    private static readonly DataList[] TokenLists =
    [
        new("v1/acl/tokens", "tokens", "acl:read", CreateParser(DataItems.ParseToken)),
        new(
            "v1/acl/binding-rules",
            "binding rules",
            "acl:read",
            CreateNamedItemParser("binding rule", "Namespace", "ID")
        ),
        new("v1/acl/auth-methods", "auth methods", "acl:read", CreateParser(DataItems.ParseAuthMethod)),
    ];

    // The roots come first, because a server without a CA reports that only for them. It has no answer to the other
    // request.
    private static readonly DataList[] MeshLists =
    [
        new("v1/connect/ca/roots", "CA roots", "none", CreateParser(DataItems.ParseRoots)),
        new(
            "v1/connect/ca/configuration",
            "settings of the mesh CA",
            "operator:write",
            CreateNamedItemParser("configuration of the mesh CA")
        )
        {
            IsOptional = true,
        },
        new(
            "v1/internal/federation-states",
            "federation states",
            "operator:read",
            CreateNamedItemParser("federation state", "Datacenter")
        ),
    ];

    private static readonly DataList LegacyIntentions = new(
        "v1/connect/intentions",
        "intentions",
        "intentions:read",
        CreateNamedItemParser("intention", "SourceNS", "SourceName", "DestinationNS", "DestinationName")
    );

    /// <summary>
    /// Returns all lists except those of services, config entries, and keys. A server logs an error for a list of a
    /// feature that is off.
    /// </summary>
    /// <param name="oldestVersion">
    /// The oldest version of the servers. Before 1.9, intentions are not config entries.
    /// </param>
    public static IEnumerable<DataList> GetOtherLists(ServerStore[] stores, Version? oldestVersion)
    {
        bool hasMesh = stores.All(static store => store.HasMesh);
        bool hasLegacyIntentions = oldestVersion is null || oldestVersion < new Version(1, 9);
        (bool Exists, DataList[] Lists)[] groups =
        [
            (true, CoreLists),
            (stores.All(static store => store.HasAcls), AclLists),
            (stores.All(static store => store.HasTokens), TokenLists),
            (hasMesh, MeshLists),
            (hasMesh && hasLegacyIntentions, [LegacyIntentions]),
        ];
        return groups.Where(static group => group.Exists).SelectMany(static group => group.Lists);
    }

    /// <summary>
    /// Returns the list of the names of all keys, from which <see cref="KeyBatches"/> derives the lists that have their
    /// values.
    /// </summary>
    public static DataList KeyNames(string? namespaceName) =>
        new("v1/kv/?keys", "keys", "key:read", static json => [DataItems.ParseKeyName(json.Span)])
        {
            Namespace = namespaceName,
            EstimateBytes = static sizes => sizes.KeyNames,
        };

    public static DataList Keys(KeyRange range, string? namespaceName) =>
        KeyNames(namespaceName) with
        {
            Path = $"v1/kv/{range.Path}{(range.IsPrefix ? "?recurse" : null)}",
            HasKeyInPath = true,
            ParseItems = static json => [DataItems.ParseKey(json.Span)],
        };

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> CreateNamedItemParser(
        string kind,
        params string[] nameFields
    ) => CreateParser(item => [DataItems.ParseNamedItem(kind, item, nameFields)]);

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> CreateParser(
        Func<JsonElement, IEnumerable<(DataItem, DataVersion)>> parseItems
    ) =>
        json =>
        {
            using var document = JsonDocument.Parse(json);
            return [.. parseItems(document.RootElement)];
        };
}
