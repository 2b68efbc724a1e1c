using System.Text.Json;

namespace ConsulPets.Engine.Consul;

/// <summary>An ACL token. The list has its secret too, which is never parsed.</summary>
internal sealed record TokenEntry(string AccessorID, string? Description, bool Local, DateTimeOffset CreateTime);

/// <content>The entries that Pods leave behind. Lists can be long.</content>
internal sealed partial class ConsulClient
{
    private const string AnonymousAccessor = "00000000-0000-0000-0000-000000000002";

    private static readonly TimeSpan LongestList = TimeSpan.FromMinutes(2);

    public async Task<(JsonElement Nodes, bool IsFiltered)> VirtualNodesAsync(
        bool stale,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await ListAsync(
            Stale("v1/catalog/nodes?node-meta=synthetic-node:true", stale),
            "node:read",
            cancellationToken
        );
        return (Json(response), response.IsFiltered);
    }

    public async Task<(JsonElement List, bool IsFiltered)> NodeServicesAsync(
        string node,
        bool inAllNamespaces,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        string path = $"v1/catalog/node-services/{Uri.EscapeDataString(node)}{(inAllNamespaces ? "?ns=*" : null)}";
        ConsulResponse response = await ListAsync(Stale(path, stale), "node:read and service:read", cancellationToken);
        return (Json(response), response.IsFiltered);
    }

    /// <summary>
    /// Returns whether a list that is not marked as filtered is complete. Consul marks lists from 1.11 on, but not for
    /// anonymous requests.
    /// </summary>
    public async Task<bool> ReportsHidingAsync(IEnumerable<ObservedMember> members, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Get,
            "v1/acl/token/self?stale",
            null,
            cancellationToken
        );

        // An error of the server says nothing about the token.
        JsonElement token =
            response.Status is 200 or >= 500 && !AclsAreOff(response) ? Json(Checked(response, "none")) : default;
        return AclsAreOff(response)
            || (
                token.Items("Policies").All(static policy => policy.Text("ID") == ManagementPolicy)
                && token.Items("Policies").Any()
                && !token.Items("Roles").Any()
            )
            || (
                token.TextOrNull("AccessorID") is not (null or AnonymousAccessor)
                && members.All(static member =>
                    !member.IsServer || ConsulBuild.Parse(member.Build)?.Number >= new Version(1, 11)
                )
            );
    }

    /// <summary>Returns the token of this connection. Null if it has none.</summary>
    public async Task<string?> OwnSecretAsync(CancellationToken cancellationToken)
    {
        JsonElement token = await GetAsync("v1/acl/token/self", "none", cancellationToken);
        return token.Text("AccessorID") == AnonymousAccessor ? null : token.TextOrNull("SecretID");
    }

    /// <summary>Returns the auth methods of the type kubernetes. Without ACLs, there are none.</summary>
    public async Task<IReadOnlyList<JsonElement>> KubernetesAuthMethodsAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(HttpMethod.Get, "v1/acl/auth-methods", null, cancellationToken);
        var methods = new List<JsonElement>();
        foreach (
            JsonElement method in AclsAreOff(response)
                ? []
                : Json(Checked(response, "acl:read")).Items().Where(static one => one.Text("Type") == "kubernetes")
        )
        {
            methods.Add(
                await GetAsync(
                    $"v1/acl/auth-method/{Uri.EscapeDataString(method.Text("Name"))}",
                    "acl:read",
                    cancellationToken
                )
            );
        }

        return methods;
    }

    /// <returns>The tokens of an auth method, and the time on the server.</returns>
    public async Task<(IReadOnlyList<TokenEntry> Tokens, DateTimeOffset Now)> TokensAsync(
        string method,
        bool stale,
        CancellationToken cancellationToken
    )
    {
        // This list has no pages. As a stream, it needs little memory, and no buffer holds all secrets.
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            Stale($"v1/acl/tokens?authmethod={Uri.EscapeDataString(method)}", stale)
        );
        using HttpResponseMessage response = await agent.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            LongestList,
            cancellationToken
        );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(LongestList);
        try
        {
            if (!response.IsSuccessStatusCode)
            {
                Checked(
                    new ConsulResponse(
                        (int)response.StatusCode,
                        await response.Content.ReadAsByteArrayAsync(deadline.Token),
                        false
                    ),
                    "acl:read"
                );
            }

            using Stream body = await response.Content.ReadAsStreamAsync(deadline.Token);
            var tokens = new List<TokenEntry>();
            Interlocked.Add(
                ref received,
                await JsonList.ReadAsync(
                    body,
                    json => tokens.Add(JsonSerializer.Deserialize<TokenEntry>(json.Span)!),
                    deadline.Token
                )
            );
            return (tokens, response.Headers.Date ?? DateTimeOffset.UtcNow);
        }
        catch (Exception exception)
            when (exception is not ConsulPetsException && !cancellationToken.IsCancellationRequested)
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"Consul on '{Name}' did not return a complete list of tokens.",
                "Retry.",
                Name,
                exception
            );
        }
    }

    /// <summary>Deletes a token, if it exists.</summary>
    public async Task DeleteTokenAsync(string accessor, CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Delete,
            $"v1/acl/token/{Uri.EscapeDataString(accessor)}",
            null,
            cancellationToken
        );
        if (!Text(response).Contains("Cannot find token", StringComparison.OrdinalIgnoreCase))
        {
            Checked(response, "acl:write");
        }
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
        return FailedOperations(response, "index is stale", "node:write and service:write").Count == 0;
    }

    private static bool AclsAreOff(ConsulResponse response) =>
        response.Status == 401 && Text(response).Contains("ACL support disabled", StringComparison.Ordinal);

    private async Task<ConsulResponse> ListAsync(string path, string permission, CancellationToken cancellationToken) =>
        Checked(await agent.GetAsync(path, LongestList, cancellationToken), permission);
}
