using System.Buffers;
using System.Net.WebSockets;
using System.Text;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// One connection to a port of a Pod. Each WebSocket message starts with a channel number: 0 for data in both
/// directions, 1 for errors. The first message of each channel only contains the port (kubernetes,
/// pkg/kubelet/cri/streaming/portforward/websocket.go).
/// </summary>
internal sealed class PodPortStream(ClientWebSocket socket, string pod) : Stream
{
    private const byte DataChannel = 0;
    private const byte ErrorChannel = 1;
    private const int PortBytes = 2;

    // A message must be one frame, because the kubelet reads the first byte of every frame as the channel.
    private const int MaxMessageBytes = 16 * 1024;

    private readonly SemaphoreSlim writeLock = new(1, 1);
    private readonly int[] bytesToSkip = [PortBytes, PortBytes];
    private readonly byte[] receiveBuffer = new byte[MaxMessageBytes];
    private int start;
    private int end;
    private int channel = -1;
    private bool isEnded;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public static ConsulPetsException CreateUnreachableError(string pod, string problem, Exception? cause = null) =>
        new(
            ErrorId.PodUnreachable,
            $"The port-forward to Pod '{pod}' failed: {problem.Trim().TrimEnd('.')}.",
            Advice.Run("To check the Pod", $"Get-ConsulPet {pod}"),
            pod,
            cause
        );

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (start == end && !isEnded)
        {
            await ReceiveAsync(cancellationToken);
        }

        int count = Math.Min(buffer.Length, end - start);
        receiveBuffer.AsMemory(start, count).CopyTo(buffer);
        start += count;
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        byte[] message = ArrayPool<byte>.Shared.Rent(MaxMessageBytes);
        await writeLock.WaitAsync(cancellationToken);
        try
        {
            message[0] = DataChannel;
            while (buffer.Length > 0)
            {
                int count = Math.Min(buffer.Length, MaxMessageBytes - 1);
                buffer[..count].CopyTo(message.AsMemory(1));
                await socket.SendAsync(
                    message.AsMemory(0, count + 1),
                    WebSocketMessageType.Binary,
                    endOfMessage: true,
                    cancellationToken
                );
                buffer = buffer[count..];
            }
        }
        catch (WebSocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
        finally
        {
            writeLock.Release();
            ArrayPool<byte>.Shared.Return(message);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        WriteAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override void Flush() { }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            // A close handshake would wait for a Pod that can be gone.
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask ReceiveAsync(CancellationToken cancellationToken)
    {
        ValueWebSocketReceiveResult result;
        try
        {
            result = await socket.ReceiveAsync(receiveBuffer.AsMemory(), cancellationToken);
        }
        catch (WebSocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }

        if (result.MessageType == WebSocketMessageType.Close)
        {
            isEnded = true;
            return;
        }

        int offset = 0;
        if (channel < 0 && result.Count > 0)
        {
            channel = receiveBuffer[0];
            offset = 1;
        }

        if (channel is DataChannel or ErrorChannel)
        {
            int skippedBytes = Math.Min(bytesToSkip[channel], result.Count - offset);
            bytesToSkip[channel] -= skippedBytes;
            offset += skippedBytes;
        }

        if (channel == ErrorChannel && offset < result.Count)
        {
            throw new IOException(
                CreateUnreachableError(
                    pod,
                    Encoding.UTF8.GetString(receiveBuffer, offset, result.Count - offset)
                ).Message
            );
        }

        (start, end) = channel == DataChannel ? (offset, result.Count) : (0, 0);
        channel = result.EndOfMessage ? -1 : channel;
    }
}
