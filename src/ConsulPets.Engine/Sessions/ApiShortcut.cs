namespace ConsulPets.Engine.Sessions;

/// <summary>
/// Sends a user's request to the server that answered the last one, before the command has found that server again.
/// </summary>
/// <param name="send">Sends the request.</param>
internal sealed class ApiShortcut(
    CommandMemory memory,
    ApiRequest request,
    Func<ConsulClient, CancellationToken, Task<ConsulApiResponse>> send,
    CancellationToken cancellationToken
) : IDisposable
{
    private readonly CancellationTokenSource cancellation = CancellationTokenSource.CreateLinkedTokenSource(
        cancellationToken
    );
    private (AgentConnection Agent, Task<ConsulApiResponse> Response)? earlyRequest;

    public Action<string>? OnEarlyRequest { get; init; }

    /// <summary>Starts a read, or sends a write to a server that was found a moment ago.</summary>
    /// <returns>
    /// The response to a write. Null if the caller must find the server, and then call <see cref="SendAsync"/>.
    /// </returns>
    public async Task<ConsulApiResponse?> TrySendEarlyAsync()
    {
        if (memory.Server is not ({ CanBeReused: true } agent, var foundAt))
        {
            return null;
        }

        if (request.IsWrite && Deadline.Clock.GetElapsedTime(foundAt) > PodRoute.ResponseValidity)
        {
            return null;
        }

        memory.Server = null;
        OnEarlyRequest?.Invoke($"{request} to {agent.Name}, which answered the last request");
        earlyRequest = (agent, send(new ConsulClient(agent), cancellation.Token));
        try
        {
            ConsulApiResponse? response = request.IsWrite ? await earlyRequest.Value.Response : null;
            memory.Server = response is null ? null : (agent, foundAt);
            return response;
        }
        catch (ConsulPetsException exception) when (HadNoEffect(exception))
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the early response if it is from this server and for this token. Otherwise, sends the request.
    /// </summary>
    public async Task<ConsulApiResponse> SendAsync(ConsulClient server)
    {
        (AgentConnection Agent, long Found) currentServer = (
            await server.PinAsync(cancellationToken),
            Deadline.Clock.GetTimestamp()
        );
        try
        {
            if (earlyRequest is var (agent, response) && agent.IsSameAs(currentServer.Agent))
            {
                memory.Server = currentServer;
                return await response;
            }
        }
        catch (ConsulPetsException exception) when (ShouldRetry(exception))
        {
            memory.Server = null;
        }

        ConsulApiResponse result = await send(server, cancellationToken);
        memory.Server = currentServer;
        return result;
    }

    public void Dispose()
    {
        cancellation.Cancel();
        cancellation.Dispose();
    }

    // A denied read can succeed with the recovery token.
    private bool ShouldRetry(ConsulPetsException exception) =>
        HadNoEffect(exception) && !(request.IsWrite && exception.ErrorId == ErrorId.ConsulPermissionDenied);

    private static bool HadNoEffect(ConsulPetsException exception) =>
        exception.ErrorId
            is ErrorId.ConsulPermissionDenied
                or ErrorId.NoConsulLeader
                or ErrorId.KubernetesNotFound
                or ErrorId.ConsulCertificateNotTrusted
        || (exception.ErrorId == ErrorId.PodUnreachable && WasNotConnected(exception));

    // A port-forward reports a refused connection only as text.
    private static bool WasNotConnected(Exception? exception)
    {
        if (exception is null)
        {
            return false;
        }

        if (
            exception is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            }
        )
        {
            return true;
        }

        return exception.Message.Contains("connection refused", StringComparison.Ordinal)
            || WasNotConnected(exception.InnerException);
    }
}
