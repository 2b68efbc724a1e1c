using System.Net;

namespace ConsulPets.Engine.Consul;

// Consul sees the API server's address behind the proxy, and 127.0.0.1 behind a port-forward.
// It can accept writes from only one of them.
internal sealed partial class PodRoute
{
    private const int SmallBodyBytes = 16 * 1024;
    private const string LoopbackAdvice =
        "Add 127.0.0.0/8 to that setting, for example with Update-ConsulPetSet -ServerConfig.";

    // Null until Consul or the API server has refused a write on the route of the reads.
    private bool? writesUsePortForward;
    private long? lastAcceptedWriteAt;

    /// <summary>Returns whether a request takes the port-forward first.</summary>
    public bool UsesPortForwardFor(HttpMethod method) =>
        method == HttpMethod.Get ? UsesPortForward : writesUsePortForward ?? UsesPortForward;

    private async Task<HttpResponseMessage> WriteAsync(
        HttpRequestMessage request,
        bool hasToken,
        CancellationToken cancellationToken
    )
    {
        // A write that can have had an effect is not repeated, so the route is chosen first.
        if (!HasRecentResponse)
        {
            await SelectRouteAsync().WaitAsync(cancellationToken);
        }

        // Consul closes the connection of a large request that it refuses, and its response gets lost.
        bool hasRecentWrite = lastAcceptedWriteAt is { } time && Deadline.Clock.GetElapsedTime(time) < ResponseValidity;
        if (!hasRecentWrite && request.Content is { Headers.ContentLength: null or > SmallBodyBytes })
        {
            await SendEmptyTransactionAsync(hasToken, cancellationToken);
        }

        bool usePortForward = UsesPortForwardFor(request.Method);
        Task<HttpResponseMessage?> attempt = TryWriteAsync(usePortForward, request, cancellationToken);
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // With ACLs and a token, Consul decides what the account can change. Otherwise, the role is the only
        // protection against a write by mistake.
        bool canRepeat = hasToken && request.Content is not { Headers.ContentLength: null };
        if (canRepeat && !usePortForward && IsForbidden(attempt) && await CanForwardToAclsAsync(cancellationToken))
        {
            usePortForward = true;
            writesUsePortForward = true;
            attempt = TryWriteAsync(usePortForward, request, cancellationToken);
        }

        if (await attempt is { } response)
        {
            return response;
        }

        string? problem = await FindProblemAsync(!usePortForward, AgentHttpClient.ConnectTimeout)
            .WaitAsync(cancellationToken);
        if (problem is not null)
        {
            throw CreateNoWriteRouteError(usePortForward, problem.TrimEnd('.'));
        }

        writesUsePortForward = !usePortForward;
        if (request.Content is { Headers.ContentLength: null })
        {
            const string Action = "Run the command again. It then uses another connection.";
            throw new RestrictedWriteException("the address of this connection").ToError(podName, Action);
        }

        if (await TryWriteAsync(!usePortForward, request, cancellationToken) is { } retryResponse)
        {
            return retryResponse;
        }

        var cause = new RestrictedWriteException("the API server or a port-forward (127.0.0.1)")
        {
            RefusesBothRoutes = true,
        };
        throw cause.ToError(podName, LoopbackAdvice);
    }

    private async Task<bool> CanForwardToAclsAsync(CancellationToken cancellationToken)
    {
        if (!await CanForwardAsync(cancellationToken))
        {
            return false;
        }

        // The path lacks an ID, so the agent answers without a leader: with status 401 if it has no ACLs.
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Client.BaseAddress!, "v1/acl/token/"));
        using HttpResponseMessage response = await SendAsync(usePortForward: true, request, cancellationToken);
        return response.StatusCode != HttpStatusCode.Unauthorized;
    }

    // Consul checks its address as that of a write, and then treats it as a read.
    private async Task SendEmptyTransactionAsync(bool hasToken, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(Client.BaseAddress!, "v1/txn?stale"));
        request.Content = new StringContent("[]");
        using HttpResponseMessage response = await WriteAsync(request, hasToken, cancellationToken);
    }

    /// <returns>Null if Consul refuses the address of this route.</returns>
    private async Task<HttpResponseMessage?> TryWriteAsync(
        bool usePortForward,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        lastAcceptedWriteAt = null;
        HttpResponseMessage response;
        try
        {
            response = await SendAsync(usePortForward, request, cancellationToken);
        }
        catch
        {
            writesUsePortForward = null;
            throw;
        }

        if (!await RestrictedWriteException.IsRestrictedAsync(response, cancellationToken))
        {
            lastAcceptedWriteAt = Deadline.Clock.GetTimestamp();
            return response;
        }

        response.Dispose();
        writesUsePortForward = null;
        return null;
    }

    private ConsulPetsException CreateNoWriteRouteError(bool refusesPortForward, string problem)
    {
        if (refusesPortForward)
        {
            string source = $"a port-forward (127.0.0.1), and the Pod proxy does not work ({problem})";
            return new RestrictedWriteException(source).ToError(podName, LoopbackAdvice);
        }

        const string Action =
            "Ask an administrator to allow port-forwards (pods/portforward), "
            + "or add the API server's address to that setting.";
        var cause = new RestrictedWriteException($"the API server, and a port-forward does not work ({problem})");
        return cause.ToError(podName, Action);
    }
}
