using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace ConsulPets.Engine.Sessions;

/// <summary>Opens connections to the API of a healthy server, without a token or a client certificate.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Disposing the semaphore could strand those who wait for it.")]
internal sealed class ServerTunnel(PetSetSession session, bool skipVerification, TimeProvider clock)
{
    // Consul closes a TLS connection whose first request takes five seconds, as it can if many handshakes compete.
    private const int MaxHandshakes = 8;

    // A server is marked about a second before it stops.
    private static readonly TimeSpan ChoiceLifetime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    // A new connection waits this long for a server, so that a restart does not fail the client's request.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim freeHandshakes = new(MaxHandshakes);
    private readonly object stateLock = new();
    private Task<Server>? choice;

    /// <summary>Whether other users of the computer can reach servers that require no token.</summary>
    public bool AllowsOtherUsers { get; init; }

    /// <summary>Whether clients must speak TLS themselves, because the servers require a client certificate.</summary>
    public bool PassesTls { get; private set; }

    /// <summary>Sends a request through the tunnel, and finds out whether it must pass TLS through.</summary>
    public async Task TestAsync(CancellationToken cancellationToken)
    {
        using HttpClient client = CreateClient(cancellationToken);
        Server server = await GetServerAsync(cancellationToken);
        var agent = new AgentConnection(server.Pod.Name, session.Request.Via, _ => Task.FromResult(client), token: null)
        {
            OmitsPassword = true,
        };
        try
        {
            await new ConsulClient(agent).FindLeaderAddressAsync(cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.PodUnreachable
                && server.Tls is not null
                && session.Request.Tls?.CertificateFile is not null
            )
        {
            // The same server has just answered the session, which has a client certificate.
            PassesTls = true;
        }
    }

    /// <summary>Returns whether Consul denies a request without a token, as ACLs with the policy "deny" do.</summary>
    public async Task<bool> RequiresTokenAsync(CancellationToken cancellationToken)
    {
        using HttpClient client = CreateClient(cancellationToken);
        try
        {
            // The anonymous token can often read the catalog and the metrics, but rarely this.
            var address = new Uri("v1/operator/raft/configuration?stale", UriKind.Relative);
            using HttpResponseMessage response = await client.GetAsync(address, cancellationToken);

            // Without ACLs, 'block_endpoints' has the same status, so only the text shows the cause.
            string text = await response.Content.ReadAsStringAsync(cancellationToken);
            return response.StatusCode == HttpStatusCode.Forbidden
                && text.Contains("Permission denied", StringComparison.Ordinal);
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Opens a connection. It waits if no server responds, as while the only server restarts.</summary>
    public async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        // A credential plugin has its own time limit, which is longer than those below.
        KubernetesConnection connection = await OpenClusterAsync(cancellationToken);
        await connection.WaitForPluginAsync(cancellationToken);
        long startedAt = clock.GetTimestamp();
        while (true)
        {
            try
            {
                return await OpenInTurnAsync(RetryTimeout - clock.GetElapsedTime(startedAt), cancellationToken);
            }
            catch (ConsulPetsException exception)
            {
                ForgetServer();
                bool canRetry = exception.IsTemporary || exception.ErrorId == ErrorId.KubernetesNotFound;
                if (!canRetry || clock.GetElapsedTime(startedAt) > RetryTimeout)
                {
                    throw;
                }
            }

            await Task.Delay(RetryPause, clock, cancellationToken);
        }
    }

    /// <summary>
    /// Lets the next port-forward start without a TLS handshake. Each port-forward uses up one HTTP/1.1 connection to
    /// the API server, and any other request leaves such a connection in the pool.
    /// </summary>
    public async Task PrepareNextConnectionAsync(CancellationToken cancellationToken)
    {
        if (session.Request.Via == ConsulRoute.Direct)
        {
            return;
        }

        try
        {
            KubernetesConnection connection = await OpenClusterAsync(cancellationToken);
            using var request = new HttpRequestMessage(HttpMethod.Get, "version") { Version = HttpVersion.Version11 };
            using HttpResponseMessage response = await connection.SendAsync(request, ConnectTimeout, cancellationToken);
        }
        catch (ConsulPetsException)
        {
            // The next client opens its own connection, and gets the error if it persists.
        }
    }

    /// <summary>Lets the next connection read the set and its CA again, and choose another server.</summary>
    public void ForgetServer()
    {
        lock (stateLock)
        {
            if (choice is { IsCompleted: true })
            {
                choice = null;
            }
        }
    }

    private HttpClient CreateClient(CancellationToken cancellationToken)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, token) => await OpenAsync(await GetServerAsync(cancellationToken), token),
        };
        return new HttpClient(handler) { BaseAddress = new Uri("http://localhost/") };
    }

    private async Task<Stream> OpenInTurnAsync(TimeSpan timeLeft, CancellationToken cancellationToken)
    {
        if (!await freeHandshakes.WaitAsync(timeLeft > RetryPause ? timeLeft : RetryPause, cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.PodUnreachable,
                $"Cannot connect to a server of '{session.PetSet}' in time, because earlier connections still wait.",
                Advice.Run("To check the servers", $"Test-ConsulPetSet {session.PetSet}"),
                session.PetSet
            );
        }

        try
        {
            return await OpenAsync(await GetServerAsync(cancellationToken), cancellationToken);
        }
        finally
        {
            freeHandshakes.Release();
        }
    }

    // Connections that arrive together share one choice.
    private Task<Server> GetServerAsync(CancellationToken cancellationToken)
    {
        lock (stateLock)
        {
            Server? previous = choice is { IsCompletedSuccessfully: true } ? choice.Result : null;
            bool isFresh = previous is not null && clock.GetElapsedTime(previous.ChosenAt) < ChoiceLifetime;
            if (choice is null || (choice.IsCompleted && !isFresh))
            {
                choice = Task.Run(() => ChooseAsync(previous, cancellationToken), cancellationToken);
            }

            return choice;
        }
    }

    private async Task<Server> ChooseAsync(Server? previous, CancellationToken cancellationToken)
    {
        var cluster = new ClusterConnection(new KubernetesApi(await OpenClusterAsync(cancellationToken)));
        ObservedWorkload workload = previous?.Workload
            ?? await cluster.Observer.ReadAgainAsync(session.Request.Workload, cancellationToken);
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        ObservedPod pod = await FindRespondingPodAsync(
            cluster,
            workload,
            Order(pods, previous?.Pod),
            cancellationToken
        );
        bool hasTls = pod.ConsulPort.Scheme == Uri.UriSchemeHttps;
        SslClientAuthenticationOptions? options = hasTls ? previous?.Tls : null;
        if (hasTls && options is null)
        {
            var credentials = new PetSetCredentials(cluster.Api, workload);
            ConsulTls tls = await session.ReadTlsAsync(credentials, skipVerification, cancellationToken);
            options = (tls with { CertificateFile = null, KeyFile = null }).CreateOptions();
            options.TargetHost = tls.ServerName ?? "localhost";
        }

        return new Server(workload, pod, options, clock.GetTimestamp());
    }

    // A new kubeconfig can have a context of the same name, whose cluster must not get the tokens of the clients.
    private async Task<KubernetesConnection> OpenClusterAsync(CancellationToken cancellationToken)
    {
        KubernetesConnection connection = await session.OpenAsync(cancellationToken);
        if (session.IsConnectedTo(connection, session.Namespace, session.PetSet))
        {
            return connection;
        }

        throw new ConsulPetsException(
            ErrorId.SessionMismatch,
            $"The context '{connection.Context}' now leads to another cluster than when the session was opened.",
            "Close the session, and open a new one.",
            connection.Context
        );
    }

    // Clients keep their server as long as it is available, because sessions and the endpoints 'agent' belong to it.
    private static IEnumerable<ObservedPod> Order(IReadOnlyList<ObservedPod> pods, ObservedPod? previous) =>
        PetSetObserver
            .OrderForQueries(pods)
            .OrderBy(pod =>
                pod switch
                {
                    { Ready: false } or { Deleting: true } or { IsOutsideService: true } => 2,
                    _ when pod.Uid == previous?.Uid => 0,
                    _ => 1,
                }
            );

    // A server without a leader is better than none, because it shows its members and its stale data.
    private async Task<ObservedPod> FindRespondingPodAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        IEnumerable<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        ObservedPod? leaderlessPod = null;
        ConsulPetsException? failure = null;
        foreach (ObservedPod pod in pods)
        {
            try
            {
                AgentConnection agent = session.ConnectTo(cluster.Api, workload, pod, string.Empty, skipVerification);
                if (await new ConsulClient(agent).FindLeaderAddressAsync(cancellationToken) is not null)
                {
                    return pod;
                }

                leaderlessPod ??= pod;
            }
            catch (ConsulPetsException exception) when (!exception.EndsCommand)
            {
                failure = exception;
            }
        }

        failure ??= new ConsulPetsException(
            ErrorId.PodUnreachable,
            $"No server of {workload.FullName} is running.",
            Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}"),
            workload.FullName
        );
        return leaderlessPod ?? throw failure;
    }

    private async Task<Stream> OpenAsync(Server server, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ConnectTimeout, cancellationToken);
        Stream? stream = null;
        try
        {
            stream = await DialAsync(server.Pod, deadline.Token);
            if (server.Tls is not null && !PassesTls)
            {
                var secureStream = new SslStream(stream);
                stream = secureStream;
                await secureStream.AuthenticateAsClientAsync(server.Tls, deadline.Token);
            }

            return stream;
        }
        catch (Exception exception)
            when (exception is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            stream?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            if (CertificateNotTrustedException.FindIn(exception) is { } certificateError)
            {
                throw ConsulTls.CreateNotTrustedError(server.Pod.Name, certificateError);
            }

            string problem = deadline.IsCancellationRequested ? "no response in time" : exception.Message.TrimEnd('.');
            throw new ConsulPetsException(
                ErrorId.PodUnreachable,
                $"Cannot connect to Consul in Pod '{server.Pod.Name}': {problem}.",
                Advice.Run("To check the Pod", $"Get-ConsulPet {server.Pod.Name}"),
                server.Pod.Name,
                exception
            );
        }
    }

    // The Pod proxy cannot forward bytes, so its sessions use a port-forward here.
    private async Task<Stream> DialAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        if (session.Request.Via != ConsulRoute.Direct)
        {
            var port = new PodPort(OpenClusterAsync, session.Namespace, pod.Name, pod.ConsulPort.Number);
            return await port.ConnectAsync(cancellationToken);
        }

        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(pod.PodIP!, pod.ConsulPort.Number, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <param name="Tls">Null if the server speaks plain HTTP.</param>
    private sealed record Server(
        ObservedWorkload Workload,
        ObservedPod Pod,
        SslClientAuthenticationOptions? Tls,
        long ChosenAt
    );
}
