using System.Text;

namespace ConsulPets.Observing;

/// <summary>The keys with a prefix, or one key. A request can select keys in no other way.</summary>
/// <param name="Start">The prefix or the name.</param>
/// <param name="Count">The number of keys in the range.</param>
internal sealed record KeyRange(string Start, bool IsPrefix, int Count)
{
    // An ingress accepts about 8 kB.
    private const int MaxPathLength = 6000;

    /// <summary>The start as a part of a URL.</summary>
    public string Path => EscapePath(Start);

    public bool Contains(string name) => IsPrefix ? name.StartsWith(Start, StringComparison.Ordinal) : name == Start;

    /// <summary>Returns the range of one key. Null if a URL cannot name the key.</summary>
    public static KeyRange? ForKey(string name) => FitsUrl(name) ? new KeyRange(name, IsPrefix: false, 1) : null;

    /// <summary>Returns the smallest range with all keys that have a prefix. Its number of keys is unknown.</summary>
    public static KeyRange Around(string prefix)
    {
        prefix = prefix[..Math.Min(prefix.Length, MaxPathLength)];
        while (!FitsUrl(prefix))
        {
            prefix = prefix[..^1];
        }

        return new KeyRange(prefix, IsPrefix: true, Count: 0);
    }

    /// <summary>
    /// Returns the largest range that starts at a key. Null if only a range with other keys, or with too many, can
    /// contain that key.
    /// </summary>
    /// <param name="names">All names, in ordinal order.</param>
    public static KeyRange? FindLargest(string[] names, int startIndex, int maxKeys)
    {
        string name = names[startIndex];
        int minLength = Math.Max(GetExcludingLength(startIndex - 1), GetExcludingLength(startIndex + maxKeys));
        for (int length = minLength; length <= name.Length; length++)
        {
            string prefix = name[..length];
            if (FitsUrl(prefix))
            {
                int keyCount = names
                    .Skip(startIndex)
                    .TakeWhile(key => key.StartsWith(prefix, StringComparison.Ordinal))
                    .Count();
                return new KeyRange(prefix, IsPrefix: true, keyCount);
            }
        }

        return ForKey(name);

        // Returns the length of the shortest prefix that another key lacks.
        int GetExcludingLength(int otherIndex) =>
            otherIndex < 0 || otherIndex >= names.Length ? 0 : name.AsSpan().CommonPrefixLength(names[otherIndex]) + 1;
    }

    // A proxy or Consul would turn 'app/.' into 'app/', and return all of its keys. Consul lists a byte that is not
    // UTF-8 as U+FFFD.
    private static bool FitsUrl(string start) =>
        new KeyEntry(start.Replace('%', '_'), []).FitsUrl
        && !start.EnumerateRunes().Any(static rune => rune == Rune.ReplacementChar || Rune.IsControl(rune))
        && EscapePath(start).Length <= MaxPathLength;

    private static string EscapePath(string start) => string.Join('/', start.Split('/').Select(Uri.EscapeDataString));
}
