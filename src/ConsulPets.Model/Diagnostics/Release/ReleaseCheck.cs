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
        ObservedRelease release = subject.Get(SetEvidence.Release);
        CheckVerdict verdict = Evaluate(release, subject.Observation.ObservedAt, subject.IsDeep);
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

        var showHistory = new Suggestion.Show($"helm history {release.Name}");
        var finding = CheckVerdict.Fault(isDeep && revision.IsOnlyConsul, subject, showHistory, release.Name);
        return revision.IsPending
            ? DescribePending(release, revision, finding, now)
            : DescribeFailure(release, revision, finding);
    }

    // The command that has taken the hold also completes a pending revision, so no other advice applies.
    private static CheckVerdict DescribeHold(ObservedWorkload servers, CheckVerdict verdict)
    {
        ReleaseChange change = servers.ReleaseChange!;
        string command = change.RollbackTo is null ? "Update-ConsulRelease" : "Undo-ConsulRelease";
        string detail =
            $"{command} has not completed revision {change.Revision} of the Helm release '{servers.Release}'. "
            + "It holds the servers, so a plain 'helm upgrade' does not reach them. "
            + "If that command is no longer running, run it again, or go back.";
        var preview = new Suggestion.Show($"Undo-ConsulRelease {servers.Release} -WhatIf");
        return CheckVerdict.Fault(verdict.Result == CheckResult.Failed, detail, preview, servers.Release!);
    }

    private static CheckVerdict DescribeFailure(ObservedRelease release, ReleaseRevision revision, CheckVerdict finding)
    {
        string state = revision.Status == "failed" ? "has failed" : $"is {revision.Status}";
        if (release.Job is not null)
        {
            string quotation = LogExcerpt.Quote(revision.Reason, maxWords: 15);
            return AddJob(finding.Append($"{state}: {quotation}"), release.Job);
        }

        string? remedy = RefusedDeletionPattern().IsMatch(revision.Reason)
            ? " Do not remove what protects these objects. Annotate them with 'helm.sh/resource-policy=keep' before "
                + "you upgrade again."
            : null;

        // After a timeout, other checks report each Pod that is still not ready.
        bool hasTimedOut = TimeoutPattern().IsMatch(revision.Reason);
        bool wasApplied = hasTimedOut && !UnappliedPattern().IsMatch(revision.Reason);
        return finding.Append($"{state}, and can be partly applied: {LogExcerpt.Quote(revision.Reason)}{remedy}") with
        {
            Result = wasApplied ? CheckResult.Warning : finding.Result,
            LacksCause = remedy is null,
            IsMinor = hasTimedOut,
        };
    }

    private static CheckVerdict DescribePending(
        ObservedRelease release,
        ReleaseRevision revision,
        CheckVerdict finding,
        DateTimeOffset now
    )
    {
        finding = finding.Append($"began {Progress.FormatAge(now - revision.Created)}, and is {revision.Status}.");
        if (release.Job is { } job && HasLastingFault(job, now))
        {
            return AddJob(finding, job);
        }

        bool hasNothingToWaitFor =
            release is { Job: null, Objects: { } objects }
            && objects.All(item => item.IsSettled && !(now - item.LastWrite < MaxReactionTime));
        if (!hasNothingToWaitFor && now - revision.Created < MaxUpgradeTime)
        {
            var skipped = CheckVerdict.Skipped($"{finding.Detail} Helm can still be running.");
            return AddJob(skipped, release.Job) with { Fix = null };
        }

        // The objects usually have the values of this revision, and '--reuse-values' would revert them.
        string remedy =
            "Helm was probably killed, and refuses each upgrade. If no Helm is running, save these "
            + $"values with the suggested command, delete the Secret '{revision.Secret}', "
            + "and run 'helm upgrade --install' with the saved values.";
        ShellCommand showValues = $"helm get values {release.Name} --revision {(int)revision.Number} --output yaml";
        return finding.Append(remedy) with { Fix = new Suggestion.Show(showValues) };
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
            return verdict.Append(rejection) with { Fix = job.Id.SuggestDescribe() };
        }

        string? problem = explanation.Pod.IsWorking ? null : $" {explanation.Pod.Describe()}";
        return explanation.AddTo(verdict.Append($"The {job.Id} has not completed.{problem}"));
    }

    [GeneratedRegex(@"\b(delete|deleting|deletion)\b.*\b(forbidden|denied)\b", RegexOptions.IgnoreCase)]
    private static partial Regex RefusedDeletionPattern();

    [GeneratedRegex("deadline exceeded|timed out waiting")]
    private static partial Regex TimeoutPattern();

    // A hook, a webhook, or a write can time out too.
    [GeneratedRegex("hook|cannot patch|failed to (create|apply)|apply failed")]
    private static partial Regex UnappliedPattern();
}
