using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Splits Helm values and configuration files into single settings.</summary>
internal static partial class SettingReader
{
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <param name="defaults">A value that equals its default is left out. A list counts as one value.</param>
    public static IEnumerable<Setting> Read(string path, JsonElement value, JsonElement defaults = default) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => value
                .EnumerateObject()
                .SelectMany(field => Read(Join(path, field.Name), field.Value, defaults.Find(field.Name) ?? default)),
            _ when value.ValueKind == defaults.ValueKind && $"{value}" == $"{defaults}" => [],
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

    // A comment, a name, a value, or a brace. In a script, quotation marks can have a backslash.
    [GeneratedRegex(
        """(#|//).*|/\*[\s\S]*?\*/|(?<name>\b[a-z_]\w*)(?=\s*[={])|\\?"(?<value>(\\[^"]|[^"\\])*)\\?"|"""
            + """(?<value>-?\b\d+\b|\btrue\b|\bfalse\b)|[{}]""",
        Options
    )]
    private static partial Regex HclPattern();
}
