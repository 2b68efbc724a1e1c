using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Cluster.Tests;

/// <summary>A link to the API server whose connections share a capacity of 40 packets per second.</summary>
internal sealed class SlowLink : IDisposable
{
    private static readonly TimeSpan PacketTime = TimeSpan.FromMilliseconds(25);

    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly SemaphoreSlim line = new(1);

    public SlowLink(TestNamespace ns)
    {
        listener.Start();
        var address = new UriBuilder(ns.Cluster.Server) { Port = ((IPEndPoint)listener.LocalEndpoint).Port };
        KubeConfig = ns.WriteKubeConfig(
            "slow.kubeconfig",
            $"{{ token: {ns.BearerToken} }}",
            (address.Uri, ns.Cluster.CaCertificate)
        );
        _ = AcceptAsync(ns.Cluster.Server);
    }

    public string KubeConfig { get; }

    public void Dispose()
    {
        listener.Dispose();
        line.Dispose();
    }

    private async Task AcceptAsync(Uri server)
    {
        while (true)
        {
            _ = ServeAsync(await listener.AcceptTcpClientAsync(), server);
        }
    }

    private async Task ServeAsync(TcpClient acceptedClient, Uri address)
    {
        using TcpClient client = acceptedClient;
        using var server = new TcpClient();
        await server.ConnectAsync(address.Host, address.Port);
        await Task.WhenAny(
            CopyAsync(client.GetStream(), server.GetStream()),
            CopyAsync(server.GetStream(), client.GetStream())
        );
    }

    private async Task CopyAsync(NetworkStream source, NetworkStream target)
    {
        byte[] buffer = new byte[64 * 1024];
        while (await source.ReadAsync(buffer) is > 0 and var length)
        {
            await line.WaitAsync();
            await Task.Delay(PacketTime);
            line.Release();
            await target.WriteAsync(buffer.AsMemory(0, length));
        }
    }
}
