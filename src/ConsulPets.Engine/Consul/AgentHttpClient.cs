using System.Collections.Concurrent;
using System.Net.Sockets;

namespace ConsulPets.Engine.Consul;

/// <summary>Creates HTTP clients for Consul agents. The base address of each is the root of the agent's API.</summary>
internal static class AgentHttpClient
{
    /// <summary>
    /// The most port-forwards to one Pod at a time. Each is a socket of the API server and of the kubelet too.
    /// </summary>
    public const int MaxPortForwards = 8;

    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private static readonly ConcurrentDictionary<ConsulAddress, HttpClient> ClientsByAddress = new();

    /// <summary>Returns a client whose connections stay open for the life of the process.</summary>
    public static HttpClient GetOrCreate(ConsulAddress address) => ClientsByAddress.GetOrAdd(address, static address =>
        {
            var handler = new SocketsHttpHandler
            {
                ConnectTimeout = Deadline.GetRealTimeout(ConnectTimeout),

                // As in the consul command, the proxy of the environment does not apply to this computer.
                UseProxy = !address.Server.IsLoopback,
            };
            if (address.UnixSocket is { } path)
            {
                handler.ConnectCallback = (_, cancellationToken) => ConnectToUnixSocketAsync(path, cancellationToken);
            }

            return Create(handler, address.Server, address.Tls);
        });

    /// <summary>Returns a client that opens a port-forward for each connection.</summary>
    public static HttpClient ThroughPortForward(PodPort pod, ConsulPort port, ConsulTls tls)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            MaxConnectionsPerServer = MaxPortForwards,
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
            ConnectCallback = async (_, cancellationToken) => await pod.ConnectAsync(cancellationToken),
        };

        // The agent listens on localhost at the other end, and the servers' certificate contains that name.
        return Create(handler, new Uri(FormattableString.Invariant($"{port.Scheme}://localhost:{port.Number}/")), tls);
    }

    public static HttpClient ThroughApiServer(
        KubernetesConnection connection,
        string namespaceName,
        string pod,
        ConsulPort port
    )
    {
        string podsPath = KubernetesResource.Pods.Path(namespaceName);
        string proxyPath = FormattableString.Invariant(
            $"{podsPath}/{port.Scheme}:{Uri.EscapeDataString(pod)}:{port.Number}/proxy/"
        );
        return new HttpClient(new PodProxyHandler(connection, namespaceName, pod))
        {
            BaseAddress = new Uri(connection.Server, proxyPath),
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    private static async ValueTask<Stream> ConnectToUnixSocketAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static HttpClient Create(SocketsHttpHandler handler, Uri root, ConsulTls tls)
    {
        // A redirect would take the ACL token to any host.
        handler.AllowAutoRedirect = false;
        var client = new HttpClient(handler) { BaseAddress = root, Timeout = Timeout.InfiniteTimeSpan };
        if (root.Scheme == Uri.UriSchemeHttps)
        {
            handler.SslOptions = tls.CreateOptions();

            // .NET sends and verifies the name in the Host header, whatever the TLS options say.
            client.DefaultRequestHeaders.Host = tls.ServerName;
        }

        return client;
    }
}
