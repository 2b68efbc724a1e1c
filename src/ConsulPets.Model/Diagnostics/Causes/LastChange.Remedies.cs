using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <content>The remedies: roll out a correction, or revert a change.</content>
internal sealed partial class LastChange
{
    // If no server responds, nothing shows whether the previous state was any better.
    private string BeginRevert(string verb) =>
        DataEvidence.HasWorked(clues.Set) ? verb : $"If the set worked before that change, {verb.ToLowerInvariant()}";

    private Cause WithoutRollback() =>
        cause.Fix is Suggestion.Undo ? cause with { Fix = Suggestion.DescribePod(affectedPods[0].Name) } : cause;

    private Cause SuggestTemplate(ObservedPod[] pods)
    {
        string subject = Phrases.ListWithVerb(pods.GetNames(), "still has", "still have");
        return SuggestRestart($"The Pod template has changed in the meantime, but {subject} an older revision.", pods);
    }

    private Cause SuggestRestart(string fact, ObservedPod[] pods)
    {
        string remedy = $"If that change corrects the problem, {pods.FormatNames()} must restart to get the change.";
        Suggestion? fix = Remedies.SuggestNewPods(clues, pods);
        bool isEmptySet = DataEvidence.IsEmpty(clues.Set, clues.Workload.Operation?.EmptyAt);
        if (isEmptySet && pods.Any(outdatedPods.Contains) && fix is not Suggestion.Undo)
        {
            remedy = "No server has data, so an update can replace the Pods without a leader.";
            fix = new Suggestion.Update();
        }

        Cause restartCause = cause with
        {
            Facts = [.. cause.Facts, fact],
            Remedy = remedy,
            Fix = fix,
            Occurrence = null,
        };
        if (isEmptySet || fix is not { IsOperation: true } || !WouldWaitForLeader(pods))
        {
            return restartCause;
        }

        // The rest of an unfinished update would wait too.
        return restartCause with
        {
            Remedy = $"{remedy} {DescribeManualRollout(pods)}",
            Fix = null,
            NeedsRevertAtSource = true,
        };
    }

    // Without a leader, an update replaces only Pods that cannot start.
    private bool WouldWaitForLeader(ObservedPod[] pods) =>
        !clues.HasLeader && clues.Set.ConsulRefusal is null && !pods.Any(IsFailing);

    // If no server responds, an update can check nothing, even if the servers have a leader.
    private string DescribeManualRollout(ObservedPod[] pods)
    {
        if (clues.Set.Consul is not null)
        {
            return "An update needs a leader, so follow 'A set without a leader' in docs/updates.md.";
        }

        if (!CanDeletePods(pods))
        {
            return "An update cannot ask the servers, so follow 'Rolling out a change yourself' in docs/updates.md.";
        }

        string deletion = new Suggestion.DeletePods(pods.GetNames()).ToCommandText(clues.Workload);
        string? pause = clues.Workload.Partition > 0 ? "set the rollout's partition to 0, and " : null;
        return $"An update cannot ask the servers, so {pause}run: {deletion}";
    }

    // Several servers that do not respond can still have a quorum to lose.
    private bool CanDeletePods(ObservedPod[] pods) =>
        clues.Set.Consul is null && clues.Workload.Replicas == 1 && Remedies.CanReturn(clues, pods);

