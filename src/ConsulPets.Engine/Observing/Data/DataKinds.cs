using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>The lists that a comparison reads from each server. Peerings are missing, because only the leader returns them.</summary>
internal static class DataKinds
{
    public const string Intentions = "v1/config/service-intentions";

    private const string Catalog = "nodes and services";
    private const string ReadCatalog = "node:read and service:read";

    // Only this list has all instances in one response.
    private static readonly DataList Services = new("v1/internal/ui/nodes", Catalog, ReadCatalog, Parsed(DataItems.Services));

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

    /// <summary>What needs a virtual IP address, and what Consul rejects if one of those writes is missing.</summary>
    public static readonly DataList[] Droppable =
    [
        Services,
        .. EntriesOfServices.Select(static kind => new DataList($"v1/config/{kind}", Catalog, ReadCatalog, Parsed(DataItems.Entries))),
    ];

    /// <summary>The names of all keys, from which <see cref="KeyRange"/> derives the lists that have their values.</summary>
    public static readonly DataList KeyNames = new("v1/kv/?keys", "keys", "key:read", static _ => []);

    private static readonly DataList[] Always =
    [
        new("v1/config/", "config entries", "service:read, mesh:read, and operator:read", Parsed(DataItems.Entries)),
        new("v1/catalog/nodes", Catalog, ReadCatalog, Named("node", "PeerName", "Node")),
        Services,
        new("v1/health/state/any", Catalog, ReadCatalog, Parsed(DataItems.Checks)),
        new("v1/session/list", "sessions", "session:read", Parsed(static one => DataItems.WithSecretId("session", one))),
        new("v1/query", "prepared queries", "query:read", Parsed(static one => DataItems.WithSecretId("prepared query", one))),
        new("v1/operator/autopilot/configuration", "settings of Autopilot", "operator:read", Named("configuration of Autopilot")),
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

    // The roots come first, because a server without a CA reports that only for them. It has no answer to the other request.
    private static readonly DataList[] Mesh =
    [
        new("v1/connect/ca/roots", "CA roots", "none", Parsed(DataItems.Roots)),
        new("v1/connect/ca/configuration", "settings of the mesh CA", "operator:write", Named("configuration of the mesh CA")) { IsOptional = true },
        new("v1/internal/federation-states", "federation states", "operator:read", Named("federation state", "Datacenter")),
    ];

    private static readonly DataList OldIntentions = new(
        "v1/connect/intentions",
        "intentions",
        "intentions:read",
        Named("intention", "SourceNS", "SourceName", "DestinationNS", "DestinationName")
    );

    /// <summary>Returns all lists except those of keys. A server logs an error for a list of a feature that is off.</summary>
    /// <param name="oldest">The oldest version of the servers. Before 1.9, intentions are not config entries.</param>
    public static IEnumerable<DataList> All(ServerStore[] stores, Version? oldest)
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

    public static DataList Keys(KeyRange range) =>
        KeyNames with
        {
            Path = $"v1/kv/{range.Start}{(range.IsPrefix ? "?recurse" : null)}",
            Items = static json => [DataItems.Key(json.Span)],
        };

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> Named(string kind, params string[] nameFields) =>
        Parsed(one => [DataItems.Named(kind, one, nameFields)]);

    private static Func<ReadOnlyMemory<byte>, (DataItem, DataVersion)[]> Parsed(Func<JsonElement, IEnumerable<(DataItem, DataVersion)>> items) =>
        json =>
        {
            using var document = JsonDocument.Parse(json);
            return [.. items(document.RootElement)];
        };
}
