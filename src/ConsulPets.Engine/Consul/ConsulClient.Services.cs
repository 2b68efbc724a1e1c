using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <content>The reads that concern one service. They use the server's own copy of the data.</content>
internal sealed partial class ConsulClient
{
    /// <summary>
    /// Returns an undefined element if the item does not exist, or if it belongs to ACLs and they are off.
    /// </summary>
    public async Task<JsonElement> LookUpAsync(string path, string permission, CancellationToken cancellationToken) =>
        (await LookUpWithIndexAsync(path, permission, cancellationToken)).Result;

    /// <summary>Also returns the index of the last write that can have changed the result.</summary>
    public async Task<(JsonElement Result, long? Index)> LookUpWithIndexAsync(
        string path,
        string permission,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Get,
            WithStale($"v1/{path}", stale: true),
            null,
            cancellationToken
        );
        return response.Status == 404 || AclsAreOff(response)
            ? default
            : (ParseJson(EnsureSuccess(response, permission)), response.Index);
    }

    /// <summary>
    /// Returns an undefined element unless the token can be read. For a deleted one, Consul responds as if the caller's
    /// were unknown.
    /// </summary>
    public async Task<JsonElement> FindTokenAsync(string accessor, CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = AgentConnection.CreateRequest(
            HttpMethod.Get,
            $"v1/acl/token/{Uri.EscapeDataString(accessor)}?stale",
            null
        );
        return await ReadIfAllowedAsync(request, cancellationToken);
    }

    /// <param name="ofMesh">True for the proxies of the service.</param>
    /// <param name="options">More parameters, each after an ampersand.</param>
    public async Task<(JsonElement List, bool IsFiltered)> ReadInstancesAsync(
        string service,
        bool ofMesh,
        string options,
        CancellationToken cancellationToken
    )
    {
        string endpoint = ofMesh ? "connect" : "service";
        string path = $"v1/health/{endpoint}/{Uri.EscapeDataString(service)}?stale{options}";
        ConsulResponse response = await ListAsync(path, "service:read and node:read", cancellationToken);
        return (ParseJson(response), response.IsFiltered);
    }

    public async Task<(JsonElement List, bool IsFiltered)> ReadCatalogListAsync(
        string path,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await ListAsync(
            WithStale($"v1/{path}", stale: true),
            "service:read and node:read",
            cancellationToken
        );
        return (ParseJson(response), response.IsFiltered);
    }

    /// <summary>Returns the instances on one node that a request without a token finds.</summary>
    public async Task<JsonElement[]> ReadInstancesAnonymouslyAsync(
        string service,
        string node,
        CancellationToken cancellationToken
    )
    {
        string filter = Uri.EscapeDataString($"Node == `{node}`");
        string path = $"v1/catalog/service/{Uri.EscapeDataString(service)}?stale&filter={filter}";
        using HttpRequestMessage request = AgentConnection.CreateRequest(HttpMethod.Get, path, string.Empty);
        JsonElement instances = await ReadIfAllowedAsync(request, cancellationToken);
        return [.. instances.Items()];
    }

    private async Task<JsonElement> ReadIfAllowedAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            ListTimeout,
            cancellationToken
        );
        ConsulResponse content = await ReadResponseAsync(response, cancellationToken);
        return content.Status is 403 or 404 ? default : ParseJson(EnsureSuccess(content, "none"));
    }

    /// <param name="cached">
    /// True for the copy with which this server requests certificates. Each token has another copy, so the request has
    /// none.
    /// </param>
    public async Task<string?> FindTrustDomainAsync(bool cached, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetWithoutTokenAsync(
            cached ? "v1/agent/connect/ca/roots" : "v1/connect/ca/roots",
            cancellationToken
        );
        return response.Status == 200 ? ParseJson(response).TextOrNull("TrustDomain") : null;
    }
}
