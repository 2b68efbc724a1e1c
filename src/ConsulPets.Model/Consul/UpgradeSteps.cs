namespace ConsulPets.Consul;

/// <summary>The steps between versions that <see cref="ConsulVersions"/> allows.</summary>
internal static class UpgradeSteps
{
    /// <summary>Returns the fewest steps to a version. The last one is this version.</summary>
    public static IReadOnlyList<ConsulBuild> FindPath(ConsulBuild from, ConsulBuild to)
    {
        if (IsAllowed(from, to))
        {
            return [to];
        }

        ConsulBuild? nextBuild = ConsulVersions
            .Series.Select(series => series.GetUpgradeBuild(from.IsEnterprise))
            .LastOrDefault(build => build.Number > from.Number && build.Series < to.Series && IsAllowed(from, build));
        return nextBuild is null ? [to] : [nextBuild, .. FindPath(nextBuild, to)];
    }

    private static bool IsAllowed(ConsulBuild from, ConsulBuild to)
    {
        if (from.IsEnterprise && LacksEnterprisePatch(from, to))
        {
            return false;
        }

        int skippedSeries = ConsulVersions.Series.Count(series =>
            series.Number > from.Series && series.Number < to.Series
        );
        if (skippedSeries < ConsulVersions.MaxSeriesPerStep)
        {
            return true;
        }

        return from.IsEnterprise && AreConsecutiveLongTermSeries(from.Series, to.Series);
    }

    private static bool LacksEnterprisePatch(ConsulBuild from, ConsulBuild to) =>
        ConsulVersions.EnterprisePatches.Any(row =>
            to.Series >= row.Series && new ConsulBuild(row.Patch).Series == from.Series && from.Number < row.Patch
        );

    private static bool AreConsecutiveLongTermSeries(Version from, Version to)
    {
        Version[] longTermSeries =
        [
            .. ConsulVersions
                .Series.Where(static series => series.LongTermPatch is not null)
                .Select(static series => series.Number),
        ];
        return longTermSeries.Zip(longTermSeries.Skip(1)).Contains((from, to));
    }
}
