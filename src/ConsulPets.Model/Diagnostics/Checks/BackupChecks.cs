using ConsulPets.Backups;

namespace ConsulPets.Diagnostics;

internal static class BackupChecks
{
    /// <summary>
    /// Checks whether the last backup succeeded. A set works without backups, so only a user who asked for a
    /// destination gets a failure.
    /// </summary>
    public static CheckVerdict Backups(CheckSubject subject)
    {
        if (subject.Surroundings.Backups is { Failure: { } failure })
        {
            return failure.IsDenied
                ? subject.Unreadable("the backups", failure)
                : CheckVerdict.Warning($"Cannot read the backups. {Phrases.Sentence(failure.RecommendedAction)}", null);
        }

        if (subject.Surroundings.Backups.Value is not [{ } backups])
        {
            return CheckVerdict.Skipped("Scheduled backups are not enabled. You can use Enable-ConsulBackup.");
        }

        string newest = backups.DescribeNewest(subject.Observation.Taken);
        if (backups.Schedule.IsDisabled)
        {
            return CheckVerdict.Skipped($"Scheduled backups are disabled. {newest}");
        }

        CheckVerdict verdict = LastRun(subject, backups, newest);
        verdict = backups.Obstacle is { } obstacle ? WithObstacle(subject, obstacle, verdict, newest) : verdict;
        verdict = backups.HarmsVault ? WithVaultWarning(subject, backups, verdict) : verdict;
        return verdict with { Detail = $"{verdict.Detail} {backups.DescribeSettings()}" };
    }

    // The obstacle can be gone before the next run, so it only warns.
    private static CheckVerdict WithObstacle(
        CheckSubject subject,
        BackupObstacle obstacle,
        CheckVerdict lastRun,
        string newest
    )
    {
        string cure = obstacle.CanFit
            ? "Schedule the backups again, so that their Pod fits."
            : "Change the quota or the policy of the namespace, then run Enable-ConsulBackup with -RunNow.";
        return new(
            lastRun.Result == CheckResult.Failed ? CheckResult.Failed : CheckResult.Warning,
            $"Backups cannot run, because Kubernetes rejects their Pod: {obstacle.Reason}. {cure} {newest}",
            obstacle.CanFit ? new Suggestion.Configure($"Enable-ConsulBackup {subject.Name} -RunNow") : null,
            []
        );
    }

    private static CheckVerdict WithVaultWarning(CheckSubject subject, ObservedBackups backups, CheckVerdict lastRun)
    {
        string cure = backups.Controller is { } controller
            ? $"{controller} applies the CronJob, so pause that controller, run Enable-ConsulBackup, "
                + "and commit the new CronJob to Git."
            : "Update the CronJob.";
        return new(
            lastRun.Result == CheckResult.Failed ? CheckResult.Failed : CheckResult.Warning,
            $"The CronJob '{backups.CronJob}' is from an earlier version of ConsulPets. "
                + "Each run can replace the signing certificate of the service mesh in Vault, so that new "
                + $"certificates are rejected. {cure} Then follow docs/runbooks/vault-ca.md. {lastRun.Detail}",
            backups.Controller is null ? new Suggestion.Configure($"Enable-ConsulBackup {subject.Name}") : null,
            []
        );
    }

    private static CheckVerdict LastRun(CheckSubject subject, ObservedBackups backups, string newest)
    {
        // This command also updates the image.
        var fix = new Suggestion.Configure($"Enable-ConsulBackup {subject.Name} -RunNow");
        if (backups.Report?.Problem is { } problem)
        {
            string result = backups.Schedule.Destination is null ? CheckResult.Warning : CheckResult.Failed;
            return new(result, $"The last backup failed. {Phrases.Sentence(problem)} {newest}", fix, []);
        }

        if (backups.LacksResult(subject.Observation.Taken))
        {
            // Kubernetes deletes the Pod of a run that exceeds its deadline.
            return
                backups is { Schedule.Destination: not null, IsRunning: false }
                && !(backups.LastSuccess >= backups.LastRun)
                ? new(CheckResult.Failed, $"The last backup did not finish, or was not uploaded. {newest}", fix, [])
                : CheckVerdict.Warning($"The result of the last backup is missing. {newest}", fix);
        }

        if (backups is { LastRun: null, Newest: null })
        {
            return CheckVerdict.Warning(newest, fix);
        }

        return ImageReference.AreSame(backups.Image, subject.Workload.Image)
            ? CheckVerdict.Passed(newest)
            : CheckVerdict.Warning(
                $"The backups are tested with {backups.Image}, but the servers use {subject.Workload.Image}.",
                fix
            );
    }
}
