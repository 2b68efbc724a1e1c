using System.Text;
using System.Text.Unicode;

namespace ConsulPets.Keys;

/// <summary>Compares two values of a key line by line, without the secrets that the module recognizes.</summary>
internal static class KeyLines
{
    // A longer value takes too long to search for secrets. Its start alone can contain half of a private key.
    private const int MaxBytes = 128 * 1024;

    // The table for the common lines has one cell for each pair of lines.
    private const long MaxCells = 4_000_000;

    /// <summary>Returns whether a part of a key's name says that the whole value is a secret.</summary>
    public static bool HasSecretName(string name) =>
        name.Split('/')
            .Any(static part => SecretPatterns.IsSecretName(part.TrimEnd('s')) || SecretPatterns.IsSecretName(part));

    /// <summary>
    /// Returns the removed lines after "- ", the added lines after "+ ", and each other difference in parentheses.
    /// </summary>
    /// <param name="currentKey">Null if the key does not exist in Consul.</param>
    public static IReadOnlyList<string> Compare(KeyEdit edit, KeyEntry? currentKey)
    {
        byte[] oldValue = currentKey?.Value ?? [];
        byte[] newValue = edit.Value ?? [];
        List<string> lines = oldValue.AsSpan().SequenceEqual(newValue)
            ? []
            : CompareValues(edit.Name, oldValue, newValue);
        ulong oldFlags = currentKey?.Flags ?? 0;
        if (edit.Flags is { } newFlags && newFlags != oldFlags)
        {
            lines.Add(FormattableString.Invariant($"(the flags change from {oldFlags} to {newFlags})"));
        }

        return lines;
    }

    private static List<string> CompareValues(string name, byte[] oldValue, byte[] newValue)
    {
        if (HasSecretName(name))
        {
            return ["(the value is hidden)"];
        }

        if (IsBinary(oldValue) || IsBinary(newValue))
        {
            return ["(the value is binary)"];
        }

        if (Math.Max(oldValue.Length, newValue.Length) > MaxBytes)
        {
            return ["(the value is too large to show)"];
        }

        // A secret can span several lines, so it is hidden before the text is split.
        List<string> oldSecrets = [];
        List<string> newSecrets = [];
        List<string> lines = CompareLines(ReadLines(oldValue, oldSecrets), ReadLines(newValue, newSecrets));
        bool bothHaveSecrets = oldSecrets.Count > 0 && newSecrets.Count > 0;
        if ((bothHaveSecrets || lines.Count == 0) && !oldSecrets.SequenceEqual(newSecrets))
        {
            lines.Add("(hidden text differs)");
        }

        return lines.Count > 0 ? lines : ["(only line breaks or invisible characters differ)"];
    }

    private static bool IsBinary(byte[] value) => !Utf8.IsValid(value) || value.AsSpan().Contains((byte)0);

    private static string[] ReadLines(byte[] value, List<string> secrets)
    {
        string text = SecretPatterns.Hide(Encoding.UTF8.GetString(value), secrets.Add);
        string[] lines = text.ReplaceLineEndings("\n").Split('\n');
        return lines[^1].Length == 0 ? lines[..^1] : lines;
    }

    private static List<string> CompareLines(string[] oldLines, string[] newLines)
    {
        int start = oldLines.AsSpan().CommonPrefixLength(newLines);
        int end = oldLines
            .Skip(start)
            .Reverse()
            .Zip(newLines.Skip(start).Reverse())
            .TakeWhile(static pair => pair.First == pair.Second)
            .Count();
        oldLines = oldLines[start..^end];
        newLines = newLines[start..^end];
        if ((long)oldLines.Length * newLines.Length > MaxCells)
        {
            return ["(too many lines differ to show them)"];
        }

        int[][] commonCounts = CountCommonLines(oldLines, newLines);
        List<string> lines = [];
        (int oldIndex, int newIndex) = (0, 0);
        while (oldIndex < oldLines.Length && newIndex < newLines.Length)
        {
            if (oldLines[oldIndex] == newLines[newIndex])
            {
                oldIndex++;
                newIndex++;
            }
            else if (commonCounts[oldIndex + 1][newIndex] >= commonCounts[oldIndex][newIndex + 1])
            {
                lines.Add($"- {oldLines[oldIndex++]}");
            }
            else
            {
                lines.Add($"+ {newLines[newIndex++]}");
            }
        }

        lines.AddRange(oldLines.Skip(oldIndex).Select(static line => $"- {line}"));
        lines.AddRange(newLines.Skip(newIndex).Select(static line => $"+ {line}"));
        return lines;
    }

    // For each pair of positions, returns the length of the longest common subsequence of the remaining lines.
    private static int[][] CountCommonLines(string[] oldLines, string[] newLines)
    {
        int[][] counts = [.. Enumerable.Range(0, oldLines.Length + 1).Select(_ => new int[newLines.Length + 1])];
        for (int oldIndex = oldLines.Length - 1; oldIndex >= 0; oldIndex--)
        {
            for (int newIndex = newLines.Length - 1; newIndex >= 0; newIndex--)
            {
                counts[oldIndex][newIndex] =
                    oldLines[oldIndex] == newLines[newIndex]
                        ? counts[oldIndex + 1][newIndex + 1] + 1
                        : Math.Max(counts[oldIndex + 1][newIndex], counts[oldIndex][newIndex + 1]);
            }
        }

        return counts;
    }
}
