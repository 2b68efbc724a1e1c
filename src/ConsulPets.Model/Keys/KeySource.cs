namespace ConsulPets.Keys;

/// <summary>The keys of a folder or a file.</summary>
/// <param name="Prefix">The start of each name, which ends with a slash. Empty if the user has specified none.</param>
/// <param name="Keys">The keys by their full names.</param>
internal sealed record KeySource(string Path, string Prefix, IReadOnlyDictionary<string, KeyEdit> Keys)
{
    /// <summary>The prefixes of the folders that contain nothing at all.</summary>
    public IReadOnlyList<string> EmptyFolders { get; init; } = [];

    /// <summary>Returns the longest text with which all names start.</summary>
    public string GetCommonStart()
    {
        ReadOnlySpan<char> start = Keys.Keys.FirstOrDefault(Prefix);
        foreach (string name in Keys.Keys)
        {
            start = start[..start.CommonPrefixLength(name)];
        }

        return start.ToString();
    }
}
