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

    private static async Task ServeAsync(Socket acceptedSocket, Uri server, TimeSpan roundTrip)
    {
        using Socket clientSocket = acceptedSocket;
        using var serverSocket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        clientSocket.NoDelay = serverSocket.NoDelay = true;
        await Task.Delay(roundTrip);
        await serverSocket.ConnectAsync(server.Host, server.Port);
        await Task.WhenAny(
            CopyAsync(clientSocket, serverSocket, roundTrip / 2),
            CopyAsync(serverSocket, clientSocket, roundTrip / 2)
        );
    }

    private static async Task CopyAsync(Socket source, Socket target, TimeSpan delay)
    {
        var queue = Channel.CreateUnbounded<(long Received, byte[] Data)>();
        _ = ReceiveAsync().ContinueWith(_ => queue.Writer.Complete(), TaskScheduler.Default);
        await foreach ((long receivedAt, byte[] data) in queue.Reader.ReadAllAsync())
        {
            TimeSpan remainingDelay = delay - Stopwatch.GetElapsedTime(receivedAt);
            if (remainingDelay > TimeSpan.Zero)
            {
                await Task.Delay(remainingDelay);
            }
            await target.SendAsync(data);
        }

        async Task ReceiveAsync()
        {
            byte[] buffer = new byte[256 * 1024];
            while (await source.ReceiveAsync(buffer) is > 0 and var length)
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
