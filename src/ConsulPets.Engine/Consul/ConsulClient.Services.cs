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
            Stale($"v1/{path}", stale: true),
            null,
            cancellationToken
        );
        return response.Status == 404 || AclsAreOff(response)
            ? default
            : (Json(Checked(response, permission)), response.Index);
    }

    /// <summary>
    /// Returns an undefined element unless the token can be read. For a deleted one, Consul responds as if the caller's
    /// were unknown.
    /// </summary>
    public async Task<JsonElement> FindTokenAsync(string accessor, CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = AgentConnection.Request(
            HttpMethod.Get,
            $"v1/acl/token/{Uri.EscapeDataString(accessor)}?stale",
            null
        );
        return await IfAllowedAsync(request, cancellationToken);
    }

    /// <param name="ofMesh">True for the proxies of the service.</param>
    /// <param name="options">More parameters, each after an ampersand.</param>
    public async Task<(JsonElement List, bool IsFiltered)> InstancesAsync(
        string service,
        bool ofMesh,
        string options,
        CancellationToken cancellationToken
    )
    {
        string path = $"v1/health/{(ofMesh ? "connect" : "service")}/{Uri.EscapeDataString(service)}?stale{options}";
        ConsulResponse response = await ListAsync(path, "service:read and node:read", cancellationToken);
        return (Json(response), response.IsFiltered);
    }

    /// <summary>Returns the instances on one node that a request without a token finds.</summary>
    public async Task<JsonElement[]> PublicInstancesAsync(
        string service,
        string node,
        CancellationToken cancellationToken
    )
    {
        string filter = Uri.EscapeDataString($"Node == `{node}`");
        string path = $"v1/catalog/service/{Uri.EscapeDataString(service)}?stale&filter={filter}";
        using HttpRequestMessage request = AgentConnection.Request(HttpMethod.Get, path, string.Empty);
        return [.. (await IfAllowedAsync(request, cancellationToken)).Items()];
    }

    private async Task<JsonElement> IfAllowedAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            LongestList,
            cancellationToken
        );
        var whole = new ConsulResponse(
            (int)response.StatusCode,
            await response.Content.ReadAsByteArrayAsync(cancellationToken),
            false
        );
        return whole.Status is 403 or 404 ? default : Json(Checked(whole, "none"));
    }

    /// <param name="cached">
    /// True for the copy with which this server requests certificates. Each token has another copy, so the request has
    /// none.
    /// </param>
    public async Task<string?> TrustDomainAsync(bool cached, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.GetWithoutTokenAsync(
            cached ? "v1/agent/connect/ca/roots" : "v1/connect/ca/roots",
            cancellationToken
        );
        return response.Status == 200 ? Json(response).TextOrNull("TrustDomain") : null;
    }
}
