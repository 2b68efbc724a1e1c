namespace ConsulPets.Operations;

/// <summary>The versions with which servers have registered in the data on some volumes.</summary>
/// <param name="All">
/// All of them. The Raft log keeps the entries of earlier versions, also of one that was rolled back.
/// </param>
/// <param name="Last">The version that ran last. Null if the data does not show the order.</param>
internal sealed record DataVersions(IReadOnlyList<Version> All, Version? Last)
{
    /// <summary>
    /// Marks the versions of a volume that are not in the order of time, because they come from the pages of raft.db.
    /// </summary>
    public const string Unordered = "unordered";

    private const string Acls = "acls";

    /// <summary>Whether servers with ACLs have written the data.</summary>
    public bool HasAcls { get; init; }

    public Version Newest => All.Max()!;

    /// <summary>Reads one list of words for each volume. Returns null if none has a version.</summary>
    public static DataVersions? Parse(IEnumerable<string> volumes)
    {
        DataVersions[] versionsByVolume =
        [
            .. volumes.Select(ParseVolume).Where(static versions => versions.All.Count > 0),
        ];
        Version[] allVersions = [.. versionsByVolume.SelectMany(static versions => versions.All).Distinct().Order()];

        // A volume from before a resize can have older data.
        Version? lastVersion = versionsByVolume.Max(static versions => versions.Last);
        if (allVersions.Length == 0)
        {
            return null;
        }

        IEnumerable<DataVersions> unorderedVolumes = versionsByVolume.Where(static versions => versions.Last is null);
        bool isOrderUnknown = lastVersion is null || unorderedVolumes.Any(versions => versions.Newest > lastVersion);
        return new DataVersions(allVersions, isOrderUnknown ? null : lastVersion)
        {
            HasAcls = versionsByVolume.Any(static versions => versions.HasAcls),
        };
    }

    private static DataVersions ParseVolume(string output)
    {
        string[] words = output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        Version[] allVersions =
        [
            .. words
                .Select(static word => Version.TryParse(word, out Version? version) ? version : null)
                .OfType<Version>(),
        ];
        bool isOrderUnknown = words.Contains(Unordered) && allVersions.Distinct().Count() > 1;
        return new DataVersions(allVersions, isOrderUnknown ? null : allVersions.LastOrDefault())
        {
            HasAcls = words.Contains(Acls),
        };
    }
}