    private Cause SuggestRevert(Cause explainedCause, ObservedChange[] suspects)
    {
        // A server that works without the change shows that it is to blame. Otherwise, the time must show it.
        bool isCloseInTime =
            suspects.Length > 0 && affectedPods.Min(GetProblemStartTime) - suspects[0].Time < SuspectWindow;
        bool isInFiles =
            suspects.Any(static change => change.IsFile)
            && (isCloseInTime || healthyPods.Length > 0)
            && affectedPods.Any(pod => GetLastStartTime(pod) >= suspects[0].Time);
        ObservedChange? templateChange = suspects.FirstOrDefault(static change => change.Kind is null);
        Suggestion? rollback = PodChecks.SuggestRollback(clues.Set, affectedPods[0]);
        if (
            rollback is null
            && isCloseInTime
            && templateChange?.PreviousRevision is { } previousRevision
            && affectedPods.All(OperationView.IsStuck)
        )
        {
            rollback = new Suggestion.Undo(previousRevision);
        }

        if (cause.MissingFile is not null)
        {
            return AddRevertAsAlternative(explainedCause, templateChange, rollback);
        }

        if (rollback is null && !isInFiles)
        {
            return explainedCause;
        }

        if (rollback is Suggestion.Update)
        {
            return explainedCause with
            {
                Remedy = "An older version of Consul can fail on newer data or settings. Return to the newer version.",
                Fix = rollback,
            };
        }

        // Without a suspect, no fact has named the change.
        if (suspects.Length == 0 && rollback is Suggestion.Undo)
        {
            rollback = ReleaseAdvice.SuggestRollback(clues.Workload);
        }

        string? reason = suspects.Length == 0 ? "The problem began with the rollout. " : null;
        if (FindRemedyAtSource(suspects, isInFiles) is not (string remedy, var step))
        {
            string? autoscalerNote =
                cause.Kind == CauseKind.Unschedulable ? ", unless an autoscaler is adding a node" : null;
            return explainedCause with
            {
                Remedy = $"{reason}{BeginRevert("Return")} to the previous revision{autoscalerNote}.",
                Fix = rollback,
            };
        }

        // On a busy node, Autopilot calls a server that works unhealthy for a moment.
        ObservedPod[] otherRunningPods = [.. clues.Set.Pods.Where(static pod => pod.Running).Except(affectedPods)];
        string? restartWarning =
            isInFiles && otherRunningPods.Length > 0
                ? $" Until then, do not restart {otherRunningPods.FormatNames()}."
                : null;
        return explainedCause with
        {
            Remedy = reason + remedy + restartWarning,
            Fix = step ?? cause.Fix as Suggestion.Show,
            NeedsRevertAtSource = true,
        };
    }

    private bool IsFromGit(params ObservedChange[] changes) =>
        clues.Workload is { GitOpsController: not null, IsOnDelete: true }
        || changes.Any(static change => DescribeAuthor(change) is "Argo CD" or "Flux");

    // The cause keeps its own remedy. No command is suggested, because the previous revision can need the missing
    // object too.
    private Cause AddRevertAsAlternative(Cause explainedCause, ObservedChange? templateChange, Suggestion? rollback)
    {
        string? revertAdvice = templateChange switch
        {
            null => null,
            _ when IsFromGit(templateChange) => "revert the commit",
            { IsByHelm: true } when ReleaseAdvice.FindRelease(clues.Workload) is { } release =>
                $"run {new Suggestion.UndoRelease(release).ToCommandText(clues.Workload)}",
            { IsByHelm: true } => "see docs/runbooks/helm.md",
            _ => rollback is Suggestion.Undo ? $"run {rollback.ToCommandText(clues.Workload)}" : null,
        };
        return revertAdvice is null
            ? explainedCause
            : explainedCause with
            {
                Remedy = $"{cause.Remedy} If the change was a mistake, {revertAdvice}.",
                NeedsRevertAtSource = true,
            };
    }

    // Returns what a person must do at the source of a change, and the command for the first step. Null if a rollback
    // is enough.
    private (string Remedy, Suggestion? Step)? FindRemedyAtSource(ObservedChange[] suspects, bool isInFiles)
    {
        string updateCommand = new Suggestion.Update(UnhealthyFirst: true).ToCommandText(clues.Workload);
        bool needsManualRollout = WouldWaitForLeader(affectedPods);
        string secondStep = needsManualRollout ? DescribeManualRollout(affectedPods) : $"Then run {updateCommand}.";
        if (IsFromGit(suspects))
        {
            return ($"{BeginRevert("Revert")} the commit. {secondStep}", null);
        }

        if (suspects.Any(static change => change.IsByHelm))
        {
            if (!needsManualRollout && ReleaseAdvice.FindRelease(clues.Workload) is { } release)
            {
                return ($"{BeginRevert("Return")} to the previous Helm revision.", new Suggestion.UndoRelease(release));
            }

            string firstStep = $"{BeginRevert("Upgrade")} with the previous chart and values.";
            return ($"{firstStep} {secondStep}", SuggestShowPreviousValues(suspects));
        }

        string changedObjects = string.Join(" and ", suspects.Take(3).Select(DescribeObject));
        string remedy =
            cause.IsVague || cause.Remedy.Length == 0
                ? $"Correct or revert the change of {changedObjects}."
                : cause.Remedy;
        return isInFiles ? ($"{remedy} Check again.", null) : null;
    }

    private Suggestion.Show? SuggestShowPreviousValues(ObservedChange[] suspects)
    {
        if (clues.Workload.Release is not { } release)
        {
            return null;
        }

        IEnumerable<ObservedChange> helmChanges = suspects.Where(static change => change.IsByHelm);
        int? revision = (int?)helmChanges.Min(static change => change.PreviousRevision);
        return revision is null
            ? new Suggestion.Show($"helm history {release}")
            : new Suggestion.Show($"helm get values {release}{revision:--revision} --output yaml");
    }
}
