using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>Reads settings as people write them. Errors contain no values, because these can be secret.</summary>
internal static class ServerConfigText
{
    private const string FormatAdvice =
        "Specify a hashtable, a JSON object, or a JSON file, for example: -ServerConfig @{ log_level = 'DEBUG' }";
    private const string SizeAdvice = "Specify only the settings of the servers.";
    private const int MaxLength = 1024 * 1024; // As in a ConfigMap.
    private const int MaxValues = 10_000;

    public static JsonDocumentOptions LenientOptions =>
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public static string DescribePosition(JsonException error) =>
        FormattableString.Invariant($"line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}");

    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static async Task<JsonObject> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            string text = await Task.Run(() => UserFile.ReadText(path, MaxLength), cancellationToken);
            return Parse(text, path);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw UserFile.CreateReadError(ErrorId.ServerConfigInvalid, path, FormatAdvice, exception);
        }
    }

    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static JsonObject Parse(string text, string? path = null)
    {
        if (text.Length > MaxLength)
        {
            throw CreateError("It is larger than the limit of 1 MiB.", SizeAdvice);
        }

        // Get-Content replaces invalid bytes with this character.
        if (text.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw CreateError("It is not valid UTF-8.", "Save the file as UTF-8.");
        }

        try
        {
            using var document = JsonDocument.Parse(text, LenientOptions);
            JsonElement root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object)
            {
                throw CreateError("It is not a JSON object.", FormatAdvice);
            }

            if (CountValues(root) > MaxValues)
            {
                throw CreateError($"It has more than {MaxValues} values.", SizeAdvice);
            }

            if (FindRepeatedKeys(root).FirstOrDefault() is { } key)
            {
                throw CreateError($"The key '{key}' is used twice.", "Remove one of them.");
            }

            return JsonSerializer.SerializeToNode(root)!.AsObject();
        }
        catch (Exception exception)
            when (exception is InvalidOperationException or JsonException { InnerException: InvalidOperationException })
        {
            throw CreateError("An escape sequence is not valid in UTF-8.", "Write the character itself.");
        }
        catch (JsonException exception)
        {
            if (exception.Message.Contains("depth of 64", StringComparison.Ordinal))
            {
                throw CreateError("It is nested more than 64 levels deep.", SizeAdvice);
            }

            throw CreateError(
                $"It is not valid JSON at {DescribePosition(exception)}. HCL and YAML are not supported.",
                FormatAdvice
            );
        }

        ConsulPetsException CreateError(string problem, string action)
        {
            string source = path is null ? "the value of -ServerConfig" : $"the file '{path}'";
            return new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                $"Cannot read {source}. {problem}",
                action,
                path ?? "ServerConfig"
            );
        }
    }

    /// <summary>
    /// Returns null for a damaged file, or one with a repeated key. Such a file must not prevent the rollout that
    /// replaces it.
    /// </summary>
    public static JsonObject? ParseOrNull(string text)
    {
        try
        {
            return Parse(text);
        }
        catch (ConsulPetsException)
        {
            return null;
        }
    }

    private static int CountValues(JsonElement value) =>
        1
        + (
            value.ValueKind == JsonValueKind.Object
                ? value.EnumerateObject().Sum(static entry => CountValues(entry.Value))
                : value.Items().Sum(CountValues)
        );

    private static IEnumerable<string> FindRepeatedKeys(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().SelectMany(FindRepeatedKeys),
            JsonValueKind.Object => value
                .EnumerateObject()
                .GroupBy(static entry => entry.Name)
                .SelectMany(static entries =>
                    entries.Count() > 1 ? [entries.Key] : FindRepeatedKeys(entries.First().Value)
                ),
            _ => [],
        };
}
