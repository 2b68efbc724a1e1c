using System.Globalization;

namespace ConsulPets.Observing;

/// <summary>Says what a <see cref="DataLoss"/> means, and how to get the data back.</summary>
internal static class DataLossAdvice
{
    public const string Runbook = "docs/runbooks/lost-data.md in the module folder";

    public static Cause ToCause(this DataLoss loss, ObservedWorkload workload)
    {
        string when = FormatTime(loss);

        // That data can also be from the snapshot of another cluster.
        string detail = $"The servers lost all data. The data that they have now started empty{when}.";
        var cause = new Cause(CauseKind.DataLost, "Data", detail, []);
        if (loss.Survivors.Count > 0)
        {
            string survivors = Phrases.List(loss.Survivors);
            return cause with
            {
                Detail =
                    $"Empty servers started a new cluster{when}. "
                    + $"The earlier data is left only in the memory of {survivors}.",
                Servers = loss.Survivors,
                Remedy = $"Restart no server. Save that data now, and restore the file, as {Runbook} explains.",
                Fix = new Suggestion.Configure($"Save-ConsulSnapshot {workload.Name} -Stale"),
            };
        }

        if (loss.Time is null)
        {
            cause = cause with
            {
                Detail =
                    "The servers have lost the data that was recorded for them. "
                    + "They started empty, or another tool has restored the snapshot of another cluster.",
            };
        }

        if (loss.IsInferred)
        {
            Advice otherwise = Advice.Run("Otherwise, to end this finding", Accept(loss, workload));
            return cause with
            {
                Kind = CauseKind.EmptyStart,
                Detail =
                    $"The servers started empty{when}, later than their StatefulSet was created. "
                    + "Unless that was their first start, all earlier data is lost.",
                Remedy =
                    $"If you need earlier data, restore a snapshot, as {Runbook} explains. "
                    + otherwise.Format(workload.Scope),
            };
        }

        string acceptance = Advice
            .Run(
                "If you have restored the data, or do not need it, accept the loss. To do that",
                Accept(loss, workload)
            )
            .Format(workload.Scope);
        if (loss.FormerClaims.Count > 0)
        {
            return cause with
            {
                Detail =
                    $"The servers started empty{when} under a new name. "
                    + $"The earlier data is probably on {Phrases.List(loss.FormerClaims)}.",
                Remedy =
                    "Do not delete these claims. "
                    + "If a Helm upgrade has changed the name, revert that value, such as 'global.name'. "
                    + acceptance,
                Fix = new Suggestion.Show($"helm history {workload.ChartRelease}"),
            };
        }

        if (!loss.HasEarlierBackup)
        {
            return cause with { Remedy = $"Restore a snapshot from before, as {Runbook} explains. {acceptance}" };
        }

        if (loss.LastBackup is not { } backup)
        {
            return cause with
            {
                Remedy =
                    "The servers also lost their data earlier, so the newest backups can be empty. "
                    + $"Choose a backup that has the data, and restore it. {acceptance}",
                Fix = new Suggestion.Show($"Get-ConsulBackup {workload.Name}"),
            };
        }

        return cause with
        {
            Remedy = $"The suggested command replaces the new data with the last backup from before. {acceptance}",
            Fix = new Suggestion.RestoreBackup(backup.Name),
        };
    }

    /// <summary>Returns why the identity of the data was not compared. Null if it was, or if there is none.</summary>
    /// <param name="identity">The result of <see cref="DataIdentity.Find"/>.</param>
    public static string? DescribeMissingComparison(string? identity, ObservedWorkload workload)
    {
        if (identity is null)
        {
            return workload.RecordedIdentity is null
                ? null
                : "Whether this is the recorded data is unknown, because the servers report no identity of their own.";
        }

        if (workload.RecordedIdentity is not null)
        {
            return null;
        }

        const string Reason =
            "Whether this is the same data as before is unknown, because its identity is not recorded.";
        return Advice.Run($"{Reason} To record it", Record(identity, workload)).Format(workload.Scope);
    }

    /// <summary>Returns the error of a command that cannot continue because of the loss.</summary>
    public static PlanRefusal ToRefusal(this DataLoss loss, ObservedWorkload workload, string reason)
    {
        Cause cause = loss.ToCause(workload);
        Advice advice = cause.Fix is Suggestion.RestoreBackup restore
            ? Advice.Run("To restore the last backup from before the loss", restore.ToCommand(workload))
            : cause.CreateAdvice(workload);
        return new PlanRefusal(ErrorId.DataLost, $"{reason} {cause.Detail}", advice);
    }

    /// <summary>Returns the value of <see cref="DataLoss.AcceptedAnnotation"/> that ends the finding.</summary>
    public static string FormatAcceptance(this DataLoss loss) =>
        loss.Time!.Value.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static string FormatTime(DataLoss loss) =>
        loss.Time is { } time
            ? FormattableString.Invariant($" at {time.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
            : string.Empty;

    private static ShellCommand Accept(DataLoss loss, ObservedWorkload workload)
    {
        if (loss.Time is null)
        {
            return Record(loss.Identity!, workload);
        }

        string acceptance = $"{DataLoss.AcceptedAnnotation}={loss.FormatAcceptance()}";
        if (loss.Identity is null)
        {
            return $"kubectl annotate statefulset {workload.Name} {acceptance} --overwrite";
        }

        string record = FormatRecord(loss.Identity, workload);
        return $"kubectl annotate statefulset {workload.Name} {acceptance} {record} --overwrite";
    }

    private static ShellCommand Record(string identity, ObservedWorkload workload) =>
        $"kubectl annotate statefulset {workload.Name} {FormatRecord(identity, workload)} --overwrite";

    private static string FormatRecord(string identity, ObservedWorkload workload) =>
        $"{DataIdentity.AnnotationName}={DataIdentity.Format(identity, workload.Uid)}";
}
