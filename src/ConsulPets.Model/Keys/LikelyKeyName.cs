using System.Text;

namespace ConsulPets.Keys;

/// <summary>Finds names that look like the name that an application reads, but are another key.</summary>
internal static class LikelyKeyName
{
    /// <summary>Returns the name that the user probably means, which for most names is the same.</summary>
    public static string Find(string name)
    {
        string[] segments = RemoveInvisible(name).Trim().Split('/');
        List<string> path = [];
        for (int index = 0; index < segments.Length; index++)
        {
            bool isOuter = index == 0 || index == segments.Length - 1;
            if (segments[index] == ".." && path.Count > 0)
            {
                path.RemoveAt(path.Count - 1);
            }
            else if (segments[index] is not ("." or "..") && (isOuter || segments[index].Length > 0))
            {
                path.Add(segments[index]);
            }
        }

        return string.Join('/', path);
    }

    private static string RemoveInvisible(string name)
    {
        var visible = new StringBuilder(name.Length);
        foreach (char character in name)
        {
            // Emoji, Persian, and Japanese need joiners and wide spaces between their own characters.
            bool isPartOfScript =
                character is '\u200C' or '\u200D' or '\u3000' && visible.Length > 0 && !char.IsAscii(visible[^1]);
            if (isPartOfScript || !InvisibleCharacter.IsInvisible(character))
            {
                visible.Append(character);
            }
            else if (char.IsWhiteSpace(character))
            {
                visible.Append(' ');
            }
        }

        return visible.ToString();
    }
}
