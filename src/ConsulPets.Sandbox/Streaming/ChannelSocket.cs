using System.IO.Pipelines;
using System.Net.WebSockets;
using ConsulPets.Sandbox.Api;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Streaming;

/// <summary>
/// Several byte streams over one WebSocket, as exec and port-forward use them: the first byte of each message is the
/// number of its channel. Version 5 of the protocol also lets the client end a single channel.
/// </summary>
internal sealed class ChannelSocket : IAsyncDisposable
{
    private const byte CloseChannel = 255;
    private static readonly string[] Protocols = ["v5.channel.k8s.io", "v4.channel.k8s.io"];

    // A client that sends faster than the Pod reads has to wait.
    private static readonly PipeOptions BufferOptions = new(
        pauseWriterThreshold: 512 * 1024,
        resumeWriterThreshold: 256 * 1024
    );

    private readonly WebSocket socket;
    private readonly Pipe[] inputs;
    private readonly CancellationTokenSource disconnectSource;
    private readonly SemaphoreSlim writeLock = new(1, 1);
    private readonly Task receiveTask;

    private ChannelSocket(WebSocket socket, int channelCount, CancellationToken cancellationToken)
    {
        this.socket = socket;
        inputs = [.. Enumerable.Range(0, channelCount).Select(static _ => new Pipe(BufferOptions))];
        disconnectSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        receiveTask = ReceiveAsync();
    }

    /// <summary>Canceled when the client ends the connection.</summary>
    public CancellationToken DisconnectToken => disconnectSource.Token;

    /// <summary>
    /// Accepts the client's upgrade to a WebSocket with a number of channels that the client can send on.
    /// </summary>
    public static async Task<ChannelSocket> AcceptAsync(HttpContext context, int channelCount)
    {
        string? protocol = context.WebSockets.WebSocketRequestedProtocols.FirstOrDefault(Protocols.Contains);
        if (!context.WebSockets.IsWebSocketRequest || protocol is null)
        {
            throw ApiException.BadRequest(
                $"a WebSocket with one of these protocols is required: {string.Join(", ", Protocols)}"
            );
        }

        WebSocket socket = await context.WebSockets.AcceptWebSocketAsync(protocol);
        return new ChannelSocket(socket, channelCount, context.RequestAborted);
    }

    /// <summary>Copies what the client sends on a channel until it ends.</summary>
    public Task CopyToAsync(int channel, Stream target) => inputs[channel].Reader.CopyToAsync(target, DisconnectToken);

    /// <summary>Sends a stream to its end.</summary>
    public async Task SendAsync(int channel, Stream output)
    {
        byte[] buffer = new byte[32 * 1024];
        while (true)
        {
            int length = await output.ReadAsync(buffer, DisconnectToken);
            if (length == 0)
            {
                return;
            }
            await SendAsync(channel, buffer.AsMemory(0, length));
        }
    }

    public async Task SendAsync(int channel, ReadOnlyMemory<byte> data)
    {
        byte[] message = [(byte)channel, .. data.Span];
        await writeLock.WaitAsync(DisconnectToken);
        try
        {
            await socket.SendAsync(
                message.AsMemory(),
                WebSocketMessageType.Binary,
                endOfMessage: true,
                DisconnectToken
            );
        }
        finally
        {
            writeLock.Release();
        }
    }

    /// <summary>Ends the connection. Waits for the client, because data could otherwise get lost.</summary>
    public async Task CloseAsync()
    {
        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, DisconnectToken);
        disconnectSource.CancelAfter(TimeSpan.FromSeconds(5));
        await receiveTask;
    }

    public async ValueTask DisposeAsync()
    {
        await disconnectSource.CancelAsync();
        await receiveTask;
        socket.Dispose();
        writeLock.Dispose();
        disconnectSource.Dispose();
    }

    private async Task ReceiveAsync()
    {
        byte[] buffer = new byte[64 * 1024];
        int channel = -1;
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult frame = await socket.ReceiveAsync(buffer.AsMemory(), DisconnectToken);
                if (frame.MessageType == WebSocketMessageType.Close)
                {
                    break;
                }
                ReadOnlyMemory<byte> data = buffer.AsMemory(0, frame.Count);
                if (channel < 0 && frame.Count > 0)
                {
                    channel = buffer[0];
                    data = data[1..];
                }

                await DispatchAsync(channel, data);
                channel = frame.EndOfMessage ? -1 : channel;
            }
        }
        catch (Exception exception) when (exception is WebSocketException or OperationCanceledException)
        {
            // The client is gone.
        }
        finally
        {
            Array.ForEach(inputs, static input => input.Writer.Complete());
            await disconnectSource.CancelAsync();
        }
    }

    private async ValueTask DispatchAsync(int channel, ReadOnlyMemory<byte> data)
    {
        if (channel == CloseChannel && data.Length > 0 && data.Span[0] < inputs.Length)
        {
            await inputs[data.Span[0]].Writer.CompleteAsync();
        }
        else if (channel >= 0 && channel < inputs.Length)
        {
            await inputs[channel].Writer.WriteAsync(data, DisconnectToken);
        }
    }
}
