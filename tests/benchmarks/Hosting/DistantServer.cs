using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>
/// Forwards a local port to a server, and delays each direction by half a round trip. A new connection costs one more
/// round trip.
/// </summary>
internal sealed class DistantServer : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    public DistantServer(Uri server, TimeSpan roundTrip)
    {
        listener.Start();
        _ = AcceptAsync(server, roundTrip);
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    public void Dispose() => listener.Dispose();

    private static async Task ServeAsync(Socket accepted, Uri server, TimeSpan roundTrip)
    {
        using Socket near = accepted;
        using var far = new Socket(SocketType.Stream, ProtocolType.Tcp);
        near.NoDelay = far.NoDelay = true;
        await Task.Delay(roundTrip);
        await far.ConnectAsync(server.Host, server.Port);
        await Task.WhenAny(CopyAsync(near, far, roundTrip / 2), CopyAsync(far, near, roundTrip / 2));
    }

    private static async Task CopyAsync(Socket from, Socket to, TimeSpan delay)
    {
        var queue = Channel.CreateUnbounded<(long Received, byte[] Data)>();
        _ = ReceiveAsync().ContinueWith(_ => queue.Writer.Complete(), TaskScheduler.Default);
        await foreach ((long received, byte[] data) in queue.Reader.ReadAllAsync())
        {
            await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (delay - Stopwatch.GetElapsedTime(received)).Ticks)));
            await to.SendAsync(data);
        }

        async Task ReceiveAsync()
        {
            byte[] buffer = new byte[256 * 1024];
            while (await from.ReceiveAsync(buffer) is > 0 and var length)
            {
                queue.Writer.TryWrite((Stopwatch.GetTimestamp(), buffer[..length]));
            }
        }
    }

    private async Task AcceptAsync(Uri server, TimeSpan roundTrip)
    {
        while (true)
        {
            _ = ServeAsync(await listener.AcceptSocketAsync(), server, roundTrip);
        }
    }
}
