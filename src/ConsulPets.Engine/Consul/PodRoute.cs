using System.Collections.Concurrent;
using System.Diagnostics;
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
    public static readonly TimeSpan Proof = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RequestPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbePatience = TimeSpan.FromSeconds(1);
    private static readonly ConditionalWeakTable<
        KubernetesConnection,
        ConcurrentDictionary<string, NamespaceRoutes>
    > Known = [];

    private readonly NamespaceRoutes neighbors;
    private readonly string podName;
    private readonly (string Uid, ConsulPort Port) identity;
    private readonly HttpClient proxy;
    private readonly Lazy<HttpClient> portForward;
    private readonly object gate = new();
    private Task choosing = Task.CompletedTask;
    private bool? forwards;
    private long? answered;

    private PodRoute(KubernetesConnection connection, string namespaceName, ObservedPod pod, NamespaceRoutes neighbors)
    {
        this.neighbors = neighbors;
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

    private bool Forwards => forwards ?? neighbors.Forward;

    /// <summary>The root of Consul's API behind the Pod proxy.</summary>
    public Uri ProxyAddress => proxy.BaseAddress!;

    private bool IsProven => answered is { } time && Stopwatch.GetElapsedTime(time) < Proof;

    /// <summary>
    /// Returns the route to a Pod. It lasts as long as the connection and the Pod, and starts with what worked last in
    /// the namespace.
    /// </summary>
    public static PodRoute To(KubernetesConnection connection, string namespaceName, ObservedPod pod)
    {
        NamespaceRoutes routes = Known.GetOrCreateValue(connection).GetOrAdd(namespaceName, static _ => new());
        return routes.Pods.AddOrUpdate(
            pod.Name,
            _ => Create(),
            (_, known) => known.identity == (pod.Uid, pod.ConsulPort) ? known : Create()
        );

        PodRoute Create() => new(connection, namespaceName, pod, routes);
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        HttpResponseMessage response = await SendByChoiceAsync(request, cancellationToken);
        if (LimitOfIngress(request, response) is not { } limit)
        {
            return response;
        }

        // An ingress does not see the requests inside a port-forward.
        response.Dispose();
        if (!await RespondsAsync(forward: true, AgentHttpClient.ConnectTimeout).WaitAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.ConsulRequestFailed,
                $"A proxy in front of the API server {limit}, and a port-forward to Pod '{podName}' does not work.",
                "Ask an administrator to raise the limit of the proxy, or to allow port-forwards.",
                podName
            );
        }

        forwards = true;
        return await SendAsync(forward: true, request, cancellationToken);
    }

    // Consul and the API server do not report errors in HTML. After a timeout, a write can have had an effect, so it is
    // not repeated.
    private static string? LimitOfIngress(HttpRequestMessage request, HttpResponseMessage response) =>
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

    private async Task<HttpResponseMessage> SendByChoiceAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (request.Method != HttpMethod.Get)
        {
            return await WriteAsync(request, cancellationToken);
        }

        bool used = Forwards;
        using var first = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<HttpResponseMessage> sending = SendAsync(used, request, first.Token);
        await ((Task)sending)
            .WaitAsync(RequestPatience, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A server that answered a moment ago and refuses now is restarting.
        if (!cancellationToken.IsCancellationRequested && (!sending.IsCompleted || (IsBlocked(sending) && !IsProven)))
        {
            Task choice = ChooseAsync();
            await Task.WhenAny(sending, choice);
            await (IsBlocked(sending) ? choice.WaitAsync(cancellationToken) : Task.CompletedTask);
        }

        if (Forwards == used || (sending.IsCompleted && !IsBlocked(sending)))
        {
            return await sending;
        }

        await first.CancelAsync();
        return await SendAsync(!used, request, cancellationToken);
    }

    private static bool IsBlocked(Task sending) => sending.Exception?.InnerException is HttpRequestException;

    private HttpClient ClientFor(bool forward) => forward ? portForward.Value : proxy;

    private async Task<HttpResponseMessage> SendAsync(
        bool forward,
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        string path = request.RequestUri!.PathAndQuery[1..];
        HttpRequestMessage copy = request.CopyFor(new Uri(path, UriKind.Relative));

        // A large transfer is faster with a connection of its own.
        bool isLarge = request.Content is StreamContent || path.StartsWith("v1/snapshot", StringComparison.Ordinal);
        copy.Version = forward || isLarge ? HttpVersion.Version11 : HttpVersion.Version20;
        HttpResponseMessage response = await ClientFor(forward)
            .SendAsync(copy, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        answered = Stopwatch.GetTimestamp();
        return response;
    }

    private Task ChooseAsync()
    {
        lock (gate)
        {
            return choosing = choosing.IsCompleted ? ProbeAsync(Forwards) : choosing;
        }
    }

    // A slow response says nothing about the connection, because Consul holds some requests.
    private async Task ProbeAsync(bool used)
    {
        Task<bool> usual = RespondsAsync(used, AgentHttpClient.ConnectTimeout);
        if (await Task.WhenAny(usual, Task.Delay(ProbePatience)) == usual && await usual)
        {
            return;
        }

        Task<bool> other = RespondsAsync(!used, AgentHttpClient.ConnectTimeout);
        if ((await Task.WhenAny(usual, other) == usual && await usual) || !await other)
        {
            return;
        }

        // The server can have started between the two probes.
        if (!usual.IsCompleted || !(await usual || await RespondsAsync(used, ProbePatience)))
        {
            forwards = neighbors.Forward = !used;
        }
    }

    private async Task<bool> RespondsAsync(bool forward, TimeSpan timeout) =>
        await ProblemAsync(forward, timeout) is null;

    private async Task<string?> ProblemAsync(bool forward, TimeSpan timeout)
    {
        using var timeoutSource = new CancellationTokenSource(timeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(Client.BaseAddress!, "v1/status/leader"));
        try
        {
            (await SendAsync(forward, request, timeoutSource.Token)).Dispose();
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

        public bool Forward { get; set; }
    }
}
