using System.Collections.Concurrent;
using ConsulPets.Sessions;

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

    /// <summary>Whether the token is for this set. A token from the environment can be for any cluster.</summary>
    public bool IsTokenSpecified { get; init; } = true;

    /// <summary>Set if the session is the default only until the user switches the context.</summary>
    public ContextWatch? ContextWatch { get; init; }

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
    private readonly ConcurrentStack<IDisposable> resources = [];
    private volatile string? lastServer;
    private int isClosed;

    internal PetSetSession(int id, SessionRequest request, DateTimeOffset openedAt)
    {
        Id = id;
        this.request = request;
        this.openedAt = openedAt;
        InitialContext = new InitialContext(request.Connection);
    }

    public InitialContext InitialContext { get; }

    public int Id { get; }

    public SessionRequest Request => request;

    /// <summary>Null if the session has no local port.</summary>
    public LocalPort? Port { get; private set; }

    public bool HasSetEnvironment => resources.OfType<ExportedVariables>().Any();

    /// <summary>
    /// The cluster when the session was opened. <see cref="OpenAsync"/> returns a current connection.
    /// </summary>
    public KubernetesConnection Connection => request.Connection;

    public Guid Owner => request.Owner;

    /// <summary>The runspace that has last shown the UI. It can list and close the session, as the owner can.</summary>
    public Guid? ShownIn { get; set; }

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
    /// <param name="environmentToken">The token if neither the command nor the session has one.</param>
    public AgentConnection ConnectTo(
        KubernetesApi api,
        ObservedWorkload workload,
        ObservedPod pod,
        string? token,
        bool skipVerification = false,
        string? environmentToken = null
    )
    {
        if (!IsOpen)
        {
            throw PetSetSessions.CreateClosedError(ToSession());
        }

        var credentials = new PetSetCredentials(api, workload);
        bool isFromEnvironment = token is null && (request.Token is null || !request.IsTokenSpecified);
        token ??= request.Token ?? environmentToken;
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
        agent.PodThatNeedsAcls = isFromEnvironment ? pod : null;
        return agent;
    }

    /// <summary>Opens the local port, after a server has answered through its tunnel.</summary>
    /// <exception cref="ConsulPetsException">LocalPortUnprotected, LocalPortUnavailable, and others.</exception>
    public async Task OpenPortAsync(
        int number,
        bool allowsOtherUsers,
        bool skipVerification,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var tunnel = new ServerTunnel(this, skipVerification, clock) { AllowsOtherUsers = allowsOtherUsers };
        await tunnel.TestAsync(cancellationToken);
        bool refusesNoUser = allowsOtherUsers || tunnel.PassesTls;
        if (!refusesNoUser && !SocketOwner.CanBeFound && !await tunnel.RequiresTokenAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.LocalPortUnprotected,
                $"Every user of this computer could read and change the data of '{request.Workload.FullName}' "
                    + "through a local port. This system does not show who connects, "
                    + "and Consul has not confirmed that it requires a token.",
                "If you trust all users of this computer, add -AllowOtherUsers.",
                request.Workload.FullName
            );
        }

        Port = LocalPort.Open(number, tunnel);
        resources.Push(Port);
    }

    public void ClosePort()
    {
        Port?.Dispose();
        Port = null;
    }

    /// <summary>Points the environment variables of the <c>consul</c> command to the local port.</summary>
    /// <param name="hasOtherToken">Whether the user has set a token that is not for this session.</param>
    /// <exception cref="ConsulPetsException">TokenRequired, EnvironmentInUse.</exception>
    public async Task ExportAsync(
        PetSetCredentials credentials,
        ObservedConsul consul,
        bool hasOtherToken,
        CancellationToken cancellationToken
    )
    {
        bool canHaveAcls = ExportRules.CanHaveAcls(consul);
        string? token = request.IsTokenSpecified || canHaveAcls ? request.Token : null;
        if (token is null && canHaveAcls)
        {
            token = await credentials.GetTokenAsync(cancellationToken);
            if (token is not null && hasOtherToken)
            {
                throw ExportRules.CreateOtherTokenError(request.Workload);
            }
        }

        ConsulTls? tls = null;
        if (Port!.PassesTls)
        {
            tls = await ReadTlsAsync(credentials, skipVerification: false, cancellationToken);
        }

        if (tls?.CACertificates is { } certificates)
        {
            var folder = TemporaryPath.CreateFolder();
            resources.Push(folder);
            tls = tls with { CAFile = Path.Combine(folder.FullName, "ca.pem") };
            await File.WriteAllTextAsync(tls.CAFile, certificates, cancellationToken);
        }

        IReadOnlyList<string> keptVariables = ExportRules.FindKeptVariables(consul, !string.IsNullOrEmpty(token));
        resources.Push(
            new ExportedVariables(
                Port.Address,
                token,
                tls,
                Owner,
                request.OmitsPassword,
                keptVariables,
                request.IsTokenSpecified
            )
        );
    }

    /// <summary>Returns the session's settings for TLS, with the set's CA if the user specified none.</summary>
    public async Task<ConsulTls> ReadTlsAsync(
        PetSetCredentials credentials,
        bool skipVerification,
        CancellationToken cancellationToken
    )
    {
        ConsulTls tls = request.Tls ?? ConsulTls.FromEnvironment();
        tls = tls with { SkipVerification = tls.SkipVerification || skipVerification };
        if (!tls.HasCA && !tls.SkipVerification)
        {
            tls = tls with { CACertificates = await credentials.GetCACertificateAsync(cancellationToken) };
        }

        return tls;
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
            tls = await ReadTlsAsync(credentials, skipVerification, cancellationToken);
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
            LocalAddress = Port?.Address,
        };

    /// <summary>Closes the session with its port-forwards and its local port, and restores the environment.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref isClosed, 1) == 0)
        {
            while (resources.TryPop(out IDisposable? resource))
            {
                resource.Dispose();
            }

            foreach (HttpClient client in portForwards.Values)
            {
                client.Dispose();
            }
        }
    }
}
