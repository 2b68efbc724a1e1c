namespace ConsulPets.Diagnostics;

/// <summary>Describes the objects of a release. Objects with the same remarks share a line.</summary>
internal static class ReleaseFacts
{
    private const int MaxNames = 8;
    private const int MaxNamesOfKind = 3;

    public static IEnumerable<Fact> Describe(IEnumerable<ReleaseObject> objects)
    {
        IEnumerable<IGrouping<string, ReleaseObject>> groups = objects
            .GroupBy(static item => string.Join("; ", item.Remarks))
            .OrderBy(static group => group.Key.Length == 0 ? 1 : 0);
        foreach (IGrouping<string, ReleaseObject> group in groups)
        {
            IGrouping<string, string>[] kinds = [.. group.GroupBy(static item => item.Kind, static item => item.Name)];
            if (group.Key.Length == 0)
            {
                string counts = string.Join(", ", kinds.Select(Count));
                yield return new Fact(PageSection.Objects, null, $"Unremarkable: {counts}", FactPriority.Normal);
                continue;
            }

            // An install that has failed early lacks nearly all objects.
            bool hasRoomForNames = kinds.Length <= MaxNamesOfKind || group.Count() <= MaxNames;
            string names = string.Join(", ", kinds.Select(kind => hasRoomForNames ? Name(kind) : Count(kind)));
            yield return new Fact(PageSection.Objects, null, $"{names}: {group.Key}", FactPriority.High);
        }
    }

    private static string Count(IGrouping<string, string> kind) => $"{kind.Count()} {kind.Key}";

    private static string Name(IGrouping<string, string> kind) =>
        $"{kind.Key} {Phrases.List([.. kind], MaxNamesOfKind)}";
}
