using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;

namespace ConsulPets.Fakes;

/// <summary>Serves port-forwards over WebSockets like a kubelet, counts them, and can break them.</summary>
public sealed class FakePortForward
{
    private readonly Uri target;
    private int openCount;
    private int peakCount;
    private int totalCount;

    /// <summary>Serves the port-forwards of a server.</summary>
    /// <param name="server">The API server.</param>
    /// <param name="target">The server in the Pod.</param>
    public FakePortForward(FakeApiServer server, Uri target)
    {
        this.target = target;
        server.On("GET", ".*/portforward", ServeAsync);
    }

    /// <summary>The error to return instead of connecting; null to connect.</summary>
    public string? Problem { get; set; }

    /// <summary>The number of open connections.</summary>
    public int OpenConnections => Volatile.Read(ref openCount);

    /// <summary>The highest number of open connections.</summary>
    public int PeakConnections => Volatile.Read(ref peakCount);

    /// <summary>The number of connections since the start.</summary>
    public int TotalConnections => Volatile.Read(ref totalCount);

    /// <summary>Breaks the open connections.</summary>
    public CancellationTokenSource Break { get; private set; } = new();

    /// <summary>Breaks all open connections. Later ones work.</summary>
    public void BreakAll()
    {
        CancellationTokenSource previousSource = Break;
        Break = new CancellationTokenSource();
        previousSource.Cancel();
    }

    private async Task ServeAsync(FakeCall call)
    {
        CancellationToken breakToken = Break.Token;
        using WebSocket socket = await call.Context.WebSockets.AcceptWebSocketAsync("v4.channel.k8s.io");
        Interlocked.Increment(ref totalCount);
        int openNow = Interlocked.Increment(ref openCount);
        RecordPeak(openNow);

        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(breakToken, call.Context.RequestAborted);
        try
        {
            byte[] port = [.. BitConverter.GetBytes((ushort)8500)];
            await SendAsync(socket, 0, port, stopSource.Token);
            await SendAsync(socket, 1, port, stopSource.Token);
            if (Problem is { } problem)
            {
                await SendAsync(socket, 1, Encoding.UTF8.GetBytes(problem), stopSource.Token);
                return;
            }

            using var pod = new TcpClient();
            await pod.ConnectAsync(target.Host, target.Port, stopSource.Token);
            Task[] copyTasks =
            [
                CopyToPodAsync(socket, pod.GetStream(), stopSource.Token),
                CopyToClientAsync(socket, pod.GetStream(), stopSource.Token),
            ];
            await Task.WhenAny(copyTasks);
            if (copyTasks[1].IsCompletedSuccessfully)
            {
                // Canceling the pending read would abort the connection, and the client could lose the last bytes.
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, stopSource.Token);
                await copyTasks[0];
            }

            await stopSource.CancelAsync();
            await Task.WhenAll(copyTasks);
        }
        catch (Exception exception)
            when (exception is OperationCanceledException or WebSocketException or IOException or SocketException)
        {
            call.Context.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref openCount);
        }
    }

    private void RecordPeak(int connections)
    {
        int peak = PeakConnections;
        while (connections > peak)
        {
            Interlocked.CompareExchange(ref peakCount, connections, peak);
            peak = PeakConnections;
        }
    }

    private static async Task CopyToPodAsync(WebSocket socket, NetworkStream pod, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[64 * 1024];
        while (
            await socket.ReceiveAsync(buffer.AsMemory(), cancellationToken)
                is { MessageType: not WebSocketMessageType.Close } frame
        )
        {
            await pod.WriteAsync(buffer.AsMemory(1, frame.Count - 1), cancellationToken);
        }
    }

    // The size of the messages does not match the client's buffer.
    private static async Task CopyToClientAsync(
        WebSocket socket,
        NetworkStream pod,
        CancellationToken cancellationToken
    )
    {
        byte[] buffer = new byte[100_003];
        int length;
        while ((length = await pod.ReadAsync(buffer, cancellationToken)) > 0)
        {
            await SendAsync(socket, 0, buffer.AsMemory(0, length), cancellationToken);
        }
    }

    private static async Task SendAsync(
        WebSocket socket,
        byte channel,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken
    )
    {
        byte[] message = [channel, .. data.Span];
        await socket.SendAsync(message.AsMemory(), WebSocketMessageType.Binary, endOfMessage: true, cancellationToken);
    }
}
