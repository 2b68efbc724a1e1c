using System.Collections.Concurrent;

namespace ConsulPets.Engine.Sessions;

/// <param name="Owner">The runspace that opens the session. Only its commands use the session by default.</param>
/// <param name="Tls">
/// How the agents' certificates are verified; null for the environment variables of the <c>consul</c> command.
/// </param>
/// <param name="OmitsPassword">Whether the agents must not receive CONSUL_HTTP_AUTH.</param>
internal sealed record SessionRequest(
    KubernetesConnection Connection,
    ObservedWorkload Workload,
    ConsulRoute Via,
    string? Token,
    Guid Owner,
    ConsulTls? Tls = null,
    bool OmitsPassword = false
)
{
    public bool IsViaSpecified { get; init; }

    /// <summary>
    /// Returns a current connection to the same context. The kubeconfig can have a new token or another current context
    /// by now.
    /// </summary>
    public async Task<KubernetesConnection> OpenAsync(CancellationToken cancellationToken)
    {
        KubernetesConnection connection = await KubernetesConnection.OpenAsync(Connection.Choice, cancellationToken);
        if (connection.Context == Connection.Context)
        {
            return connection;
        }

        ClusterChoice choice = Connection.Choice with { Context = Connection.Context };
        return await KubernetesConnection.OpenAsync(choice, cancellationToken);
    }
}

/// <summary>
/// Connections to the Consul agents of one pet set. A session belongs to the set and not to a server, so it survives
/// the loss of a server.
/// </summary>
internal sealed class PetSetSession : IDisposable
{
    private readonly SessionRequest request;
    private readonly ConcurrentDictionary<(string Pod, ConsulPort Port, ConsulTls Tls), HttpClient> portForwards =
        new();
    private readonly DateTimeOffset openedAt;
    private volatile string? lastServer;
    private int isClosed;

    internal PetSetSession(int id, SessionRequest request, DateTimeOffset openedAt)
    {
        Id = id;
        this.request = request;
        this.openedAt = openedAt;
    }

    public int Id { get; }

    /// <summary>
    /// The cluster when the session was opened. <see cref="OpenAsync"/> returns a current connection.
    /// </summary>
    public KubernetesConnection Connection => request.Connection;

    public Guid Owner => request.Owner;

    public string Namespace => request.Workload.Namespace;

    public string PetSet => request.Workload.Name;

    public bool IsOpen => Volatile.Read(ref isClosed) == 0;

    public string? Datacenter { get; set; }

    public Task<KubernetesConnection> OpenAsync(CancellationToken cancellationToken) =>
        request.OpenAsync(cancellationToken);

    /// <summary>Returns whether the session is with a set of this name, which can be recreated.</summary>
    public bool IsConnectedTo(KubernetesConnection connection, string namespaceName, string name) =>
        connection.Server == Connection.Server
        && connection.Context == Connection.Context
        && namespaceName == Namespace
        && name == PetSet;

    /// <param name="token">
    /// The command's own ACL token; null for the session's token, or the one in the set's Secret.
    /// </param>
    /// <param name="workload">
    /// The current set, which can have other credentials than when the session was opened.
    /// </param>
    public AgentConnection ConnectTo(
        KubernetesApi api,
        ObservedWorkload workload,
        ObservedPod pod,
        string? token,
        bool skipVerification = false
    )
    {
        if (!IsOpen)
        {
            throw PetSetSessions.CreateClosedError(ToSession());
        }

        var credentials = new PetSetCredentials(api, workload);
        token ??= request.Token;
        AgentConnection agent =
            request.Via == ConsulRoute.ApiProxy
                ? AgentConnection.ThroughApiServer(api, Namespace, pod, token, credentials, request.IsViaSpecified)
                : new AgentConnection(
                    pod.Name,
                    request.Via,
                    cancellationToken => GetHttpClientAsync(credentials, pod, skipVerification, cancellationToken),
                    token,
                    credentials
                );
        agent.OnResponse = () => lastServer = pod.Name;
        agent.OmitsPassword = request.OmitsPassword;
        return agent;
    }

    private async Task<HttpClient> GetHttpClientAsync(
        PetSetCredentials credentials,
        ObservedPod pod,
        bool skipVerification,
        CancellationToken cancellationToken
    )
    {
        ConsulTls tls = ConsulTls.None;
        if (pod.ConsulPort.Scheme == Uri.UriSchemeHttps)
        {
            tls = request.Tls ?? ConsulTls.FromEnvironment();
            tls = tls with { SkipVerification = tls.SkipVerification || skipVerification };
            if (!tls.HasCA && !tls.SkipVerification)
            {
                tls = tls with { CACertificates = await credentials.GetCACertificateAsync(cancellationToken) };
            }
        }

        if (request.Via == ConsulRoute.PortForward)
        {
            return portForwards.GetOrAdd((pod.Name, pod.ConsulPort, tls), key =>
                AgentHttpClient.ThroughPortForward(
                    new PodPort(request.OpenAsync, Namespace, key.Pod, key.Port.Number),
                    key.Port,
                    key.Tls
                )
            );
        }

        // The certificate of the set's servers cannot contain the Pods' IP addresses, which change.
        if (tls.ServerName is null && tls.CACertificates is not null)
        {
            tls = tls with { ServerName = "localhost" };
        }

        return AgentHttpClient.GetOrCreate(ConsulAddress.FromPod(pod, tls));
    }

    public ConsulSession ToSession() =>
        new()
        {
            Id = Id,
            PetSet = PetSet,
            Namespace = Namespace,
            Context = Connection.Context,
            KubeConfig = Connection.Choice.KubeConfig,
            Via = request.Via.ToString(),
            Pet = lastServer,
            Datacenter = Datacenter,
            HasToken = !string.IsNullOrEmpty(request.Token),
            IsOpen = IsOpen,
            Opened = openedAt.LocalDateTime,
        };

    /// <summary>Closes the session and all its port-forwards.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref isClosed, 1) == 0)
        {
            foreach (HttpClient client in portForwards.Values)
            {
                client.Dispose();
            }
        }
    }
}
