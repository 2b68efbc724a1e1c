namespace ConsulPets.Operations;

/// <summary>
/// Decides whether Consul supports a step to a newer version, according to <see cref="ConsulVersions"/>.
/// </summary>
internal static class UpgradeRules
{
    public static PlanRefusal? Check(VersionChange change)
    {
        if (change.Servers.Any(server => server.Pod.Image == change.Image))
        {
            return null;
        }

        string setName = change.Workload.Name;
        ImageReference currentImage = ImageReference.Parse(change.FromImage);
        ImageReference nextImage = ImageReference.Parse(change.Image);
        string currentEdition = DescribeEdition(change.From.IsEnterprise, currentImage.IsFips);
        string nextEdition = DescribeEdition(change.To?.IsEnterprise ?? change.From.IsEnterprise, nextImage.IsFips);
        if (currentEdition != nextEdition && (change.To is not null || nextImage.IsConsul))
        {
            return Refuse(
                $"'{setName}' runs {currentEdition}, and '{change.Image}' is {nextEdition}.",
                change.To is null ? null : UpgradeSteps.FindPath(change.From, change.To)[0]
            );
        }

        if (change is not { HasNoUpgradedServer: true, To: { } target })
        {
            return null;
        }

        if (UpgradeSteps.FindPath(change.From, target) is [var firstStep, _, ..] steps)
        {
            return Refuse(
                $"Consul does not support a direct upgrade from {change.From} to {target}. "
                    + $"'{setName}' needs {steps.Count} steps: {string.Join(", ", steps)}.",
                firstStep
            );
        }

        return FindDefect(target, affectsAll: true) is { } defect ? Refuse(defect, GetRecommendedBuild(target)) : null;

        PlanRefusal Refuse(string message, ConsulBuild? supportedBuild)
        {
            string editionAndVersion = $"{currentEdition} {supportedBuild?.Number}".Trim();
            Advice action =
                supportedBuild is not null && currentImage.IsConsul
                    ? Advice.Run(
                        "To update to a supported version",
                        new Suggestion.Update(currentImage.WithVersion(supportedBuild.Number)).ToCommand(
                            change.Workload
                        )
                    )
                    : $"Specify an image with {editionAndVersion}.";
            return new PlanRefusal(ErrorId.UpgradeNotSupported, message, "To update anyway, use -Force. " + action);
        }
    }

    /// <summary>Returns what the user must know about a step that is not refused.</summary>
    public static IEnumerable<string> GetWarnings(VersionChange change)
    {
        if (change is not { HasNoUpgradedServer: true, To: { } target })
        {
            yield break;
        }

        if (Array.Find([target, change.From], static build => !ConsulVersions.IsKnown(build)) is { } unknownBuild)
        {
            yield return $"ConsulPets does not know Consul {unknownBuild.Series}. "
                + $"Check in its upgrade notes whether it supports a direct upgrade from {change.From} to {target}.";
        }

        if (FindDefect(target, affectsAll: false) is { } defect)
        {
            yield return $"{defect} To avoid this, use {GetRecommendedBuild(target)}.";
        }

        foreach ((Version series, string task) in ConsulVersions.EnterpriseTasks)
        {
            if (target.IsEnterprise && change.From.Series < series && target.Series >= series)
            {
                yield return $"Before an update to Consul Enterprise {series} or later, {task}. "
                    + "Otherwise, the servers do not start.";
            }
        }
    }

    /// <summary>Returns what clients notice. These are not warnings, because they apply only to some users.</summary>
    public static IEnumerable<string> GetNotes(VersionChange change) =>
        from row in ConsulVersions.Effects
        where change.From.Series < row.Series && change.To is not null && change.To.Series >= row.Series
        select $"With Consul {row.Series}, {row.Effect}.";

    /// <summary>
    /// Returns a note if a secondary datacenter would get a newer version than its primary. Null otherwise.
    /// </summary>
    public static string? CheckDatacenterOrder(VersionChange change, ObservedWan? wan)
    {
        if (wan?.Primary is not { } primary || primary == wan.Datacenter)
        {
            return null;
        }

        Version? primaryVersion = wan
            .Members.Where(member => member.Datacenter == primary && member.Status == ConsulMemberStatus.Alive)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);
        bool overtakesPrimary =
            primaryVersion is not null && change.To is not null && change.To.Number > primaryVersion;
        return overtakesPrimary
            ? $"The primary datacenter '{primary}' still runs Consul {primaryVersion}. "
                + "Upgrade the primary before this secondary datacenter."
            : null;
    }

    /// <summary>Returns what the user must know about where the snapshot before the upgrade is saved.</summary>
    public static string? CheckSnapshotLocation(string? specifiedPath, bool isInPipeline) =>
        specifiedPath is null && isInPipeline
            ? "The snapshot is saved on this CI runner. A hosted runner deletes it after the job, "
                + "and on a shared runner others can read its secrets. To save the snapshot in a safe place, "
                + "specify -SnapshotPath."
            : null;

    /// <summary>Returns the refusal for a token that may not save a snapshot.</summary>
    public static PlanRefusal CreateNoSnapshotRefusal(VersionChange change) =>
        new(
            ErrorId.ConsulPermissionDenied,
            "The token is not allowed to save a snapshot before the update, "
                + $"so '{change.Workload.Name}' was not changed.",
            "Use -Token to specify an ACL token with the permission acl:write. "
                + "If you have another recent snapshot, use -SkipSnapshot."
        );

    private static ConsulBuild GetRecommendedBuild(ConsulBuild build) =>
        ConsulVersions.Series.First(series => series.Number == build.Series).GetUpgradeBuild(build.IsEnterprise);

    private static string? FindDefect(ConsulBuild build, bool affectsAll)
    {
        string version = $"{build.Number}";
        return ConsulVersions
            .Defects.Where(defect => defect.AffectsAll == affectsAll && defect.Versions.Contains(version))
            .Select(defect => $"Consul {version} {defect.Problem}.")
            .FirstOrDefault();
    }

    private static string DescribeEdition(bool isEnterprise, bool isFips)
    {
        string edition = isEnterprise ? "Consul Enterprise" : "Consul Community";
        return isFips ? $"{edition} with FIPS" : edition;
    }
}
