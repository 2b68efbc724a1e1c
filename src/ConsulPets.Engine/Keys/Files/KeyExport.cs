using System.Text.Encodings.Web;
using System.Text.Json;
using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>The format of 'consul kv export' (hashicorp/consul, command/kv/impexp).</summary>
internal static class KeyExport
{
    private static readonly string[] RequiredFields = ["key", "flags", "value"];
    private static readonly string[] ScopeFields = ["namespace", "partition"];

    private static readonly JsonWriterOptions Options = new()
    {
        Indented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Writes a file that only its owner can read, and that appears only after the last key.</summary>
    /// <returns>The number of keys.</returns>
    /// <exception cref="ConsulPetsException">OutFileUnwritable, and the errors of the keys.</exception>
    public static Task<int> WriteAsync(string path, bool overwrites, IAsyncEnumerable<KeyEntry> keys)
    {
        return UserFile.WriteAsync(
            path,
            overwrites,
            WriteKeysAsync,
            ErrorId.OutFileUnwritable,
            "Specify a file in an existing folder to which you can write."
        );

        async Task<int> WriteKeysAsync(string temporaryPath)
        {
            using FileStream file = UserFile.CreateSecret(temporaryPath);
            using var writer = new Utf8JsonWriter(file, Options);
            int count = 0;
            writer.WriteStartArray();
            await foreach (KeyEntry key in keys)
            {
                WriteItem(writer, key);
                count++;
            }

            writer.WriteEndArray();
            writer.Flush();
            file.Flush(flushToDisk: true);
            return count;
        }
    }

    /// <summary>Returns whether the object at the reader is one key, as from ConvertTo-Json.</summary>
    public static bool IsItem(Utf8JsonReader reader)
    {
        var missingFields = new HashSet<string>(RequiredFields, StringComparer.OrdinalIgnoreCase);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string field = reader.GetString()!;
            reader.Read();
            if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
            {
                missingFields.Remove(field);
            }

            reader.Skip();
        }

        return missingFields.Count == 0;
    }

    /// <summary>Reads the item at the reader. Other lists of keys have values that only look like Base64.</summary>
    public static KeyEdit ReadItem(ref Utf8JsonReader reader, Func<string, ConsulPetsException> createError)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        JsonElement item = document.RootElement;
        if (!HasFieldsOfItem(item))
        {
            throw createError("the item does not have exactly the fields 'key', 'flags', and 'value'");
        }

        if (ScopeFields.Any(field => item.TextOrNull(field) is not (null or "" or "default")))
        {
            throw createError("the item names a namespace or a partition of Consul Enterprise, which is not supported");
        }

        JsonElement name = item.GetProperty("key");
        if (name.ValueKind != JsonValueKind.String)
        {
            throw createError("'key' is not text");
        }

        JsonElement flags = item.GetProperty("flags");
        if (flags.ValueKind != JsonValueKind.Number || !flags.TryGetUInt64(out ulong number))
        {
            throw createError($"'flags' is not a whole number from 0 to {ulong.MaxValue}");
        }

        JsonElement value = item.GetProperty("value");
        if (value.ValueKind != JsonValueKind.String || !value.TryGetBytesFromBase64(out byte[]? bytes))
        {
            throw createError("'value' is not Base64");
        }

        return new KeyEdit(name.GetString()!, bytes, number) { HasExactName = true };
    }

    private static bool HasFieldsOfItem(JsonElement item)
    {
        if (item.ValueKind != JsonValueKind.Object)
        {
            return false;
        }

        int scopeFieldCount = ScopeFields.Count(HasField);
        return RequiredFields.All(HasField)
            && item.EnumerateObject().Count() == RequiredFields.Length + scopeFieldCount;

        bool HasField(string field) => item.TryGetProperty(field, out _);
    }

    private static void WriteItem(Utf8JsonWriter writer, KeyEntry key)
    {
        writer.WriteStartObject();
        writer.WriteString("key", key.Name);
        writer.WriteNumber("flags", key.Flags);
        writer.WriteBase64String("value", key.Value);
        writer.WriteEndObject();
        if (writer.BytesPending > UserFile.BufferBytes)
        {
            writer.Flush();
        }
    }
}
