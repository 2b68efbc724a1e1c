namespace ConsulPets;

internal static class Spelling
{
    /// <summary>
    /// Returns " Did you mean 'consul'?" if one name is the most similar or the only one that contains the text.
    /// Otherwise, returns no text.
    /// </summary>
    public static string DidYouMean(string input, IEnumerable<string> names)
    {
        string text = input.ToLowerInvariant();
        IEnumerable<string> candidates = names
            .Distinct()
            .Where(name => name != input && !HaveDifferentOrdinals(text, name) && IsSimilar(text, name));
        string[]? nearestNames = candidates
            .GroupBy(name => Math.Min(3, Distance(text, name)))
            .MinBy(static group => group.Key)
            ?.ToArray();
        return nearestNames is [var suggestion] ? $" Did you mean '{suggestion}'?" : string.Empty;
    }

    /// <summary>
    /// Returns how many letters must be added, removed, or replaced to get the other text (the Levenshtein distance).
    /// It is exact up to 3.
    /// </summary>
    public static int Distance(string source, string target)
    {
        int difference = Math.Abs(source.Length - target.Length);
        if (difference > 3)
        {
            return difference;
        }

        int[] previousRow = [.. Enumerable.Range(0, target.Length + 1)];
        for (int row = 1; row <= source.Length; row++)
        {
            int[] currentRow = new int[target.Length + 1];
            currentRow[0] = row;
            for (int column = 1; column <= target.Length; column++)
            {
                int substitutionCost = previousRow[column - 1] + (source[row - 1] == target[column - 1] ? 0 : 1);
                currentRow[column] = Math.Min(
                    substitutionCost,
                    Math.Min(previousRow[column], currentRow[column - 1]) + 1
                );
            }

            previousRow = currentRow;
        }

        return previousRow[^1];
    }

    private static bool IsSimilar(string text, string name)
    {
        int maxDistance = Math.Min(2, name.Length / 3);
        bool isPartOfName = text.Length > 2 && name.Contains(text, StringComparison.Ordinal);
        int distance = Distance(text, name);
        bool hasSwappedLetters = distance == 2 && text.Order().SequenceEqual(name.Order());
        return isPartOfName || hasSwappedLetters || distance <= maxDistance;
    }

    // A different ordinal is not a typo, because it means another server.
    private static bool HaveDifferentOrdinals(string first, string second)
    {
        string? firstOrdinal = FindOrdinal(first);
        string? secondOrdinal = FindOrdinal(second);
        return firstOrdinal is not null && secondOrdinal is not null && firstOrdinal != secondOrdinal;
    }

    private static string? FindOrdinal(string name)
    {
        string suffix = name.Split('-')[^1];
        return suffix.Length > 0 && suffix.All(char.IsAsciiDigit) ? suffix : null;
    }
}
