using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// Writes JSON that is also YAML. Each encoder of .NET escapes a character such as an emoji as two surrogates, which
/// YAML does not allow.
/// </summary>
internal static partial class YamlJson
{
    public static string Write(JsonNode json) =>
        Escape()
            .Replace(json.ToJsonString(), static match =>
                match.Length == 2 ? match.Value : Regex.Unescape(match.Value)
            );

    // An escaped backslash must be matched too, because the text after it is not an escape.
    [GeneratedRegex(@"\\\\|\\uD[89AB]..\\uD[C-F]..", RegexOptions.CultureInvariant)]
    private static partial Regex Escape();
}
