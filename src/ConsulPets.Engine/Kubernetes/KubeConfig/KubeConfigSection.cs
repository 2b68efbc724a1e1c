using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// A mapping in a kubeconfig file. It knows its origin, so that paths are relative to the right file, and errors name
/// the file and the key.
/// </summary>
/// <param name="Owner">The entry that the mapping is part of, for example <c>user 'jane'</c>.</param>
/// <param name="Context">The context for which the mapping is read.</param>
internal sealed record KubeConfigSection(
    string File,
    YamlMappingNode Node,
    string? Owner = null,
    string? Context = null
)
{
    public IEnumerable<string> Keys => Node.Children.Keys.Select(static key => key.ToString());

    public static KubeConfigSection Read(string path)
    {
        var file = new KubeConfigSection(path, []);
        var yaml = new YamlStream();
        string text = string.Empty;
        try
        {
            text = UserFile.ReadText(path);
            yaml.Load(
                new LimitedParser(
                    text,
                    (mark, problem) => file.CreateError($"{FormatPosition(mark)}: {problem}"),
                    problem => file.CreateError(problem)
                )
            );
        }
        catch (YamlException exception)
        {
            throw file.CreateError(
                $"{FormatPosition(exception.Start)}: {exception.Message.TrimEnd('.')}{FindPasteHint(text)}"
            );
        }
        catch (Exception exception) when (exception is InvalidOperationException or ArgumentException)
        {
            // YamlDotNet throws these without a position, for example if a bracket is not closed.
            throw file.CreateError($"the text is not valid YAML{FindPasteHint(text)}");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw file.CreateError(Directory.Exists(path) ? "it is a folder" : exception.Message);
        }

        return yaml.Documents.Count == 0 || IsNull(yaml.Documents[0].RootNode)
            ? file
            : file.Section("the content", yaml.Documents[0].RootNode);
    }

    public KubeConfigSection? Section(string key) => Find(Node, key) is { } value ? Section(key, value) : null;

    public IEnumerable<KubeConfigSection> Sections(string key) =>
        Items(key).Select(item => Section($"an item of {key}", item));

    /// <summary>Returns a value; null if it is missing or empty.</summary>
    public string? Text(string key) =>
        Find(Node, key) is { } value && Text(key, value) is { Length: > 0 } text ? text : null;

    public string RequireText(string key) => Text(key) ?? throw CreateKeyError(key, "is missing");

    public string[] Texts(string key) => [.. Items(key).Select(item => Text(key, item))];

    // kubectl reads YAML 1.1, which has more words for true and false.
    public bool Flag(string key) =>
        Text(key)?.ToLowerInvariant() switch
        {
            "true" or "yes" or "y" or "on" => true,
            "false" or "no" or "n" or "off" or null => false,
            _ => throw CreateKeyError(key, "must be true or false"),
        };

    public string FullPath(string path) =>
        path.Contains('\0', StringComparison.Ordinal)
            ? throw CreateError("a path contains a null character")
            : Path.GetFullPath(path, Path.GetDirectoryName(File)!);

    public JsonNode? Json(string key) => Find(Node, key) is { } value ? Json(value, 0) : null;

    /// <summary>
    /// Returns the key with the suffix <c>-data</c> if it has a value, because it takes precedence over the file.
    /// </summary>
    public string GetEffectiveKey(string key) => Text($"{key}-data") is null ? key : $"{key}-data";

    /// <summary>Returns a certificate or a key, which is embedded or in a file; null if there is none.</summary>
    public string? ReadPem(string key)
    {
        string effectiveKey = GetEffectiveKey(key);
        string? value = Text(effectiveKey);
        if (value is "DATA+OMITTED" or "REDACTED")
        {
            throw CreateRedactedError(effectiveKey);
        }

        if (value is null)
        {
            return null;
        }

        try
        {
            return effectiveKey == key
                ? PemText.Read(FullPath(value))
                : PemText.FromBytes(Convert.FromBase64String(value));
        }
        catch (FormatException)
        {
            throw CreateKeyError(effectiveKey, "is not valid base64");
        }
        catch (InvalidTextException) when (effectiveKey != key)
        {
            throw CreateKeyError(effectiveKey, "is neither PEM nor DER");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The value must not appear in the message if it is a private key. "LS0t" is the start of PEM in base64.
            if (value.Contains("-----", StringComparison.Ordinal) || value.StartsWith("LS0t", StringComparison.Ordinal))
            {
                throw CreateKeyError(
                    key,
                    "must be the path of a file",
                    $"To embed the content, use {key}-data with base64."
                );
            }

            if (!OperatingSystem.IsWindows() && value.Contains('\\', StringComparison.Ordinal))
            {
                throw CreateKeyError(
                    key,
                    $"is the Windows path '{value}'",
                    "Correct the path. To embed the files instead, run on Windows: kubectl config view --flatten"
                );
            }

            throw CreateKeyError(key, $"names the file '{value}', which cannot be read: {exception.Message}");
        }
    }

    public ConsulPetsException CreateRedactedError(string key) =>
        CreateKeyError(
            key,
            "is a placeholder of kubectl",
            Advice.Run("To copy a kubeconfig with its credentials", $"kubectl config view --raw")
        );

    public ConsulPetsException CreateKeyError(string key, string problem, Advice? action = null) =>
        CreateError(Owner is null ? $"{key} {problem}" : $"{key} of {Owner} {problem}", action);

    public ConsulPetsException CreateError(string problem, Advice? action = null)
    {
        string contextSuffix = Context is null ? string.Empty : $" for context '{Context}'";
        return new ConsulPetsException(
            ErrorId.KubeConfigInvalid,
            $"Cannot use the kubeconfig '{File}'{contextSuffix}: {problem.TrimEnd('.')}.",
            action ?? "Correct the file, or specify another with -KubeConfig.",
            File
        )
        {
            EndsCommand = true,
        };
    }

    private KubeConfigSection Section(string key, YamlNode value) =>
        this with
        {
            Node = value as YamlMappingNode ?? throw CreateTypeError(key, value, "a mapping"),
        };

    private string Text(string key, YamlNode value)
    {
        YamlScalarNode scalar = value as YamlScalarNode ?? throw CreateTypeError(key, value, "text");
        return scalar.Value ?? string.Empty;
    }

    private IEnumerable<YamlNode> Items(string key)
    {
        if (Find(Node, key) is not { } value)
        {
            return [];
        }

        YamlSequenceNode list = value as YamlSequenceNode ?? throw CreateTypeError(key, value, "a list");
        return list.Where(static item => !IsNull(item));
    }

    // The key "<<" merges other mappings.
    private static YamlNode? Find(YamlNode node, string key)
    {
        if (node is not YamlMappingNode map)
        {
            return null;
        }

        if (map.Children.TryGetValue(key, out YamlNode? value))
        {
            return IsNull(value) ? null : value;
        }

        if (!map.Children.TryGetValue("<<", out YamlNode? mergeValue))
        {
            return null;
        }

        IList<YamlNode> mappings = mergeValue is YamlSequenceNode list ? list.Children : [mergeValue];
        return mappings.Select(mapping => Find(mapping, key)).FirstOrDefault(static result => result is not null);
    }

    private JsonNode? Json(YamlNode node, int depth) =>
        node switch
        {
            _ when depth > 32 => throw CreateError($"{FormatPosition(node.Start)}: the values are nested too deeply"),
            _ when IsNull(node) => null,
            YamlMappingNode map => new JsonObject(
                map.Select(pair => KeyValuePair.Create(pair.Key.ToString(), Json(pair.Value, depth + 1)))
            ),
            YamlSequenceNode list => new JsonArray([.. list.Select(item => Json(item, depth + 1))]),
            YamlScalarNode { Style: ScalarStyle.Plain } scalar when bool.TryParse(scalar.Value, out bool flag) =>
                JsonValue.Create(flag),
            YamlScalarNode { Style: ScalarStyle.Plain } scalar when long.TryParse(scalar.Value, out long number) =>
                JsonValue.Create(number),
            _ => JsonValue.Create(node.ToString()),
        };

    // The parser often reports another line for these. The line itself is not quoted, because it can contain a secret.
    private static string? FindPasteHint(string text)
    {
        string[] lines = text.Split('\n');
        for (int index = 0; index < lines.Length; index++)
        {
            if (FindPasteMistake(lines[index]) is { } problem)
            {
                return FormattableString.Invariant($". Probable cause: line {index + 1} {problem}");
            }
        }

        return null;
    }

    private static string? FindPasteMistake(string line)
    {
        if (line.StartsWith("```", StringComparison.Ordinal))
        {
            return "is a Markdown code fence";
        }

        if (line.Contains('\u00a0', StringComparison.Ordinal))
        {
            return "contains a no-break space";
        }

        return line.TrimStart(' ').StartsWith('\t') ? "is indented with a tab" : null;
    }

    private static bool IsNull(YamlNode node) =>
        node is YamlScalarNode { Style: ScalarStyle.Plain, Value: null or "" or "~" or "null" or "Null" or "NULL" };

    private static string FormatPosition(Mark mark) =>
        FormattableString.Invariant($"line {mark.Line}, column {mark.Column}");

    private ConsulPetsException CreateTypeError(string key, YamlNode value, string expectedType) =>
        CreateKeyError(key, $"must be {expectedType} ({FormatPosition(value.Start)})");
}
