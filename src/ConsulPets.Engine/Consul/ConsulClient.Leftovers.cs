using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>The entries that Pods leave behind. Lists can be long.</content>
internal sealed partial class ConsulClient
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromMinutes(2);

    public async Task<(JsonElement Nodes, bool IsFiltered)> ReadVirtualNodesAsync(
        bool stale,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await ListAsync(
            WithStale("v1/catalog/nodes?node-meta=synthetic-node:true", stale),
            "node:read",
            cancellationToken
        );
        return (ParseJson(response), response.IsFiltered);
    }

    public async Task<(JsonElement List, bool IsFiltered)> ReadNodeServicesAsync(
        string node,
        bool inAllNamespaces,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string query = inAllNamespaces ? "?ns=*" : string.Empty;
        string path = $"v1/catalog/node-services/{Uri.EscapeDataString(node)}{query}";
        ConsulResponse response = await ListAsync(
            WithStale(path, stale),
            "node:read and service:read",
            cancellationToken
        );
        return (ParseJson(response), response.IsFiltered);
    }

    /// <summary>
    /// Returns whether a list that is not marked as filtered is complete. Consul marks lists from 1.11 on, but not for
    /// anonymous requests.
    /// </summary>
    public async Task<bool> CanDetectFilteringAsync(
        IReadOnlyList<ObservedMember> members,
        CancellationToken cancellationToken
    )
    {
        // Without ACLs, the request writes an error to the server's log.
        bool hasServer = members.Any(static member => member.IsServer);
        if (hasServer && members.All(static member => member.Tags.GetValueOrDefault("acls") == "0"))
        {
            return true;
        }

        ConsulResponse response = await RequestOwnTokenAsync(cancellationToken);
        if (AclsAreOff(response))
        {
            return true;
        }

        JsonElement token = ParseOwnToken(response);
        bool isManagementToken =
            token.Items("Policies").Any()
            && token.Items("Policies").All(static policy => policy.Text("ID") == AclPolicy.ManagementID)
            && !token.Items("Roles").Any();
        if (isManagementToken)
        {
            return true;
        }

        bool isAnonymous = token.TextOrNull("AccessorID") is null or AclToken.AnonymousAccessor;
        if (isAnonymous)
        {
            return false;
        }

        ObservedMember[] servers = [.. members.Where(static member => member.IsServer)];
        if (servers.Length > 0)
        {
            return servers.All(MarksFilteredLists);
        }

        // ACLs hide the servers with their versions, so the list of members shows whether Consul marks such a list.
        (_, bool isMarked) = await ReadMembersAsync(wan: false, cancellationToken);
        return isMarked;

        static bool MarksFilteredLists(ObservedMember server) =>
            ConsulBuild.Parse(server.Build)?.Number is { } version && version >= new Version(1, 11);
    }

    /// <summary>Returns the description of this connection's token. Undefined if Consul does not show it.</summary>
    public async Task<JsonElement> FindOwnTokenAsync(CancellationToken cancellationToken) =>
        ParseOwnToken(await RequestOwnTokenAsync(cancellationToken));

    /// <summary>Returns the token of this connection. Null if it has none.</summary>
    public async Task<string?> FindTokenSecretAsync(CancellationToken cancellationToken)
    {
        JsonElement token = await GetAsync("v1/acl/token/self", "none", cancellationToken);
        return token.Text("AccessorID") == AclToken.AnonymousAccessor ? null : token.TextOrNull("SecretID");
    }

    /// <summary>Returns the auth methods of the type kubernetes. Without ACLs, there are none.</summary>
    public async Task<IReadOnlyList<JsonElement>> ReadKubernetesAuthMethodsAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(HttpMethod.Get, "v1/acl/auth-methods", null, cancellationToken);
        if (AclsAreOff(response))
        {
            return [];
        }

        JsonElement summaries = ParseJson(EnsureSuccess(response, "acl:read"));
        var methods = new List<JsonElement>();
        foreach (JsonElement summary in summaries.Items().Where(static item => item.Text("Type") == "kubernetes"))
        {
            string path = $"v1/acl/auth-method/{Uri.EscapeDataString(summary.Text("Name"))}";
            methods.Add(await GetAsync(path, "acl:read", cancellationToken));
        }

        return methods;
    }

    /// <summary>Runs operations of the catalog with check-and-set, in one transaction.</summary>
    /// <returns>False if an entry has another index. Then nothing was written.</returns>
    public async Task<bool> ChangeCatalogAsync(IEnumerable<object> operations, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Put,
            "v1/txn",
            JsonSerializer.Serialize(operations, WithoutNulls),
            cancellationToken
        );
        return FindFailedOperations(response, "index is stale", "node:write and service:write").Count == 0;
    }

    public static bool AclsAreOff(ConsulResponse response) =>
        response.Status == 401 && GetText(response).Contains("ACL support disabled", StringComparison.Ordinal);

    private async Task<ConsulResponse> ListAsync(string path, string permission, CancellationToken cancellationToken) =>
        EnsureSuccess(await agent.GetAsync(path, ListTimeout, cancellationToken), permission);

    private Task<ConsulResponse> RequestOwnTokenAsync(CancellationToken cancellationToken) =>
        agent.SendAsync(HttpMethod.Get, "v1/acl/token/self?stale", null, cancellationToken);

    // An error of the server says nothing about the token, so it is thrown.
    private JsonElement ParseOwnToken(ConsulResponse response) =>
        response.Status is 200 or >= 500 ? ParseJson(EnsureSuccess(response, "none")) : default;
}
