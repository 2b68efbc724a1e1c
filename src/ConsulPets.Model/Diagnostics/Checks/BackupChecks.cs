using ConsulPets.Backups;

namespace ConsulPets.Diagnostics;

internal static class BackupChecks
{
    /// <summary>
    /// Checks whether the last backup succeeded. A set works without backups, so only a user who asked for a
    /// destination gets a failure.
    /// </summary>
    public static CheckVerdict CheckBackups(CheckSubject subject)
    {
        Result<IReadOnlyList<ObservedBackups>> result = subject.Read(SetEvidence.Backups);
        if (!result.TryGet(out IReadOnlyList<ObservedBackups>? schedules, out ObservedFailure? failure))
        {
            return failure.IsDenied
                ? subject.ReportUnreadable("the backups", failure)
                : CheckVerdict.Warning($"Cannot read the backups. {Phrases.EndWithPeriod(failure.RecommendedAction)}");
        }

        if (schedules is not [{ } backups])
        {
            return CheckVerdict
                .Skipped("Scheduled backups are not enabled.")
                .Advise("You can use Enable-ConsulBackup.", SuggestUploads(subject));
        }

        string newestBackup = backups.DescribeNewest(subject.Observation.ObservedAt);
        if (backups.Schedule.IsDisabled)
        {
            return CheckVerdict
                .Skipped($"Scheduled backups are disabled. {newestBackup}")
                .Advise(string.Empty, SuggestRun(subject));
        }

        CheckVerdict verdict = CheckLastRun(subject, backups, newestBackup);
        if (backups.PodRejection.TryGet(out BackupPodRejection? obstacle, out _))
        {
            verdict = WithObstacle(subject, obstacle, verdict).Append(newestBackup);
        }

        if (backups.HarmsVault)
        {
            verdict = WithVaultWarning(subject, backups, verdict);
        }
        verdict = verdict.Append(backups.DescribeSettings());
        if (verdict.Result == CheckResult.Passed && backups.NewestTestedBackup is null)
        {
            verdict = verdict.Advise(string.Empty);
        }

        if (verdict.Result == CheckResult.Passed && backups.Schedule.Destination is null)
        {
            verdict = verdict.Advise(
                "Without -Destination, the backups are lost with the cluster.",
                SuggestUploads(subject)
            );
        }

        return verdict
            .NameUnread("whether Kubernetes accepts the next Pod", backups.PodRejection)
            .NameUnread("whether the runs depend on Consul's injector", backups.InjectorAdvice);
    }

    // This command also updates the image.
    private static Suggestion.Configure SuggestRun(CheckSubject subject) =>
        new($"Enable-ConsulBackup {subject.Name} -RunNow");

    // Only the user knows the storage.
    private static Suggestion.Configure SuggestUploads(CheckSubject subject) =>
        new(
            $"Enable-ConsulBackup {subject.Name} -RunNow -Destination (Read-Host 'remote:path') "
                + $"-DestinationSecret (Read-Host 'Secret with the settings of rclone')"
        );

    // The obstacle can be gone before the next run, so it only warns.
    private static CheckVerdict WithObstacle(CheckSubject subject, BackupPodRejection obstacle, CheckVerdict lastRun)
    {
        string remedy = obstacle.CanFit
            ? "Schedule the backups again, so that their Pod fits."
            : "Fix that quota, policy, or webhook, then run Enable-ConsulBackup with -RunNow.";
        return CheckVerdict.Fault(
            fails: lastRun.Result == CheckResult.Failed,
            $"Backups cannot run, because Kubernetes rejects their Pod: {obstacle.Reason}. {remedy}",
            obstacle.CanFit ? SuggestRun(subject) : null
        );
    }

    private static CheckVerdict WithVaultWarning(CheckSubject subject, ObservedBackups backups, CheckVerdict lastRun)
    {
        string remedy = backups.Controller is { } controller
            ? $"{controller} applies the CronJob, so pause that controller, run Enable-ConsulBackup, "
                + "and commit the new CronJob to Git."
            : "Update the CronJob.";
        return CheckVerdict.Fault(
            fails: lastRun.Result == CheckResult.Failed,
            $"The CronJob '{backups.CronJob}' is from an earlier version of ConsulPets. "
                + "Each run can replace the signing certificate of the service mesh in Vault, so that new "
                + $"certificates are rejected. {remedy} "
                + $"Then follow 'Proxies reject new certificates' in docs/runbooks/mesh-ca.md. {lastRun.Detail}",
            backups.Controller is null ? new Suggestion.Configure($"Enable-ConsulBackup {subject.Name}") : null
        );
    }

    private static CheckVerdict CheckLastRun(CheckSubject subject, ObservedBackups backups, string newestBackup)
    {
        Suggestion fix = SuggestRun(subject);
        if (backups.Report?.Problem is { } problem)
        {
            return CheckVerdict.Fault(
                fails: backups.Schedule.Destination is not null,
                $"The last backup failed. {Phrases.EndWithPeriod(problem)} {newestBackup} "
                    + "After you have corrected the error, run Enable-ConsulBackup with -RunNow.",
                Suggestion.ShowFacts(subject.Name)
            );
        }

        if (backups.LacksResult(subject.Observation.ObservedAt))
        {
            // Kubernetes deletes the Pod of a run that exceeds its deadline.
            bool hasSucceeded =
                backups is { LastSuccess: { } lastSuccess, LastRun: { } lastRun } && lastSuccess >= lastRun;
            bool hasFailed = backups is { Schedule.Destination: not null, IsRunning: false } && !hasSucceeded;
            return hasFailed
                ? CheckVerdict.Failed($"The last backup did not finish, or was not uploaded. {newestBackup}", fix)
                : CheckVerdict.Warning($"The result of the last backup is missing. {newestBackup}", fix);
        }

        if (backups.HasMissedRun(subject.Observation.ObservedAt))
        {
            return CheckVerdict.Warning(
                "Kubernetes has not started the last backup that was due. "
                    + $"The Events of the CronJob '{backups.CronJob}' can show why. {newestBackup}",
                new Suggestion.Show(
                    $"kubectl describe cronjob {backups.CronJob} --namespace {subject.Workload.Namespace}"
                )
            );
        }

        if (backups is { LastRun: null, NewestTestedBackup: null })
        {
            return CheckVerdict.Warning(newestBackup, fix);
        }

        return ImageReference.AreSame(backups.Image, subject.Workload.Image)
            ? CheckVerdict.Passed(newestBackup)
            : CheckVerdict.Warning(
                $"The backups are tested with {backups.Image}, but the servers use {subject.Workload.Image}.",
                fix
            );
    }
}
