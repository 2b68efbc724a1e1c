using System.Buffers;
using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Splits a JSON list into its items, and holds only a few of them in memory. <c>DeserializeAsyncEnumerable</c> copies
/// each item, and parses a large one again after each packet.
/// </summary>
internal static class JsonList
{
    /// <summary>
    /// Handles the current token, and can read to the end of its value. Returns false if that value is not complete
    /// yet.
    /// </summary>
    public delegate bool TokenHandler(ref Utf8JsonReader reader, ReadOnlyMemory<byte> json);

    /// <param name="onItem">
    /// Receives each item, which is valid only during the call. An object without a list around it counts as one item.
    /// </param>
    /// <returns>The number of bytes.</returns>
    /// <exception cref="JsonException">The text is not complete JSON.</exception>
    public static Task<long> ReadAsync(
        Stream json,
        Action<ReadOnlyMemory<byte>> onItem,
        CancellationToken cancellationToken
    )
    {
        return ReadTokensAsync(json, TryReadItem, cancellationToken);

        bool TryReadItem(ref Utf8JsonReader reader, ReadOnlyMemory<byte> text)
        {
            int start = (int)reader.TokenStartIndex;
            if (reader.CurrentDepth > 0 || reader.TokenType == JsonTokenType.StartObject)
            {
                if (!reader.TrySkip())
                {
                    return false;
                }

                onItem(text[start..(int)reader.BytesConsumed]);
            }

            return true;
        }
    }

    /// <inheritdoc cref="ReadAsync"/>
    public static async Task<long> ReadTokensAsync(
        Stream json,
        TokenHandler handler,
        CancellationToken cancellationToken
    )
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(64 * 1024);
        var state = new JsonReaderState(new() { MaxDepth = JsonObjects.Deep.MaxDepth });
        int bufferedBytes = 0;
        long totalBytes = 0;
        bool isFinalBlock = false;
        while (!isFinalBlock)
        {
            bufferedBytes += await json.ReadAtLeastAsync(
                buffer.AsMemory(bufferedBytes),
                buffer.Length - bufferedBytes,
                throwOnEndOfStream: false,
                cancellationToken
            );
            isFinalBlock = bufferedBytes < buffer.Length;
            int consumedBytes = ReadCompleteTokens(buffer.AsMemory(0, bufferedBytes), isFinalBlock, ref state, handler);
            bufferedBytes -= consumedBytes;
            totalBytes += consumedBytes;

            byte[] nextBuffer = ArrayPool<byte>.Shared.Rent(
                bufferedBytes > buffer.Length / 2 ? 2 * buffer.Length : buffer.Length
            );
            buffer.AsSpan(consumedBytes, bufferedBytes).CopyTo(nextBuffer);
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
            buffer = nextBuffer;
        }

        ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        return totalBytes;
    }

    // Returns the number of bytes up to the end of the last complete item.
    private static int ReadCompleteTokens(
        ReadOnlyMemory<byte> json,
        bool isFinalBlock,
        ref JsonReaderState state,
        TokenHandler handler
    )
    {
        var reader = new Utf8JsonReader(json.Span, isFinalBlock, state);
        int consumedBytes = 0;
        while (reader.Read() && handler(ref reader, json))
        {
            consumedBytes = (int)reader.BytesConsumed;
            state = reader.CurrentState;
        }

        return consumedBytes;
    }
}
