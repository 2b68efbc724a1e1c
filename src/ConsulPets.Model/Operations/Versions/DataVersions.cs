namespace ConsulPets.Operations;

/// <summary>The versions with which servers have registered in the data on some volumes.</summary>
/// <param name="Seen">
/// All of them. The Raft log keeps the entries of earlier versions, also of one that was rolled back.
/// </param>
/// <param name="Last">The version that ran last. Null if the data does not show the order.</param>
internal sealed record DataVersions(IReadOnlyList<Version> Seen, Version? Last)
{
    /// <summary>
    /// Marks the versions of a volume that are not in the order of time, because they come from the pages of raft.db.
    /// </summary>
    public const string Unordered = "unordered";

    public Version Newest => Seen.Max()!;

    /// <summary>Reads one list of words for each volume. Returns null if none has a version.</summary>
    public static DataVersions? Parse(IEnumerable<string> volumes)
    {
        DataVersions[] all = [.. volumes.Select(OfVolume).Where(static versions => versions.Seen.Count > 0)];
        Version[] seen = [.. all.SelectMany(static versions => versions.Seen).Distinct().Order()];

        // A volume from before a resize can have older data.
        Version? last = all.Max(static versions => versions.Last);
        return seen.Length == 0
            ? null
            : new(seen, all.Any(versions => versions.Last is null && versions.Newest > last) ? null : last);
    }

    private static DataVersions OfVolume(string output)
    {
        string[] words = output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Version[] seen =
        [
            .. words
                .Select(static word => Version.TryParse(word, out Version? version) ? version : null)
                .OfType<Version>(),
        ];
        return new(seen, words.Contains(Unordered) && seen.Distinct().Count() > 1 ? null : seen.LastOrDefault());
    }
}
