using System.Text.RegularExpressions;
using System.Xml;

namespace ConsulPets.HelpBuilder.Checks;

/// <summary>Checks each line of a page, including code.</summary>
internal static partial class LineChecks
{
    public static IEnumerable<Problem> Check(string path, string text)
    {
        string[] lines = text.ReplaceLineEndings("\n").Split('\n');
        for (int index = 0; index < lines.Length; index++)
        {
            Match placeholder = PlaceholderPattern().Match(lines[index]);
            if (placeholder.Success)
            {
                yield return new Problem(
                    path,
                    index + 1,
                    $"'{placeholder.Value}' is a placeholder; replace it with text"
                );
            }

            if (HasControlCharacter(lines[index]))
            {
                yield return new Problem(path, index + 1, "the line has a character that is invalid in XML; remove it");
            }
        }
    }

    private static bool HasControlCharacter(string line) =>
        line.Any(character => !char.IsSurrogate(character) && !XmlConvert.IsXmlChar(character));

    [GeneratedRegex(@"\{\{|\bTODO\b")]
    private static partial Regex PlaceholderPattern();
}
