using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>Turns the errors of YamlDotNet into messages for users, and corrects positions that are wrong.</summary>
internal static partial class SyntaxErrorTranslator
{
    // The first phrase that the library's message contains determines the problem (YamlDotNet, Scanner and Parser).
    private static readonly (string Phrase, string Problem)[] Problems =
    [
        (
            "unknown escape character",
            "YAML does not support the escape sequence after '\\', so use single quotation marks or '\\\\'"
        ),
        ("hexadecimal", "'\\x', '\\u', and '\\U' require 2, 4, or 8 hexadecimal digits"),
        ("Unicode", "the escape sequence is not a valid character"),
        ("quoted scalar", UnclosedQuotation),
        (
            "invalid mapping",
            "a ':' is not allowed here, so correct the indentation or put the value in quotation marks"
        ),
        ("cannot start any token", "this character cannot begin a value without quotation marks"),
        ("expected ':'", "expected 'key: value'"),
        ("'-' indicator", "expected a list item, '- ', or the end of the list"),
        ("expected key", "expected a key with the same indentation as the others"),
        ("<document start>", "expected '---' or the end of the text"),
        ("node content", "expected a value"),
        ("block scalar", "the indentation of this text block is invalid"),
        ("tag", "the tag is invalid"),
        ("anchor", "the name of the anchor or alias is invalid"),
        ("directive", "the directive is invalid"),
        ("flow", "a list or mapping is not closed, or a comma is missing"),
    ];

    private const string UnclosedQuotation = "the quotation mark is not closed";

    public static ConsulPetsException Translate(
        string text,
        ManifestErrors errors,
        long line,
        long column,
        string message,
        long lastLine
    )
    {
        string[] lines = ReadLines(text, lastLine, Math.Max(line, lastLine) + 1);
        for (int index = 0; index < lines.Length; index++)
        {
            int templateIndex = lines[index].IndexOf("{{", StringComparison.Ordinal);
            if (templateIndex >= 0)
            {
                return errors.CreateNotRenderedError(lastLine + index, templateIndex + 1);
            }

            Match space = SpaceAfterKeyPattern().Match(lines[index]);
            if (InvisibleCharacter.Find(space.Value) is { } character)
            {
                return errors.CreateInvalidError(lastLine + index, space.Index + 1, $"{character} must be a space");
            }

            string indentation = lines[index][..^lines[index].TrimStart().Length];
            int tabIndex = indentation.IndexOf('\t', StringComparison.Ordinal);
            if (tabIndex >= 0 && message.Contains(" tab ", StringComparison.Ordinal))
            {
                return errors.CreateInvalidError(
                    lastLine + index,
                    tabIndex + 1,
                    "YAML does not allow a tab for indentation, so use spaces"
                );
            }
        }

        // The next quotation mark closes an unclosed one and opens another string. So the library reports a later line.
        if (FindUnclosedQuotation(text, Math.Max(line, lastLine)) is { } quotation)
        {
            return errors.CreateInvalidError(quotation.Line, quotation.Column, UnclosedQuotation);
        }

        string? problem = Problems
            .FirstOrDefault(entry => message.Contains(entry.Phrase, StringComparison.Ordinal))
            .Problem;
        return errors.CreateInvalidError(
            Math.Max(line, 1),
            Math.Max(column, 1),
            problem ?? "the text is not valid YAML"
        );
    }

    private static (long Line, long Column)? FindUnclosedQuotation(string text, long lastLine)
    {
        (long, long)? position = null;
        string[] lines = ReadLines(text, 1, lastLine);
        for (int index = 0; index < lines.Length; index++)
        {
            Match match = QuotedValuePattern().Match(lines[index]);
            if (match.Success && !match.Groups["closed"].Success)
            {
                position = (index + 1, match.Groups["mark"].Index + 1);
            }
        }

        return position;
    }

    private static string[] ReadLines(string text, long firstLine, long lastLine)
    {
        var lines = new List<string>();
        using var reader = new StringReader(text);
        for (long number = 1; number <= lastLine && reader.ReadLine() is { } line; number++)
        {
            if (number >= firstLine)
            {
                lines.Add(line);
            }
        }

        return [.. lines];
    }

    [GeneratedRegex(
        """^\s*(- +)*([A-Za-z0-9_./-]+: +)?(?<mark>["'])(?<closed>.*?\k<mark>)?""",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex QuotedValuePattern();

    [GeneratedRegex(@"(?<=^[ -]*[\w./-]+:)[^ \t]", RegexOptions.CultureInvariant)]
    private static partial Regex SpaceAfterKeyPattern();
}
