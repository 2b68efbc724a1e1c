using System.Globalization;

namespace ConsulPets;

/// <summary>Finds characters that come along unnoticed when a user pastes a name.</summary>
internal static class InvisibleCharacter
{
    /// <summary>Returns "the invisible character U+0009 (tab)" for the first such character, or null.</summary>
    public static string? Find(string? text) => text?.Where(IsInvisible).Select(Describe).FirstOrDefault();

    public static bool IsInvisible(char character)
    {
        bool isUnusualSpace = character != ' ' && char.IsWhiteSpace(character);
        return isUnusualSpace
            || char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;
    }

    private static string Describe(char character)
    {
        string? name = character switch
        {
            '\t' => " (tab)",
            '\r' or '\n' => " (line break)",
            '\u00A0' => " (no-break space)",
            '\u200B' => " (zero-width space)",
            '\uFEFF' => " (byte order mark)",
            _ => null,
        };
        return FormattableString.Invariant($"the invisible character U+{(int)character:X4}{name}");
    }
}
