using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Splits Helm values, configuration files, and command lines into single settings.</summary>
internal static partial class SettingReader
{
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    public static IEnumerable<Setting> Read(string path, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .SelectMany(field => Read(Join(path, field.Name), field.Value)),
            JsonValueKind.Array => value.EnumerateArray().SelectMany((item, index) => ReadItem(path, item, index)),
            JsonValueKind.String => ReadText(path, value.GetString()!),
            JsonValueKind.Undefined => [],
            JsonValueKind.Null => [new Setting(path, string.Empty)],
            _ => [new Setting(path, value.GetRawText())],
        };

    /// <summary>Returns the settings of a file in JSON or HCL, and otherwise the text as one setting.</summary>
    public static IEnumerable<Setting> ReadText(string path, string text)
    {
        if (text.TrimStart().StartsWith('{') && ServerConfigText.ParseOrNull(text) is { } json)
        {
            return Read(path, JsonSerializer.SerializeToElement(json));
        }

        bool isHcl = path is "" or "-hcl" || path.EndsWith("extraConfig", StringComparison.Ordinal);
        Setting[] settings = isHcl ? [.. ReadHcl(path, text)] : [];
        return settings.Length > 0 ? settings : [new Setting(path, text)];
    }

    /// <summary>Returns the options and the variables that a command line or a shell script sets.</summary>
    public static IEnumerable<Setting> ReadCommand(IEnumerable<string> arguments)
    {
        string[] words = [.. arguments];
        for (int index = 0; index < words.Length; index++)
        {
            // Without a shell, a value needs no quotation marks.
            Match option = WholeOptionPattern().Match(words[index]);
            IEnumerable<Setting> settings = ReadScript(words[index]);
            if (option.Groups["value"].Success)
            {
                settings = ReadText(option.Groups["name"].Value, option.Groups["value"].Value);
            }
            else if (option.Success && words.ElementAtOrDefault(index + 1) is [not '-', ..] value)
            {
                settings = ReadText(option.Groups["name"].Value, value);
                index++;
            }

            foreach (Setting setting in settings)
            {
                yield return setting;
            }
        }
    }

    /// <summary>
    /// Hides what can be secret in the commands of an object: the values of Consul's options, and each argument of
    /// another program.
    /// </summary>
    /// <param name="consulContainers">The names of the containers that run a program of Consul.</param>
    public static void HideArguments(JsonNode? node, IReadOnlySet<string> consulContainers)
    {
        if (node is JsonArray list)
        {
            list.ToList().ForEach(item => HideArguments(item, consulContainers));
        }
        else if (node is JsonObject container && container.ContainsKey("image") && container["name"] is { } name)
        {
            string[] paths =
            [
                "startupProbe",
                "readinessProbe",
                "livenessProbe",
                "lifecycle.postStart",
                "lifecycle.preStop",
            ];
            IEnumerable<JsonObject> actions = paths.SelectMany(path => container.ObjectsAt($"{path}.exec"));
            foreach (JsonObject action in actions.Prepend(container))
            {
                HideCommand(action, consulContainers.Contains($"{name}"));
            }
        }
        else if (node is JsonObject map)
        {
            map.ToList().ForEach(field => HideArguments(field.Value, consulContainers));
        }
    }

    private static void HideCommand(JsonObject action, bool isConsul)
    {
        JsonNode[] arguments =
        [
            .. (action["command"] as JsonArray ?? []).OfType<JsonNode>(),
            .. (action["args"] as JsonArray ?? []).OfType<JsonNode>(),
        ];
        string[] hiddenValues =
        [
            .. ReadCommand(arguments.Select(static argument => $"{argument}"))
                .Where(static setting => !setting.IsVisible)
                .Select(static setting => setting.Value!)
                .OrderByDescending(static value => value.Length),
        ];
        foreach (JsonNode argument in arguments)
        {
            string text = isConsul ? $"{argument}" : SecretPatterns.Hidden;
            foreach (string value in hiddenValues)
            {
                text = Regex.Replace(text, $@"(?<![\w\[-]){Regex.Escape(value)}(?![\w-])", SecretPatterns.Hidden);
            }

            argument.ReplaceWith(JsonValue.Create(text));
        }
    }

    private static IEnumerable<Setting> ReadScript(string script) =>
        OptionPattern()
            .Matches(script)
            .SelectMany(static match =>
                match.Groups["value"].Success
                    ? ReadText(match.Groups["name"].Value, match.Groups["value"].Value)
                    : [new Setting(match.Groups["name"].Value, null)]
            );

    private static IEnumerable<Setting> ReadItem(string path, JsonElement item, int index) =>
        Read(item.ValueKind == JsonValueKind.Object ? FormattableString.Invariant($"{path}[{index}]") : path, item);

    private static IEnumerable<Setting> ReadHcl(string path, string text)
    {
        var blocks = new Stack<string>([path]);
        string name = string.Empty;
        foreach (Match token in HclPattern().Matches(text))
        {
            if (token.Groups["name"].Success)
            {
                name = token.Groups["name"].Value;
            }
            else if (token.Groups["value"].Success)
            {
                yield return new Setting(Join(blocks.Peek(), name), token.Groups["value"].Value);
            }
            else if (token.Value == "{")
            {
                blocks.Push(Join(blocks.Peek(), name));
            }
            else if (token.Value == "}" && blocks.Count > 1)
            {
                blocks.Pop();
            }
        }
    }

    private static string Join(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    [GeneratedRegex(@"\A(?<name>--?[a-z][\w-]{2,})(=(?<value>.*))?\z", Options | RegexOptions.Singleline)]
    private static partial Regex WholeOptionPattern();

    [GeneratedRegex(
        """(?<![^\s;])((?<name>--?[a-z][\w-]{2,})(=|[ \t]+(?![-\\\s;|&><])|(?!\S))|(?<name>[A-Z_][A-Z0-9_]+)=)"""
            + """("(?<value>(\\.|[^"\\])*)"|'(?<value>[^']*)'|(?<value>[^\s;]+))?""",
        Options
    )]
    private static partial Regex OptionPattern();

    // A comment, a name, a value, or a brace. In a script, quotation marks can have a backslash.
    [GeneratedRegex(
        """(#|//).*|/\*[\s\S]*?\*/|(?<name>\b[a-z_]\w*)(?=\s*[={])|\\?"(?<value>(\\[^"]|[^"\\])*)\\?"|"""
            + """(?<value>-?\b\d+\b|\btrue\b|\bfalse\b)|[{}]""",
        Options
    )]
    private static partial Regex HclPattern();
}
