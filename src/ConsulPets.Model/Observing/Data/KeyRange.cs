using System.Text;

namespace ConsulPets.Observing;

/// <summary>The keys with a prefix, or one key. A request can select keys in no other way.</summary>
/// <param name="Start">The prefix or the name.</param>
/// <param name="Count">The number of keys in the range.</param>
internal sealed record KeyRange(string Start, bool IsPrefix, int Count)
{
    // An ingress accepts about 8 kB.
    private const int LongestPath = 6000;

    /// <summary>The start as a part of a URL.</summary>
    public string Path => Escaped(Start);

    public bool Contains(string name) => IsPrefix ? name.StartsWith(Start, StringComparison.Ordinal) : name == Start;

    /// <summary>
    /// Returns the largest range that starts at a key. Null if only a range with other keys, or with too many, can
    /// contain that key.
    /// </summary>
    /// <param name="names">All names, in ordinal order.</param>
    public static KeyRange? At(string[] names, int first, int mostKeys)
    {
        string name = names[first];
        for (
            int length = Math.Max(LengthWithout(first - 1), LengthWithout(first + mostKeys));
            length <= name.Length;
            length++
        )
        {
            string prefix = name[..length];
            if (FitsUrl(prefix))
            {
                return new(
                    prefix,
                    IsPrefix: true,
                    names.Skip(first).TakeWhile(other => other.StartsWith(prefix, StringComparison.Ordinal)).Count()
                );
            }
        }

        return FitsUrl(name) ? new(name, IsPrefix: false, 1) : null;

        // Returns the length of the shortest prefix that another key lacks.
        int LengthWithout(int other) =>
            other < 0 || other >= names.Length ? 0 : name.AsSpan().CommonPrefixLength(names[other]) + 1;
    }

    // A proxy or Consul would turn 'app/.' into 'app/', and return all of its keys. Consul lists a byte that is not
    // UTF-8 as U+FFFD.
    private static bool FitsUrl(string start) =>
        new KeyEntry(start.Replace('%', '_'), []).FitsUrl
        && !start.EnumerateRunes().Any(static letter => letter == Rune.ReplacementChar || Rune.IsControl(letter))
        && Escaped(start).Length <= LongestPath;

    private static string Escaped(string start) => string.Join('/', start.Split('/').Select(Uri.EscapeDataString));
}
