using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>Reads settings as people write them. Errors contain no values, because these can be secret.</summary>
internal static partial class ServerConfigText
{
    private const string Example =
        "Specify a hashtable, a JSON object, or a JSON file, for example: -ServerConfig @{ log_level = 'DEBUG' }";
    private const string Reduce = "Specify only the settings of the servers.";
    private const int MaxLength = 1024 * 1024; // As in a ConfigMap.
    private const int MaxValues = 10_000;

    public static JsonDocumentOptions Tolerant =>
        new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public static string PositionOf(JsonException error) =>
        FormattableString.Invariant($"line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}");

    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static async Task<JsonObject> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return Parse(await Task.Run(() => UserFile.ReadText(path, MaxLength), cancellationToken), path);
        }
        catch (Exception exception) when (UserFile.IsProblem(exception))
        {
            throw UserFile.Unreadable(ErrorId.ServerConfigInvalid, path, Example, exception);
        }
    }

    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static JsonObject Parse(string text, string? path = null)
    {
        text = text.Length <= MaxLength ? text : throw Invalid("It is larger than the limit of 1 MiB.", Reduce);
        if (text.AsSpan().ContainsAny('\uFFFD', '\0'))
        {
            throw Invalid("It is not valid UTF-8.", "Save the file as UTF-8.");
        }

        try
        {
            using var document = JsonDocument.Parse(text.TrimStart('\uFEFF'), Tolerant);
            JsonElement root = document.RootElement;
            return root.ValueKind != JsonValueKind.Object
                    ? throw Invalid($"It is {FileKind.Of(text)?.Name ?? "not a JSON object"}.", Example)
                : Count(root) > MaxValues ? throw Invalid($"It has more than {MaxValues} values.", Reduce)
                : RepeatedKeys(root).FirstOrDefault() is { } key
                    ? throw Invalid($"The key '{key}' is used twice.", "Remove one of them.")
                : JsonSerializer.SerializeToNode(root)!.AsObject();
        }
        catch (Exception exception)
            when (exception is InvalidOperationException or JsonException { InnerException: InvalidOperationException })
        {
            throw Invalid("An escape sequence is not valid in UTF-8.", "Write the character itself.");
        }
        catch (JsonException exception)
        {
            throw Hcl().IsMatch(text) ? Invalid("It is HCL, and only JSON is supported.", Example)
            : exception.Message.Contains("depth of 64", StringComparison.Ordinal)
                ? Invalid("It is nested more than 64 levels deep.", Reduce)
            : FileKind.Of(text) is { } kind && kind != FileKind.Settings ? Invalid($"It is {kind.Name}.", Example)
            : Invalid($"It is not valid JSON at {PositionOf(exception)}.", Example);
        }

        ConsulPetsException Invalid(string problem, string action) =>
            new(
                ErrorId.ServerConfigInvalid,
                $"Cannot read {(path is null ? "the value of -ServerConfig" : $"the file '{path}'")}. {problem}",
                action,
                path ?? "ServerConfig"
            );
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

    private static int Count(JsonElement value) =>
        1
        + (
            value.ValueKind == JsonValueKind.Object
                ? value.EnumerateObject().Sum(static entry => Count(entry.Value))
                : value.Items().Sum(Count)
        );

    private static IEnumerable<string> RepeatedKeys(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Array => value.EnumerateArray().SelectMany(RepeatedKeys),
            JsonValueKind.Object => value
                .EnumerateObject()
                .GroupBy(static entry => entry.Name)
                .SelectMany(static same => same.Count() > 1 ? [same.Key] : RepeatedKeys(same.First().Value)),
            _ => [],
        };

    [GeneratedRegex("""^[ \t]*"?\w+"?[ \t]*[={]""", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Hcl();
}
