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
        return ReadTokensAsync(json, Item, cancellationToken);

        bool Item(ref Utf8JsonReader reader, ReadOnlyMemory<byte> text)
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
        int filled = 0;
        long total = 0;
        for (bool isLast = false; !isLast; )
        {
            filled += await json.ReadAtLeastAsync(
                buffer.AsMemory(filled),
                buffer.Length - filled,
                throwOnEndOfStream: false,
                cancellationToken
            );
            isLast = filled < buffer.Length;
            int used = Split(buffer.AsMemory(0, filled), isLast, ref state, handler);
            filled -= used;
            total += used;

            byte[] next = ArrayPool<byte>.Shared.Rent(filled > buffer.Length / 2 ? 2 * buffer.Length : buffer.Length);
            buffer.AsSpan(used, filled).CopyTo(next);
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
            buffer = next;
        }

        ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        return total;
    }

    // Returns the number of bytes up to the end of the last complete item.
    private static int Split(ReadOnlyMemory<byte> json, bool isLast, ref JsonReaderState state, TokenHandler handler)
    {
        var reader = new Utf8JsonReader(json.Span, isLast, state);
        int used = 0;
        while (reader.Read() && handler(ref reader, json))
        {
            (used, state) = ((int)reader.BytesConsumed, reader.CurrentState);
        }

        return used;
    }
}
