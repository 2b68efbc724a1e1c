namespace ConsulPets;

internal static class Spelling
{
    /// <summary>
    /// Returns " Did you mean 'consul'?" if one name is the most similar or the only one that contains the text.
    /// Otherwise, returns no text.
    /// </summary>
    public static string DidYouMean(string typed, IEnumerable<string> names)
    {
        string text = typed.ToLowerInvariant();
        string[]? nearest = names
            .Distinct()
            // Another number is another server.
            .Where(name => name != typed && (number(text) is not { } wanted || (number(name) ?? wanted) == wanted))
            .Where(name =>
                Distance(text, name) <= Math.Min(2, name.Length / 3)
                || (text.Length > 2 && name.Contains(text, StringComparison.Ordinal))
            )
            .GroupBy(name => Math.Min(3, Distance(text, name)))
            .MinBy(static same => same.Key)
            ?.ToArray();
        return nearest is [var only] ? $" Did you mean '{only}'?" : string.Empty;

        static string? number(string name) =>
            name.Split('-')[^1] is [_, ..] end && end.All(char.IsAsciiDigit) ? end : null;
    }

    /// <summary>
    /// Returns how many letters must be added, removed, or replaced to get the other text (the Levenshtein distance).
    /// It is exact up to 3.
    /// </summary>
    public static int Distance(string one, string other)
    {
        if (Math.Abs(one.Length - other.Length) is > 3 and int difference)
        {
            return difference;
        }

        int[] previous = [.. Enumerable.Range(0, other.Length + 1)];
        for (int row = 1; row <= one.Length; row++)
        {
            int[] current = new int[other.Length + 1];
            current[0] = row;
            for (int column = 1; column <= other.Length; column++)
            {
                int replaced = previous[column - 1] + (one[row - 1] == other[column - 1] ? 0 : 1);
                current[column] = Math.Min(replaced, Math.Min(previous[column], current[column - 1]) + 1);
            }

            previous = current;
        }

        return previous[^1];
    }
}
