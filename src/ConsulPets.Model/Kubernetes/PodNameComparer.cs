namespace ConsulPets.Kubernetes;

/// <summary>Sorts <c>consul-2</c> before <c>consul-10</c>.</summary>
internal sealed class PodNameComparer : IComparer<string>
{
    public static readonly PodNameComparer Instance = new();

    private PodNameComparer() { }

    public int Compare(string? x, string? y)
    {
        (string xStem, long xNumber) = Split(x ?? string.Empty);
        (string yStem, long yNumber) = Split(y ?? string.Empty);
        if (xStem != yStem)
        {
            return string.CompareOrdinal(xStem, yStem);
        }

        return xNumber != yNumber ? xNumber.CompareTo(yNumber) : string.CompareOrdinal(x, y);
    }

    private static (string Stem, long Number) Split(string name)
    {
        int start = name.Length;
        while (start > 0 && char.IsAsciiDigit(name[start - 1]) && name.Length - start < 18)
        {
            start--;
        }

        return start == name.Length
            ? (name, -1)
            : (name[..start], long.Parse(name.AsSpan(start), System.Globalization.CultureInfo.InvariantCulture));
    }
}
