using ConsulPets.Sessions;

namespace ConsulPets.Engine.Sessions;

/// <summary>Reads the HTTP messages of one direction of a connection, and copies their bytes unchanged.</summary>
internal sealed class HttpMessageReader(Stream source)
{
    private const int BufferBytes = 64 * 1024;

    // This is about the default of Consul's 'max_header_bytes'.
    private const int MaxHeadBytes = 1024 * 1024;

    private byte[] buffer = new byte[BufferBytes];
    private int start;
    private int end;
    private int headLength;
    private volatile Task<int>? lastRead;

    /// <summary>The read that waits for the source. Null while the reader is busy with earlier bytes.</summary>
    public Task? PendingRead => lastRead is { IsCompleted: false } read ? read : null;

    /// <summary>Returns the head of the next message without copying it. Null at the end of the source.</summary>
    /// <exception cref="InvalidDataException">The data is not HTTP/1, or the head is too large.</exception>
    public async Task<HttpHead?> ReadHeadAsync(CancellationToken cancellationToken)
    {
        do
        {
            // Some clients send an empty line after a body.
            while (start < end && buffer[start] is (byte)'\r' or (byte)'\n')
            {
                start++;
            }

            if (HttpHead.Parse(buffer.AsSpan(start..end)) is { } head)
            {
                headLength = head.Length;
                return head;
            }
        } while (await FillAsync(cancellationToken));

        return null;
    }

    /// <summary>Copies the last head and its body. Returns false if the source ends before the body does.</summary>
    public async Task<bool> CopyAsync(HttpBody body, Stream target, CancellationToken cancellationToken)
    {
        do
        {
            int count = headLength + body.Consume(buffer.AsSpan((start + headLength)..end));
            if (count > 0)
            {
                await target.WriteAsync(buffer.AsMemory(start, count), cancellationToken);
            }

            start += count;
            headLength = 0;
        } while (!body.IsComplete && await FillAsync(cancellationToken));

        return body.IsComplete;
    }

    private async Task<bool> FillAsync(CancellationToken cancellationToken)
    {
        buffer.AsSpan(start..end).CopyTo(buffer);
        (start, end) = (0, end - start);
        if (end >= MaxHeadBytes)
        {
            throw new InvalidDataException("The headers are larger than 1 MiB.");
        }

        if (end == buffer.Length)
        {
            Array.Resize(ref buffer, 2 * buffer.Length);
        }

        lastRead = source.ReadAsync(buffer.AsMemory(end), cancellationToken).AsTask();
        int count = await lastRead;
        end += count;
        return count > 0;
    }
}
