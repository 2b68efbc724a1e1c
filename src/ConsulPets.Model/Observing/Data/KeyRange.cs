namespace ConsulPets.Observing;

/// <summary>The keys with a prefix, or one key. Consul has no pages, and builds each response in memory, so a list of all values could exhaust that.</summary>
/// <param name="Start">The prefix or the name. It needs no escaping in a URL.</param>
internal sealed record KeyRange(string Start, bool IsPrefix)
{
    private const int Parts = 10;
    private const int FewKeys = 32;

    /// <summary>Returns ranges that contain each key once. Each has at most a tenth of the keys, if the keys are many and their names allow it.</summary>
    public static IReadOnlyList<KeyRange> Covering(IEnumerable<string> names)
    {
        string[] sorted = [.. names];
        Array.Sort(sorted, StringComparer.Ordinal);
        int most = Math.Max(FewKeys, sorted.Length / Parts);
        var ranges = new List<KeyRange>();
        var open = new Stack<(string Prefix, ArraySegment<string> Keys)>([(string.Empty, sorted)]);
        while (open.TryPop(out (string Prefix, ArraySegment<string> Keys) group))
        {
            if (group.Keys.Count <= most || Split(group.Prefix, group.Keys) is not { } parts)
            {
                ranges.Add(new(group.Prefix, IsPrefix: true));
                continue;
            }

            if (group.Keys[0] == group.Prefix)
            {
                ranges.Add(new(group.Prefix, IsPrefix: false));
            }

            parts.ForEach(open.Push);
        }

        return ranges;
    }

    // Returns the keys by their next character. Null if Consul or a proxy could reject or change one of the new prefixes.
    private static List<(string Prefix, ArraySegment<string> Keys)>? Split(string prefix, ArraySegment<string> keys)
    {
        var parts = new List<(string, ArraySegment<string>)>();
        for (int start = keys[0] == prefix ? 1 : 0, end = start; start < keys.Count; start = end)
        {
            char next = keys[start][prefix.Length];
            bool followsName = prefix is [.., not ('/' or '.')];
            if (!char.IsAsciiLetterOrDigit(next) && next is not ('-' or '_') && !(next is '/' or '.' && followsName))
            {
                return null;
            }

            while (end < keys.Count && keys[end][prefix.Length] == next)
            {
                end++;
            }

            parts.Add((prefix + next, keys[start..end]));
        }

        return parts;
    }
}
