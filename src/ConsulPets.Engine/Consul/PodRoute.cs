using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;

namespace ConsulPets.Engine.Consul;

/// <summary>
/// Reaches Consul in a Pod through the API server: by its proxy, or by a port-forward. The proxy connects to the Pod's
/// address, which firewalls and NetworkPolicies often block. A port-forward needs only the kubelet, and also reaches a
/// server that listens only on localhost.
/// </summary>
internal sealed partial class PodRoute : HttpMessageHandler
{
    /// <summary>How long a response proves that the connection works.</summary>
    public static readonly TimeSpan ResponseValidity = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan SlowRequestTime = TimeSpan.FromMilliseconds(500);

    // A firewall can drop packets without a response, so the other route is tried after this time.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    private static readonly ConditionalWeakTable<
        KubernetesConnection,
        ConcurrentDictionary<(string Namespace, bool IsProxyChosen), NamespaceRoutes>
    > RoutesByConnection = [];

    private readonly NamespaceRoutes namespaceRoutes;
    private readonly string podName;
    private readonly (string Uid, ConsulPort Port) identity;
    private readonly HttpClient proxy;
    private readonly Lazy<HttpClient> portForward;
    private readonly object selectionLock = new();
    private Task routeSelection = Task.CompletedTask;
    private bool? usesPortForward;
    private long? lastResponseAt;

    private PodRoute(
        KubernetesConnection connection,
        string namespaceName,
        ObservedPod pod,
        NamespaceRoutes namespaceRoutes
    )
    {
        this.namespaceRoutes = namespaceRoutes;
        podName = pod.Name;
        identity = (pod.Uid, pod.ConsulPort);
        proxy = AgentHttpClient.ThroughApiServer(connection, namespaceName, pod.Name, pod.ConsulPort);

        // The API server and the kubelet prove which Pod this is. The proxy does not verify Consul's certificate
        // either.
        var port = new PodPort(_ => Task.FromResult(connection), namespaceName, pod.Name, pod.ConsulPort.Number);
        portForward = new(() =>
            AgentHttpClient.ThroughPortForward(port, identity.Port, new ConsulTls { SkipVerification = true })
        );
        Client = new HttpClient(this) { BaseAddress = new Uri("http://pod/"), Timeout = Timeout.InfiniteTimeSpan };
    }

    public HttpClient Client { get; }

    private bool UsesPortForward => usesPortForward ?? namespaceRoutes.PrefersPortForward;

    /// <summary>The root of Consul's API behind the Pod proxy.</summary>
    public Uri ProxyAddress => proxy.BaseAddress!;

    private bool HasRecentResponse =>
        lastResponseAt is { } time && Deadline.Clock.GetElapsedTime(time) < ResponseValidity;

    /// <summary>
    /// Returns the route to a Pod. It lasts as long as the connection and the Pod, and starts with what worked last in
    /// the namespace.
    /// </summary>
    /// <param name="isProxyChosen">Whether the user has asked for the proxy, and must learn if it is forbidden.</param>
    public static PodRoute GetOrCreate(
        KubernetesConnection connection,
        string namespaceName,
        ObservedPod pod,
        bool isProxyChosen
    )
    {
        NamespaceRoutes routes = RoutesByConnection
            .GetOrCreateValue(connection)
            .GetOrAdd((namespaceName, isProxyChosen), static key => new() { IsProxyChosen = key.IsProxyChosen });
        return routes.Pods.AddOrUpdate(
            pod.Name,
            _ => Create(),
            (_, existingRoute) => existingRoute.identity == (pod.Uid, pod.ConsulPort) ? existingRoute : Create()
        );

        PodRoute Create() => new(connection, namespaceName, pod, routes);
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response = await SendOnWorkingRouteAsync(request, cancellationToken);
        if (FindIngressLimit(request, response) is not { } limit)
        {
            return response;
        }

        // An ingress does not see the requests inside a port-forward.
        response.Dispose();
        if (!await CanForwardAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"A proxy in front of the API server {limit}, and a port-forward to Pod '{podName}' does not work.",
                "Ask an administrator to raise the limit of the proxy, or to allow port-forwards.",
                podName
            );
        }

