using System.Text.RegularExpressions;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>
/// States what healthy means for a Helm release: its newest revision is deployed, or Helm is still applying it.
/// </summary>
internal static partial class ReleaseCheck
{
    public const string Name = "Release";

    // Helm does not record its timeout, whose default is five minutes for each wait.
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxUpgradeTime = TimeSpan.FromHours(1);

    // A running Helm notices within seconds that its objects are ready.
    private static readonly TimeSpan MaxReactionTime = TimeSpan.FromMinutes(1);

    public static CheckVerdict Run(CheckSubject subject)
    {
        ObservedWorkload servers = subject.Observation.Workload;
        CheckVerdict verdict = Evaluate(
            subject.Get(SetEvidence.Release),
            subject.Observation.ObservedAt,
            subject.IsDeep
        );
        return servers is { ReleaseChange.IsHeld: true, IsOnDelete: true } ? DescribeHold(servers, verdict) : verdict;
    }

    /// <summary>Returns whether only the objects of a revision can show that Helm has stopped applying it.</summary>
    public static bool NeedsObjects(ReleaseRevision revision, DateTimeOffset now) =>
        revision.IsPending && now - revision.Created >= DefaultTimeout && now - revision.Created < MaxUpgradeTime;

    public static CheckVerdict Evaluate(ObservedRelease release, DateTimeOffset now, bool isDeep = false)
    {
        if (!release.Revision.TryGet(out ReleaseRevision? revision, out ObservedFailure? failure))
        {
            string reason = failure switch
            {
                { IsNotApplicable: true } => "Its namespace has no Secret of it.",
                { IsDenied: true } => "Helm records that in a Secret, which your account cannot read.",
                _ => failure.Message,
            };
            string unread = $"Not checked: whether the Helm release '{release.Name}' has failed. {reason}";
            var skipped = CheckVerdict.Skipped(Phrases.EndWithPeriod(unread));
            return AddJob(skipped with { IsUnread = failure.IsDenied }, release.Job);
        }

        string subject = Invariant($"Revision {revision.Number} of the Helm release '{release.Name}'");
        if (revision.IsDeployed)
        {
            return CheckVerdict.Passed($"{subject} is deployed.");
        }

        if (revision.Status == "uninstalling")
        {
            return AddJob(CheckVerdict.Skipped($"{subject} is being uninstalled."), release.Job);
        }

        var finding = new CheckVerdict(
            isDeep && revision.IsOnlyConsul ? CheckResult.Failed : CheckResult.Warning,
            string.Empty,
            new Suggestion.Show($"helm history {release.Name}"),
            [release.Name]
        );
        return revision.IsPending
            ? DescribePending(release, revision, subject, finding, now)
            : DescribeFailure(release, revision, subject, finding);
    }

    // The command that has taken the hold also completes a pending revision, so no other advice applies.
    private static CheckVerdict DescribeHold(ObservedWorkload servers, CheckVerdict verdict)
    {
        ReleaseChange change = servers.ReleaseChange!;
        string command = change.RollbackTo is null ? "Update-ConsulRelease" : "Undo-ConsulRelease";
        string detail =
            Invariant(
                $"{command} has not completed revision {change.Revision} of the Helm release '{servers.Release}'. "
            )
            + "It holds the servers, so a plain 'helm upgrade' does not reach them. "
            + "If that command is no longer running, run it again, or go back.";
        return new CheckVerdict(
            verdict.Result == CheckResult.Failed ? CheckResult.Failed : CheckResult.Warning,
            detail,
            new Suggestion.Show($"Undo-ConsulRelease {servers.Release} -WhatIf"),
            [servers.Release!]
        );
    }

