namespace ConsulPets.Operations;

/// <summary>
/// Decides whether Consul supports a step to a newer version, according to <see cref="ConsulVersions"/>.
/// </summary>
internal static class UpgradeRules
{
    public static PlanRefusal? Refusal(VersionChange change)
    {
        if (change.Servers.Any(server => server.Pod.Image == change.Image))
        {
            return null;
        }

        string set = change.Workload.Name;
        (ImageReference present, ImageReference next) = (
            ImageReference.Parse(change.FromImage),
            ImageReference.Parse(change.Image)
        );
        string before = Edition(change.From.IsEnterprise, present.IsFips);
        string after = Edition(change.To?.IsEnterprise ?? change.From.IsEnterprise, next.IsFips);
        if (before != after && (change.To is not null || next.IsConsul))
        {
            return Refuse(
                $"'{set}' runs {before}, and '{change.Image}' is {after}.",
                change.To is null ? null : UpgradeSteps.Between(change.From, change.To)[0]
            );
        }

        if (change is not { IsPending: true, To: { } to })
        {
            return null;
        }

        if (UpgradeSteps.Between(change.From, to) is [var first, _, ..] steps)
        {
            return Refuse(
                $"Consul does not support a direct upgrade from {change.From} to {to}. "
                    + $"'{set}' needs {steps.Count} steps: {string.Join(", ", steps)}.",
                first
            );
        }

        return Defect(to, affectsAll: true) is { } defect ? Refuse(defect, StopOf(to)) : null;

        PlanRefusal Refuse(string message, ConsulBuild? instead)
        {
            Advice action =
                instead is not null && present.IsConsul
                    ? Advice.Run(
                        "To update to a supported version",
                        new Suggestion.Update(present.WithVersion(instead.Number)).For(change.Workload)
                    )
                    : $"Specify an image with {$"{before} {instead?.Number}".Trim()}.";
            return new(ErrorId.UpgradeNotSupported, message, "To update anyway, use -Force. " + action);
        }
    }

    /// <summary>Returns what the user must know about a step that is not refused.</summary>
    public static IEnumerable<string> Warnings(VersionChange change)
    {
        if (change is not { IsPending: true, To: { } to })
        {
            yield break;
        }

        if (Array.Find([to, change.From], static build => !ConsulVersions.IsKnown(build)) is { } unknown)
        {
            yield return $"ConsulPets does not know Consul {unknown.Series}. "
                + $"Check in its upgrade notes whether it supports a direct upgrade from {change.From} to {to}.";
        }

        if (Defect(to, affectsAll: false) is { } defect)
        {
            yield return $"{defect} To avoid this, use {StopOf(to)}.";
        }

        foreach (
            (Version series, string task) in ConsulVersions.EnterpriseTasks.Where(row =>
                to.IsEnterprise && change.From.Series < row.Series && to.Series >= row.Series
            )
        )
        {
            yield return $"Before an update to Consul Enterprise {series} or later, {task}. "
                + "Otherwise, the servers do not start.";
        }
    }

    /// <summary>Returns what clients notice. These are not warnings, because they apply only to some users.</summary>
    public static IEnumerable<string> Notes(VersionChange change) =>
        from row in ConsulVersions.Effects
        where change.From.Series < row.Series && change.To?.Series >= row.Series
        select $"With Consul {row.Series}, {row.Effect}.";

    /// <summary>
    /// Returns a note if a secondary datacenter would get a newer version than its primary. Null otherwise.
    /// </summary>
    public static string? OrderNote(VersionChange change, ObservedWan? wan)
    {
        if (wan?.Primary is not { } primary || primary == wan.Datacenter)
        {
            return null;
        }

        Version? oldest = wan
            .Members.Where(member => member.Datacenter == primary && member.Status == ConsulMemberStatus.Alive)
            .Min(static member => ConsulBuild.Parse(member.Build)?.Number);
        return oldest is not null && change.To?.Number > oldest
            ? $"The primary datacenter '{primary}' still runs Consul {oldest}. "
                + "Upgrade the primary before this secondary datacenter."
            : null;
    }

    /// <summary>Returns what the user must know about the place of the snapshot before the step.</summary>
    public static string? SnapshotRemark(string? specifiedPlace, bool isInPipeline) =>
        specifiedPlace is null && isInPipeline
            ? "The snapshot is saved on this CI runner. A hosted runner deletes it after the job, "
                + "and on a shared runner others can read its secrets. To save the snapshot in a safe place, "
                + "specify -SnapshotPath."
            : null;

    /// <summary>
    /// The warning for a token that may not save a snapshot. The update continues, as it did before the module saved
    /// snapshots.
    /// </summary>
    public static string NoSnapshotWarning =>
        "No snapshot is saved before the update, so you might not be able to return to the current version. "
        + "To save a snapshot, specify a token with acl:write.";

    /// <summary>Returns the refusal for the same token if the user asked for a snapshot.</summary>
    public static PlanRefusal NoSnapshotRefusal(VersionChange change) =>
        new(
            ErrorId.ConsulPermissionDenied,
            "The token is not allowed to save a snapshot before the update, "
                + $"so '{change.Workload.Name}' was not changed.",
            "Use -Token to specify an ACL token with the permission acl:write. "
                + "If you have another recent snapshot, use -SkipSnapshot."
        );

    private static ConsulBuild StopOf(ConsulBuild build) =>
        ConsulVersions.Series.First(series => series.Number == build.Series).StopFor(build.IsEnterprise);

    private static string? Defect(ConsulBuild build, bool affectsAll) =>
        Array
            .Find(ConsulVersions.Defects, row =>
                row.AffectsAll == affectsAll && row.Versions.Contains($"{build.Number}")
            )
            .Problem
            is { } problem
            ? $"Consul {build.Number} {problem}."
            : null;

    private static string Edition(bool isEnterprise, bool isFips) =>
        $"Consul {(isEnterprise ? "Enterprise" : "Community")}{(isFips ? " with FIPS" : string.Empty)}";
}