        usesPortForward = true;
        return await SendAsync(usePortForward: true, request, cancellationToken);
    }

    // Consul and the API server do not report errors in HTML. After a timeout, a write can have had an effect, so it is
    // not repeated.
    private static string? FindIngressLimit(HttpRequestMessage request, HttpResponseMessage response) =>
        response.StatusCode switch
        {
            _ when response.Content.Headers.ContentType?.MediaType != "text/html" => null,

            // The content of a pipe cannot be read again.
            _ when request.Content is { Headers.ContentLength: null } => null,
            HttpStatusCode.RequestEntityTooLarge or HttpStatusCode.RequestUriTooLong =>
                "rejects the request as too large",
            HttpStatusCode.GatewayTimeout when request.Method == HttpMethod.Get => "does not wait for the response",
            _ => null,
        };

    private async Task<HttpResponseMessage> SendOnWorkingRouteAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (request.Method != HttpMethod.Get)
        {
            return await WriteAsync(request, AgentConnection.HasToken(request), cancellationToken);
        }

        bool usedPortForward = UsesPortForward;
        using var firstAttemptCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<HttpResponseMessage> sendTask = SendAsync(usedPortForward, request, firstAttemptCancellation.Token);
        await ((Task)sendTask)
            .WaitAsync(SlowRequestTime, Deadline.Clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A server that answered a moment ago and refuses now is restarting.
        bool shouldProbe =
            !sendTask.IsCompleted || IsForbidden(sendTask) || (IsBlocked(sendTask) && !HasRecentResponse);
        if (shouldProbe && !cancellationToken.IsCancellationRequested)
        {
            Task selectionTask = SelectRouteAsync();
            await Task.WhenAny(sendTask, selectionTask);
            if (IsBlocked(sendTask))
            {
                await selectionTask.WaitAsync(cancellationToken);
            }
        }

        if (!UsesPortForward && !usedPortForward && IsForbidden(sendTask))
        {
            return await TryPortForwardAsync(request, cancellationToken) ?? await sendTask;
        }

        if (UsesPortForward == usedPortForward || (sendTask.IsCompleted && !IsBlocked(sendTask)))
        {
            return await sendTask;
        }

        await firstAttemptCancellation.CancelAsync();
        return await SendAsync(!usedPortForward, request, cancellationToken);
    }

    // If the kubelet reports that nothing listens, the account has a route, and the server is the problem.
    private async Task<HttpResponseMessage?> TryPortForwardAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await SendAsync(usePortForward: true, request, cancellationToken);
        }
        catch (Exception exception) when (exception.GetBaseException() is not IOException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    private bool IsBlocked(Task sendTask) =>
        sendTask.Exception?.InnerException is HttpRequestException || IsForbidden(sendTask);

    // Status 403 counts as KubernetesInvalid if a gateway does not use the words of Kubernetes.
    private bool IsForbidden(Task sendTask) =>
        !namespaceRoutes.IsProxyChosen
        && sendTask.Exception?.InnerException
            is ConsulPetsException { ErrorId: ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid };

    private HttpClient GetClient(bool usePortForward) => usePortForward ? portForward.Value : proxy;

    private async Task<HttpResponseMessage> SendAsync(
        bool usePortForward,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        string path = request.RequestUri!.PathAndQuery[1..];
        HttpRequestMessage copy = request.CopyFor(new Uri(path, UriKind.Relative));

        // A large transfer is faster with a connection of its own.
        bool isLarge = request.Content is StreamContent || path.StartsWith("v1/snapshot", StringComparison.Ordinal);
        copy.Version = usePortForward || isLarge ? HttpVersion.Version11 : HttpVersion.Version20;
        HttpResponseMessage response = await GetClient(usePortForward)
            .SendAsync(copy, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        lastResponseAt = Deadline.Clock.GetTimestamp();
        return response;
    }

    private Task SelectRouteAsync()
    {
        lock (selectionLock)
        {
            if (routeSelection.IsCompleted)
            {
                routeSelection = ProbeAsync(UsesPortForward);
            }

            return routeSelection;
        }
    }

    // A slow response says nothing about the connection, because Consul holds some requests.
    private async Task ProbeAsync(bool usedPortForward)
    {
        Task<bool> currentRouteProbe = RespondsAsync(usedPortForward, AgentHttpClient.ConnectTimeout);
        if (await SucceedsFirstAsync(currentRouteProbe, Task.Delay(ProbeTimeout, Deadline.Clock)))
        {
            return;
        }

        Task<bool> otherRouteProbe = RespondsAsync(!usedPortForward, AgentHttpClient.ConnectTimeout);
        if (await SucceedsFirstAsync(currentRouteProbe, otherRouteProbe) || !await otherRouteProbe)
        {
            return;
        }

        // The server can have started between the two probes.
        if (currentRouteProbe.IsCompleted)
        {
            bool currentRouteWorks = await currentRouteProbe || await RespondsAsync(usedPortForward, ProbeTimeout);
            if (currentRouteWorks)
            {
                return;
            }
        }

        namespaceRoutes.PrefersPortForward = !usedPortForward;
        usesPortForward = !usedPortForward;
    }

    private static async Task<bool> SucceedsFirstAsync(Task<bool> probe, Task otherTask)
    {
        Task firstTask = await Task.WhenAny(probe, otherTask);
        return firstTask == probe && await probe;
    }

    private Task<bool> CanForwardAsync(CancellationToken cancellationToken) =>
        RespondsAsync(usePortForward: true, AgentHttpClient.ConnectTimeout).WaitAsync(cancellationToken);

    private async Task<bool> RespondsAsync(bool usePortForward, TimeSpan timeout) =>
        await FindProblemAsync(usePortForward, timeout) is null;

    private async Task<string?> FindProblemAsync(bool usePortForward, TimeSpan timeout)
    {
        using var timeoutSource = new CancellationTokenSource(timeout, Deadline.Clock);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Client.BaseAddress!, "v1/status/leader"));
        try
        {
            using HttpResponseMessage response = await SendAsync(usePortForward, request, timeoutSource.Token);
            return null;
        }
        catch (Exception exception)
            when (exception is HttpRequestException or OperationCanceledException or ConsulPetsException)
        {
            return exception is OperationCanceledException ? "no response" : exception.GetBaseException().Message;
        }
    }

    private sealed class NamespaceRoutes
    {
        public ConcurrentDictionary<string, PodRoute> Pods { get; } = new();

        public bool IsProxyChosen { get; init; }

        public bool PrefersPortForward { get; set; }
    }
}
