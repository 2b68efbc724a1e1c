using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The lists that a comparison reads from each server. Peerings are missing, because only the leader returns them.
/// </summary>
internal static class DataKinds
{
    public const string Intentions = "v1/config/service-intentions";

    private const string Catalog = "nodes and services";
    private const string ReadCatalog = "node:read and service:read";

    /// <summary>
    /// All nodes with their instances and checks. No other list has them in one response, or has what was imported from
    /// peers.
    /// </summary>
    public static readonly DataList ServicesAndChecks = new(
        "v1/internal/ui/nodes",
        Catalog,
        ReadCatalog,
        Parsed(DataItems.ServicesAndChecks)
    );

    /// <summary>The part of the catalog that a rollout compares.</summary>
    public static readonly DataList ServicesAndMeshChecks = ServicesAndChecks with
    {
        Items = Parsed(DataItems.ServicesAndMeshChecks),
    };

    public static readonly DataList Nodes = new("v1/catalog/nodes", Catalog, ReadCatalog, Named("node", "Node"))
    {
        Bytes = static sizes => sizes.Nodes,
    };

    public static readonly DataList AllEntries = new(
        "v1/config/",
        "config entries",
        "service:read, mesh:read, and operator:read",
        Parsed(DataItems.Entries)
    )
    {
        Bytes = static sizes => sizes.Entries,
    };

    public static readonly DataList NamespaceNames = new(
        "v1/namespaces",
        "namespaces",
        "operator:read",
        Named("namespace", "Name")
    );

    private static readonly string[] EntriesOfServices =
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
        .. EntriesOfServices.Select(static kind =>
            AllEntries with
            {
                Path = $"v1/config/{kind}",
                Content = Catalog,
                Permission = ReadCatalog,
            }
        ),
    ];

    private static readonly DataList[] Always =
    [
        Nodes,
        new(
            "v1/session/list",
            "sessions",
            "session:read",
            Parsed(static one => DataItems.WithSecretId("session", one))
        ),
        new(
            "v1/query",
            "prepared queries",
            "query:read",
            Parsed(static one => DataItems.WithSecretId("prepared query", one))
        ),
        new(
            "v1/operator/autopilot/configuration",
            "settings of Autopilot",
            "operator:read",
            Named("configuration of Autopilot")
        ),
    ];

    private static readonly DataList[] Acls =
    [
        new("v1/acl/policies", "policies", "acl:read", Parsed(DataItems.Policies)),
        new("v1/acl/roles", "roles", "acl:read", Named("role", "Namespace", "Name")),
    ];

    private static readonly DataList[] Tokens =
    [
        new("v1/acl/tokens", "tokens", "acl:read", Parsed(DataItems.Tokens)),
        new("v1/acl/binding-rules", "binding rules", "acl:read", Named("binding rule", "Namespace", "ID")),
        new("v1/acl/auth-methods", "auth methods", "acl:read", Parsed(DataItems.AuthMethods)),
    ];

    // The roots come first, because a server without a CA reports that only for them. It has no answer to the other
    // request.
    private static readonly DataList[] Mesh =
    [
        new("v1/connect/ca/roots", "CA roots", "none", Parsed(DataItems.Roots)),
        new(
            "v1/connect/ca/configuration",
            "settings of the mesh CA",
            "operator:write",
            Named("configuration of the mesh CA")
        )
        {
            IsOptional = true,
        },
        new(
            "v1/internal/federation-states",
            "federation states",
            "operator:read",
            Named("federation state", "Datacenter")
        ),
    ];

    private static readonly DataList OldIntentions = new(
        "v1/connect/intentions",
        "intentions",
        "intentions:read",
        Named("intention", "SourceNS", "SourceName", "DestinationNS", "DestinationName")
    );

    /// <summary>
    /// Returns all lists except those of services, config entries, and keys. A server logs an error for a list of a
    /// feature that is off.
    /// </summary>
    /// <param name="oldest">The oldest version of the servers. Before 1.9, intentions are not config entries.</param>
    public static IEnumerable<DataList> Others(ServerStore[] stores, Version? oldest)
    {
        bool hasMesh = stores.All(static store => store.HasMesh);
        (bool Exists, DataList[] Lists)[] groups =
        [
            (true, Always),
            (stores.All(static store => store.HasAcls), Acls),
            (stores.All(static store => store.HasTokens), Tokens),
            (hasMesh, Mesh),
            (hasMesh && oldest < new Version(1, 9), [OldIntentions]),
        ];
        return groups.Where(static group => group.Exists).SelectMany(static group => group.Lists);
    }

    /// <summary>
    /// Returns the list of the names of all keys, from which <see cref="KeyPieces"/> derives the lists that have their
    /// values.
    /// </summary>
    public static DataList KeyNames(string? namespaceName) =>
        new("v1/kv/?keys", "keys", "key:read", static json => [DataItems.KeyName(json.Span)])
        {
            Namespace = namespaceName,
            Bytes = static sizes => sizes.KeyNames,
        };

    public static DataList Keys(KeyRange range, string? namespaceName) =>
        KeyNames(namespaceName) with
        {
            Path = $"v1/kv/{range.Path}{(range.IsPrefix ? "?recurse" : null)}",
            NamesKey = true,
            Items = static json => [DataItems.Key(json.Span)],
        };

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> Named(
        string kind,
        params string[] nameFields
    ) => Parsed(one => [DataItems.Named(kind, one, nameFields)]);

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> Parsed(
        Func<JsonElement, IEnumerable<(DataItem, DataVersion)>> items
    ) =>
        json =>
        {
            using var document = JsonDocument.Parse(json);
            return [.. items(document.RootElement)];
        };
}
