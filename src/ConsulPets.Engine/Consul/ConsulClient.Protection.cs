using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Consul;

/// <content>Requests for a set that turns on security features.</content>
internal sealed partial class ConsulClient
{
    /// <summary>
    /// Uses up the request that gives anybody a management token. Consul 1.8 still allows it if the first leader with
    /// ACLs saw a server without them.
    /// </summary>
    /// <returns>False if it was no longer allowed.</returns>
    public async Task<bool> EndAclBootstrapAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(HttpMethod.Put, "v1/acl/bootstrap", null, cancellationToken);
        if (GetText(response).Contains("no longer allowed", StringComparison.Ordinal))
        {
            return false;
        }

        string accessor = ParseJson(EnsureSuccess(response, "none")).Text("AccessorID");
        await SendAsync(HttpMethod.Delete, $"v1/acl/token/{accessor}", "acl:write", cancellationToken);
        return true;
    }

    /// <summary>Returns whether the server requires a certificate from agents. Consul 1.12 moved the setting.</summary>
    public async Task<bool> VerifiesAgentsAsync(CancellationToken cancellationToken)
    {
        JsonElement settings = await ReadDebugConfigAsync(cancellationToken);
        return settings.Is("TLS", "InternalRPC", "VerifyIncoming")
            || settings.Is("VerifyIncomingRPC")
            || settings.Is("VerifyIncoming");
    }

    /// <summary>Returns the running members that have no gossip key. Consul names them only in an error.</summary>
    public async Task<IEnumerable<string>> FindMembersWithoutKeyAsync(CancellationToken cancellationToken)
    {
        ConsulResponse response = await agent.SendAsync(
            HttpMethod.Get,
            $"{KeyringPath}?local-only=true",
            null,
            cancellationToken
        );
        string[] members =
        [
            .. EmptyKeyringRegex().Matches(GetText(response)).Select(static match => match.Groups[1].Value),
        ];
        if (members.Length == 0)
        {
            EnsureSuccess(response, "keyring:read");
        }

        return members;
    }

    [GeneratedRegex(@"(\S+): Keyring is empty", RegexOptions.CultureInvariant)]
    private static partial Regex EmptyKeyringRegex();
}
