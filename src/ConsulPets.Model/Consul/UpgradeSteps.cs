namespace ConsulPets.Consul;

/// <summary>The steps between versions that <see cref="ConsulVersions"/> allows.</summary>
internal static class UpgradeSteps
{
    /// <summary>Returns the fewest steps to a version. The last one is this version.</summary>
    public static IReadOnlyList<ConsulBuild> Between(ConsulBuild from, ConsulBuild to) =>
        !IsAllowed(from, to)
        && ConsulVersions
            .Series.Select(series => series.StopFor(from.IsEnterprise))
            .LastOrDefault(stop => stop.Number > from.Number && stop.Series < to.Series && IsAllowed(from, stop))
            is { } next
            ? [next, .. Between(next, to)]
            : [to];

    private static bool IsAllowed(ConsulBuild from, ConsulBuild to)
    {
        if (
            from.IsEnterprise
            && ConsulVersions.EnterprisePatches.Any(row =>
                to.Series >= row.Series && new ConsulBuild(row.Patch).Series == from.Series && from.Number < row.Patch
            )
        )
        {
            return false;
        }

        Version[] longTerm =
        [
            .. ConsulVersions
                .Series.Where(static series => series.LongTermStop is not null)
                .Select(static series => series.Number),
        ];
        return ConsulVersions.Series.Count(series => series.Number > from.Series && series.Number < to.Series)
                < ConsulVersions.LongestStep
            || (from.IsEnterprise && longTerm.Zip(longTerm.Skip(1)).Contains((from.Series, to.Series)));
    }
}
