using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>Creates JSON values with little memory. A tree of JsonNode objects is many times as large.</summary>
internal static class JsonWriting
{
    private const int ChunkLength = 64 * 1024;

    public static JsonElement CreateElement(Action<Utf8JsonWriter> write)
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

        using var escapedText = new MemoryStream();
        escapedText.WriteByte((byte)'"');
        ReadOnlySpan<char> remainingText = text;
        while (!remainingText.IsEmpty)
        {
            int length = Math.Min(remainingText.Length, ChunkLength);
            bool splitsSurrogatePair = length < remainingText.Length && char.IsHighSurrogate(remainingText[length - 1]);
            if (splitsSurrogatePair)
            {
                length--;
            }

            escapedText.Write(JsonEncodedText.Encode(remainingText[..length], writer.Options.Encoder).EncodedUtf8Bytes);
            remainingText = remainingText[length..];
        }

        escapedText.WriteByte((byte)'"');
        writer.WriteRawValue(escapedText.GetBuffer().AsSpan(0, (int)escapedText.Length), skipInputValidation: true);
    }
}
