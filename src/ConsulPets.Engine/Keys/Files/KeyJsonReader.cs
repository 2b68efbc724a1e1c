using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads each leaf of a JSON object as a key, or each item of an export.</summary>
internal sealed class KeyJsonReader(KeySourceBuilder keys)
{
    // Files such as appsettings.json have comments and trailing commas. The reader's own limit has no clear error.
    private static readonly JsonReaderOptions Options = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        MaxDepth = LimitedParser.MaxDepth + 1,
    };

    private ReadOnlyMemory<byte> json;
    private int countedBytes;
    private int line = 1;

    public void Read(string path)
    {
        json = ReadAsUtf8(path);
        var reader = new Utf8JsonReader(json.Span, Options);
        try
        {
            ReadRoot(ref reader);

            // This fails if more text follows.
            reader.Read();
        }
        catch (JsonException exception)
        {
            // The message of the exception can quote a value.
            throw keys.CreateError(
                exception.LineNumber + 1,
                "the text is not valid JSON, or is incomplete",
                "Correct the JSON in this line. A YAML file needs the extension .yaml or .yml."
            );
        }
        catch (InvalidOperationException)
        {
            throw keys.CreateError(line, "an escape is only half of a character", "Correct the escape '\\u'.");
        }
    }

    private ReadOnlyMemory<byte> ReadAsUtf8(string path)
    {
        using FileStream file = File.OpenRead(path);
        keys.Reserve(path, file.Length);
        using var content = new MemoryStream((int)file.Length);
        using var writer = new StreamWriter(content);
        UserFile.Decode(file, writer);
        writer.Flush();
        return content.GetBuffer().AsMemory(0, (int)content.Length);
    }

    private void ReadRoot(ref Utf8JsonReader reader)
    {
        switch (Advance(ref reader))
        {
            case JsonTokenType.StartArray:
                ReadExport(ref reader);
                break;
            case JsonTokenType.StartObject:
                Utf8JsonReader start = reader;
                ReadObject(ref reader, null);
                if (KeyExport.IsItem(start))
                {
                    throw keys.CreateError(
                        line: null,
                        "the file describes one key with its flags, and has no list",
                        "Write the file with Export-ConsulKey."
                    );
                }

                break;
            default:
                throw keys.CreateError(
                    line,
                    "the file contains neither an object nor the list of 'consul kv export'",
                    "To store a whole file as one key, import its folder, or use Set-ConsulKey."
                );
        }
    }

    private void ReadExport(ref Utf8JsonReader reader)
    {
        while (Advance(ref reader) != JsonTokenType.EndArray)
        {
            keys.AddExported(KeyExport.ReadItem(ref reader, CreateItemError), line);
        }

        ConsulPetsException CreateItemError(string problem) =>
            keys.CreateError(
                line,
                problem,
                "Correct the item. A file with a list must have the format of Export-ConsulKey and 'consul kv export'."
            );
    }

    private void ReadObject(ref Utf8JsonReader reader, string? name)
    {
        var linesByName = new Dictionary<string, int>();
        while (Advance(ref reader) != JsonTokenType.EndObject)
        {
            string childName = keys.GetChildName(name, reader.GetString()!, line);
            if (!linesByName.TryAdd(childName, line))
            {
                throw keys.CreateRepeatedError(childName, line, linesByName[childName]);
            }

            reader.Read();
            ReadValue(ref reader, childName);
        }
    }

    private void ReadArray(ref Utf8JsonReader reader, string name)
    {
        for (int index = 0; Advance(ref reader) != JsonTokenType.EndArray; index++)
        {
            ReadValue(ref reader, keys.GetChildName(name, index.ToString(CultureInfo.InvariantCulture), line));
        }
    }

    private void ReadValue(ref Utf8JsonReader reader, string name)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject
            or JsonTokenType.StartArray when reader.CurrentDepth >= LimitedParser.MaxDepth:
                throw keys.CreateError(
                    line,
                    $"the values are nested more than {LimitedParser.MaxDepth} levels deep",
                    "Use fewer levels."
                );
            case JsonTokenType.StartObject:
                keys.Reserve(name);
                ReadObject(ref reader, name);
                break;
            case JsonTokenType.StartArray:
                keys.Reserve(name);
                ReadArray(ref reader, name);
                break;
            case JsonTokenType.String or JsonTokenType.Null:
                keys.AddSetting(name, reader.GetString() ?? string.Empty, line);
                break;
            default:
                keys.AddSetting(name, Encoding.UTF8.GetString(reader.ValueSpan), line);
                break;
        }
    }

    // Moves to the next token, and to its line.
    private JsonTokenType Advance(ref Utf8JsonReader reader)
    {
        reader.Read();
        int start = (int)reader.TokenStartIndex;
        line += json.Span[countedBytes..start].Count((byte)'\n');
        countedBytes = start;
        return reader.TokenType;
    }
}
