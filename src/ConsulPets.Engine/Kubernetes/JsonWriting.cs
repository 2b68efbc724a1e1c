using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>Creates JSON values with little memory. A tree of JsonNode objects is many times as large.</summary>
internal static class JsonWriting
{
    private const int ChunkLength = 64 * 1024;

    public static JsonElement Element(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = JsonObjects.Readable.Encoder }))
        {
            write(writer);
        }

        return JsonSerializer.Deserialize<JsonElement>(
            bytes.GetBuffer().AsSpan(0, (int)bytes.Length),
            JsonObjects.Readable
        );
    }

    /// <summary>
    /// Writes a string. To escape a long one at once, the writer would reserve 12 bytes for each character.
    /// </summary>
    public static void WriteText(this Utf8JsonWriter writer, string text)
    {
        if (text.Length <= ChunkLength)
        {
            writer.WriteStringValue(text);
            return;
        }

        using var escaped = new MemoryStream();
        escaped.WriteByte((byte)'"');
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty; )
        {
            int length =
                rest.Length <= ChunkLength
                    ? rest.Length
                    : ChunkLength - (char.IsHighSurrogate(rest[ChunkLength - 1]) ? 1 : 0);
            escaped.Write(JsonEncodedText.Encode(rest[..length], writer.Options.Encoder).EncodedUtf8Bytes);
            rest = rest[length..];
        }

        escaped.WriteByte((byte)'"');
        writer.WriteRawValue(escaped.GetBuffer().AsSpan(0, (int)escaped.Length), skipInputValidation: true);
    }
}
