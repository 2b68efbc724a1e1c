using System.Diagnostics;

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
    private readonly CancellationTokenSource ending = CancellationTokenSource.CreateLinkedTokenSource(
        cancellationToken
    );
    private (AgentConnection Agent, Task<ConsulApiResponse> Response)? early;

    public Action<string>? OnEarly { get; init; }

    /// <summary>Starts a read, or sends a write to a server that was found a moment ago.</summary>
    /// <returns>
    /// The response to a write. Null if the caller must find the server, and then call <see cref="SendAsync"/>.
    /// </returns>
    public async Task<ConsulApiResponse?> TryAsync()
    {
        if (
            memory.Server is not ({ CanBeRemembered: true } agent, var found)
            || (request.IsWrite && Stopwatch.GetElapsedTime(found) > PodRoute.Proof)
        )
        {
            return null;
        }

        memory.Server = null;
        OnEarly?.Invoke($"{request} to {agent.Name}, which answered the last request");
        early = (agent, send(new ConsulClient(agent), ending.Token));
        try
        {
            ConsulApiResponse? response = request.IsWrite ? await early.Value.Response : null;
            memory.Server = response is null ? null : (agent, found);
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
        (AgentConnection Agent, long Found) current = (
            await server.PinAsync(cancellationToken),
            Stopwatch.GetTimestamp()
        );
        try
        {
            if (early is var (agent, response) && agent.IsSameAs(current.Agent))
            {
                memory.Server = current;
                return await response;
            }
        }
        catch (ConsulPetsException exception) when (IsWorthRepeating(exception))
        {
            memory.Server = null;
        }

        ConsulApiResponse result = await send(server, cancellationToken);
        memory.Server = current;
        return result;
    }

    public void Dispose()
    {
        ending.Cancel();
        ending.Dispose();
    }

    // A denied read can succeed with the recovery token.
    private bool IsWorthRepeating(ConsulPetsException exception) =>
        HadNoEffect(exception) && !(request.IsWrite && exception.ErrorId == ErrorId.ConsulPermissionDenied);

    private static bool HadNoEffect(ConsulPetsException exception) =>
        exception.ErrorId
            is ErrorId.ConsulPermissionDenied
                or ErrorId.NoConsulLeader
                or ErrorId.KubernetesNotFound
                or ErrorId.ConsulCertificateNotTrusted
        || (exception.ErrorId == ErrorId.PodUnreachable && WasNotConnected(exception));

    // A port-forward reports a refused connection only as text.
    private static bool WasNotConnected(Exception? exception) =>
        exception
            is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            }
        || (
            exception is not null
            && (
                exception.Message.Contains("connection refused", StringComparison.Ordinal)
                || WasNotConnected(exception.InnerException)
            )
        );
}
