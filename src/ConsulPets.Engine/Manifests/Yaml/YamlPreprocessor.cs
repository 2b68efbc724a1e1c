using System.Text;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Prepares a text so that YamlDotNet reads it as kubectl does. The positions of characters do not change.
/// </summary>
internal static class YamlPreprocessor
{
    /// <summary>Rejects control characters, and replaces tabs in JSON.</summary>
    public static string Prepare(string text, ManifestErrors errors)
    {
        // YamlDotNet ignores the text after a NUL character.
        int index = text.AsSpan().IndexOfAny(ForbiddenCharacters);
        if (index >= 0)
        {
            int line = text.AsSpan(0, index).Count('\n') + 1;
            int column = index - text.AsSpan(0, index).LastIndexOf('\n');
            throw errors.CreateInvalidError(
                line,
                column,
                FormattableString.Invariant($"the control character U+{(int)text[index]:X4} is not allowed")
            );
        }

        bool isJson = text.AsSpan().TrimStart() is ['{' or '[', ..];
        return isJson && text.Contains('\t', StringComparison.Ordinal) ? ReplaceTabs(text) : text;
    }

    private static readonly System.Buffers.SearchValues<char> ForbiddenCharacters = System.Buffers.SearchValues.Create([
        .. Enumerable
            .Range(0, 0x20)
            .Select(static code => (char)code)
            .Where(static character => character is not ('\t' or '\n' or '\r')),
        '\u007f',
    ]);

    // JSON allows tabs for indentation, and YAML does not. Strings in JSON contain tabs only as \t.
    private static string ReplaceTabs(string text)
    {
        var result = new StringBuilder(text);
        bool isInString = false;
        for (int index = 0; index < text.Length; index++)
        {
            char character = text[index];
            if (isInString && character == '\\')
            {
                index++;
            }
            else if (character == '"')
            {
                isInString = !isInString;
            }
            else if (character == '\t' && !isInString)
            {
                result[index] = ' ';
            }
        }

        return result.ToString();
    }
}
