using System.Net;

namespace ConsulPets.Engine.Consul;

// If the token's Secret was found only by its name, the token can be from an earlier installation. But a server that
// has just started rejects the correct token too, so only the leader can distinguish the two cases.
internal sealed partial class AgentConnection
{
    /// <summary>Repeats a request without the token. Returns null if that does not help.</summary>
    private async Task<ConsulResponse?> RetryWithoutTokenAsync(
        ITokenSource guessedCredentials,
        HttpMethod method,
        string path,
        string? body,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        ConsulResponse response = await SendAsync(method, path, body, AnonymousToken, timeout, cancellationToken);
        if (response.Status == (int)HttpStatusCode.Forbidden)
        {
            return null;
        }

        if (await IsTokenUnknownToLeaderAsync(cancellationToken))
        {
            guessedCredentials.RejectToken();
        }

        // Before it has applied its log, an old version denies a request without a token. A new version hides all
        // results instead.
        bool hidesAll = response.Body.AsSpan().StartsWith("[]"u8);
        return guessedCredentials.HasToken && hidesAll ? null : response;
    }

    private async Task<bool> IsTokenUnknownToLeaderAsync(CancellationToken cancellationToken)
    {
        // Without a leader, Consul would hold the second request for 7 s.
        ConsulResponse leader = await SendAsync(
            HttpMethod.Get,
            "v1/status/leader",
            null,
            AnonymousToken,
            GetTimeout(HttpMethod.Get),
            cancellationToken
        );
        if (leader.Body.AsSpan().StartsWith("\"\""u8))
        {
            return false;
        }

        using HttpRequestMessage request = CreateRequest(HttpMethod.Get, "v1/acl/token/self?consistent", null);
        using HttpResponseMessage response = await SendAsync(
            request,
            HttpCompletionOption.ResponseContentRead,
            GetTimeout(HttpMethod.Get),
            cancellationToken
        );
        return response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.NotFound;
    }
}