    private static CheckVerdict DescribeFailure(
        ObservedRelease release,
        ReleaseRevision revision,
        string subject,
        CheckVerdict finding
    )
    {
        string state = revision.Status == "failed" ? "has failed" : $"is {revision.Status}";
        if (release.Job is not null)
        {
            string quotation = LogExcerpt.Quote(revision.Reason, maxWords: 15);
            return AddJob(finding with { Detail = $"{subject} {state}: {quotation}" }, release.Job);
        }

        string? remedy = RefusedDeletionPattern().IsMatch(revision.Reason)
            ? " Do not remove what protects these objects. Annotate them with 'helm.sh/resource-policy=keep' before "
                + "you upgrade again."
            : null;

        // After a timeout, other checks report each Pod that is still not ready.
        bool hasTimedOut = TimeoutPattern().IsMatch(revision.Reason);
        bool wasApplied = hasTimedOut && !UnappliedPattern().IsMatch(revision.Reason);
        return finding with
        {
            Result = wasApplied ? CheckResult.Warning : finding.Result,
            Detail = $"{subject} {state}, and can be partly applied: {LogExcerpt.Quote(revision.Reason)}{remedy}",
            LacksCause = remedy is null,
            IsMinor = hasTimedOut,
        };
    }

    private static CheckVerdict DescribePending(
        ObservedRelease release,
        ReleaseRevision revision,
        string subject,
        CheckVerdict finding,
        DateTimeOffset now
    )
    {
        string state = $"{subject} began {Progress.FormatAge(now - revision.Created)}, and is {revision.Status}.";
        if (release.Job is { } job && HasLastingFault(job, now))
        {
            return AddJob(finding with { Detail = state }, job);
        }

        bool hasNothingToWaitFor =
            release is { Job: null, Objects: { } objects }
            && objects.All(item => item.IsSettled && !(now - item.LastWrite < MaxReactionTime));
        if (!hasNothingToWaitFor && now - revision.Created < MaxUpgradeTime)
        {
            return AddJob(CheckVerdict.Skipped($"{state} Helm can still be running."), release.Job) with { Fix = null };
        }

        // The objects usually have the values of this revision, and '--reuse-values' would revert them.
        return finding with
        {
            Detail =
                $"{state} Helm was probably killed, and refuses each upgrade. If no Helm is running, save these "
                + $"values with the suggested command, delete the Secret '{revision.Secret}', "
                + "and run 'helm upgrade --install' with the saved values.",
            Fix = new Suggestion.Show(
                $"helm get values {release.Name} --revision {(int)revision.Number} --output yaml"
            ),
        };
    }

    // A Job replaces a failed Pod, so the fault dates from its first attempt.
    private static bool HasLastingFault(ObservedComponent job, DateTimeOffset now)
    {
        if (job.FindFaultyPod(now) is not { } attempt)
        {
            return job.LacksPods(now);
        }

        DateTimeOffset firstAttempt = job.Pods.Min(static pod => pod.Created);
        return PodHealth.HasLastingFault(attempt with { Since = firstAttempt }, hasWorkingPeer: true, now);
    }

    private static CheckVerdict AddJob(CheckVerdict verdict, ObservedComponent? job)
    {
        if (job is null)
        {
            return verdict;
        }

        if (job.Explanation is not { } explanation)
        {
            string rejection = $"The {job.Id} cannot create a Pod: {LogExcerpt.Quote(job.CreationFailure!.Message)}";
            return verdict with { Detail = $"{verdict.Detail} {rejection}", Fix = job.Id.SuggestDescribe() };
        }

        string? problem = explanation.Pod.IsWorking ? null : $" {explanation.Pod.Describe()}";
        return explanation.AddTo(
            verdict with
            {
                Detail = $"{verdict.Detail} The {job.Id} has not completed.{problem}",
            }
        );
    }

    [GeneratedRegex(@"\b(delete|deleting|deletion)\b.*\b(forbidden|denied)\b", RegexOptions.IgnoreCase)]
    private static partial Regex RefusedDeletionPattern();

    [GeneratedRegex("deadline exceeded|timed out waiting", RegexOptions.CultureInvariant)]
    private static partial Regex TimeoutPattern();

    // A hook, a webhook, or a write can time out too.
    [GeneratedRegex("hook|cannot patch|failed to (create|apply)|apply failed", RegexOptions.CultureInvariant)]
    private static partial Regex UnappliedPattern();
}
