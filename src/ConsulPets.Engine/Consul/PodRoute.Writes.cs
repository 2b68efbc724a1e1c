using System.Diagnostics;

namespace ConsulPets.Engine.Consul;

// Consul sees the API server's address behind the proxy, and 127.0.0.1 behind a port-forward.
// It can accept writes from only one of them.
internal sealed partial class PodRoute
{
    private const int SmallBodyBytes = 16 * 1024;
    private const string AllowLoopback =
        "Add 127.0.0.0/8 to that setting, for example with Update-ConsulPetSet -ServerConfig.";

    // Null until Consul has refused a write on the route of the reads.
    private bool? forwardsWrites;
    private long? acceptedWrite;

    /// <summary>Returns whether a request takes the port-forward first.</summary>
    public bool ForwardsRequest(HttpMethod method) => method == HttpMethod.Get ? Forwards : forwardsWrites ?? Forwards;

    private async Task<HttpResponseMessage> WriteAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A write that can have had an effect is not repeated, so the choice comes first.
        if (!IsProven)
        {
            await ChooseAsync().WaitAsync(cancellationToken);
        }

        // Consul closes the connection of a large request that it refuses, and its response gets lost.
        bool isWriteProven = acceptedWrite is { } time && Stopwatch.GetElapsedTime(time) < Proof;
        if (!isWriteProven && request.Content is { Headers.ContentLength: null or > SmallBodyBytes })
        {
            await SendEmptyTransactionAsync(cancellationToken);
        }

        bool forward = ForwardsRequest(request.Method);
        if (await TryWriteAsync(forward, request, cancellationToken) is { } response)
        {
            return response;
        }

        if (await ProblemAsync(!forward, AgentHttpClient.ConnectTimeout).WaitAsync(cancellationToken) is { } problem)
        {
            throw OtherRouteFails(forward, problem.TrimEnd('.'));
        }

        forwardsWrites = !forward;
        if (request.Content is { Headers.ContentLength: null })
        {
            const string Action = "Run the command again. It then uses another connection.";
            throw new RestrictedWriteException("the address of this connection").ToError(podName, Action);
        }

        if (await TryWriteAsync(!forward, request, cancellationToken) is { } repeated)
        {
            return repeated;
        }

        var cause = new RestrictedWriteException("the API server or a port-forward (127.0.0.1)")
        {
            RefusesBothRoutes = true,
        };
        throw cause.ToError(podName, AllowLoopback);
    }

    // Consul checks its address as that of a write, and then treats it as a read.
    private async Task SendEmptyTransactionAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(Client.BaseAddress!, "v1/txn?stale"));
        request.Content = new StringContent("[]");
        using HttpResponseMessage response = await WriteAsync(request, cancellationToken);
    }

    /// <returns>Null if Consul refuses the address of this route.</returns>
    private async Task<HttpResponseMessage?> TryWriteAsync(
        bool forward,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        acceptedWrite = null;
        HttpResponseMessage response;
        try
        {
            response = await SendAsync(forward, request, cancellationToken);
        }
        catch
        {
            forwardsWrites = null;
            throw;
        }

        if (!await RestrictedWriteException.IsInAsync(response, cancellationToken))
        {
            acceptedWrite = Stopwatch.GetTimestamp();
            return response;
        }

        response.Dispose();
        forwardsWrites = null;
        return null;
    }

    private ConsulPetsException OtherRouteFails(bool refusesPortForward, string problem)
    {
        if (refusesPortForward)
        {
            string source = $"a port-forward (127.0.0.1), and the Pod proxy does not work ({problem})";
            return new RestrictedWriteException(source).ToError(podName, AllowLoopback);
        }

        const string Action =
            "Ask an administrator to allow port-forwards (pods/portforward), "
            + "or add the API server's address to that setting.";
        var cause = new RestrictedWriteException($"the API server, and a port-forward does not work ({problem})");
        return cause.ToError(podName, Action);
    }
}
