using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Says what changed last before the trouble, and who did it. The remedy addresses the owner of that change.
/// </summary>
internal sealed class LastChange(Clues clues, Cause cause)
{
    // One 'helm upgrade' or 'kubectl apply' writes several objects.
    private static readonly TimeSpan SameDeploymentWindow = TimeSpan.FromMinutes(1);

    // The kubelet needs this long to update the files of a Pod that exists.
    private static readonly TimeSpan FileSyncDelay = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan SuspectWindow = TimeSpan.FromHours(1);

    private readonly ObservedPod[] healthyPods = clues.GetHealthyPods(cause);
    private readonly ObservedPod[] affectedPods = [.. clues.GetAffectedPods(cause).Except(clues.GetHealthyPods(cause))];
    private readonly IReadOnlyList<ObservedPod> outdatedPods = UpdateChecks.FindOutdatedPods(clues.Set);

    // A rollback is safer than a reset. Other fixes are more exact than a return to the previous state.
    private bool HasBetterFixThanRollback =>
        cause.Fix
            is { MakesChanges: true }
                and not (Suggestion.Reset or Suggestion.Undo or Suggestion.Update { Image: not null });

    public Cause Apply()
    {
        // A stage of Protect-ConsulPetSet cannot be undone alone.
        if (affectedPods.Length == 0 || clues.Workload.Operation is { Purpose: RunPurpose.Protection })
        {
            return cause;
        }

        ObservedChange[] changes = [.. clues.Evidence.Changes.Where(CanExplain)];
        ObservedChange? correction = changes.Where(IsCorrection).MaxBy(static change => change.Time);
        if (correction is not null && !HasBetterFixThanRollback)
        {
            return SuggestRestart($"After the trouble began, {Describe([correction])}.");
        }

        ObservedChange[] suspects = [.. changes.Where(IsSuspect).OrderByDescending(static change => change.Time)];
        suspects = [.. suspects.Where(change => suspects[0].Time - change.Time < SameDeploymentWindow)];
        if (!suspects.Any(static change => change.IsFile) && WaitsForTemplate())
        {
            string verb = affectedPods.Length == 1 ? "has" : "have";
            return SuggestRestart(
                "The Pod template has changed in the meantime, "
                    + $"but {Clues.FormatNames(affectedPods)} still {verb} an older revision."
            );
        }

        Cause explainedCause =
            suspects.Length == 0
                ? cause
                : cause with
                {
                    Facts = [.. cause.Facts, $"Before that, {Describe(suspects)}."],
                };
        return HasBetterFixThanRollback ? explainedCause : SuggestRevert(explainedCause, suspects);
    }

    private static DateTimeOffset GetLastStartTime(ObservedPod pod) =>
        pod.RunningSince
        ?? pod.Containers.Select(static container => container.End?.Finished - container.End?.RunTime).Max()
        ?? pod.Created;

    private static string DescribeAuthor(ObservedChange change) =>
        change.Manager switch
        {
            null => "a client",
            "helm" => "Helm",
            "consulpets" => "ConsulPets",
            "argocd-controller" => "Argo CD",
            "kustomize-controller" or "helm-controller" => "Flux",
            var name when name.StartsWith("kubectl", StringComparison.Ordinal) => "kubectl",
            var name => $"'{name}'",
        };

    private static string DescribeObject(ObservedChange change) =>
        change.Kind is null ? "the Pod template" : $"the {change.Kind} '{change.Name}'";

    private string Describe(ObservedChange[] changes)
    {
        ObservedChange mainChange = changes.FirstOrDefault(static change => change.IsByHelm) ?? changes[0];
        string[] differences = [.. changes.SelectMany(static change => change.Differences).Distinct()];
        string? differenceList = differences.Length > 0 ? $": {Phrases.List(differences, maxNames: 2)}" : null;

        // The user of Helm changes values, and not the objects that they lead to.
        bool showsValues = changes.All(static change =>
            change is { IsByHelm: true, PreviousRevision: not null, Differences.Count: > 0 }
        );
        string objects = showsValues ? "the release" : string.Join(" and ", changes.Take(3).Select(DescribeObject));
        return $"{DescribeAuthor(mainChange)} changed {objects} "
            + $"{Progress.FormatAge(clues.Now - changes[0].Time)}{differenceList}";
    }

    private DateTimeOffset GetProblemStartTime(ObservedPod pod)
    {
        if (!pod.Ready)
        {
            return pod.ReadyChanged ?? pod.Created;
        }

        return clues.FindHealth(pod)?.StableSince ?? pod.RunningSince ?? pod.Created;
    }

    // Raft and gossip use the addresses of Pods, so the servers need a Service only to find each other. A file matters
    // only to a container that can read it.
    private bool CanExplain(ObservedChange change) =>
        change.Kind switch
        {
            null => true,
            "Service" => cause.Kind is CauseKind.JoinFails or CauseKind.NotConnected
                || (cause.Check != "Pods" && affectedPods.Any(pod => Causes.HasNotJoined(clues.Set, pod))),
            "NetworkPolicy" => cause.Check != "Pods",
            _ when cause.MissingFile is { } missingFile => change.Name == missingFile,
            _ => cause.Kind is not (CauseKind.Unschedulable or CauseKind.VolumeOnOtherNode or CauseKind.ImageMissing),
        };

    // A file that has changed since the trouble began, and that the servers have not surely read yet.
    private bool IsCorrection(ObservedChange change) =>
        change.IsFile
        && affectedPods.All(pod =>
            GetProblemStartTime(pod) < change.Time
            && pod.Created < change.Time
            && GetLastStartTime(pod) < change.Time + FileSyncDelay
        );

    // A change that has reached the affected servers, and with which no server is known to work.
    private bool IsSuspect(ObservedChange change)
    {
        if (change.Kind is null)
        {
            return !affectedPods.Any(outdatedPods.Contains)
                && healthyPods.All(outdatedPods.Contains)
                && !affectedPods.Any(pod => HasWorked(pod, change));
        }

        bool hasReached =
            !change.IsFile
            || affectedPods.Any(pod => GetLastStartTime(pod) >= change.Time || GetProblemStartTime(pod) >= change.Time);
        return hasReached
            && !healthyPods.Any(pod => pod.HasFilesOf(change.Time))
            && !affectedPods.Any(pod => HasWorked(pod, change));
    }

    // The trouble began long after the change, and long after the start of the server.
    private bool HasWorked(ObservedPod pod, ObservedChange change) =>
        GetProblemStartTime(pod) - change.Time > SuspectWindow
        && pod.RunningSince is { } startTime
        && GetProblemStartTime(pod) - startTime > SuspectWindow;

    private bool IsNewTemplate(ObservedChange change) =>
        change.Kind is null && affectedPods.All(pod => GetProblemStartTime(pod) < change.Time);

    // Returns whether the affected servers lack a newer template that can fix them.
    private bool WaitsForTemplate()
    {
        if (cause.Fix is { MakesChanges: true } || !affectedPods.All(outdatedPods.Contains))
        {
            return false;
        }

        // A revision with which other servers work is not the reason, unless the user has reacted to the problem with a
        // new revision.
        bool revisionWorksElsewhere = healthyPods.Any(pod => pod.Revision == affectedPods[0].Revision);
        if (revisionWorksElsewhere && !clues.Evidence.Changes.Any(IsNewTemplate))
        {
            return false;
        }

        // The user must decide about a canary, and a newer template that fails too must not spread.
        bool canRollOut =
            clues.Workload.Operation is null or { Kind: OperationKind.Update or OperationKind.Undo, PausedAfter: null };
        IEnumerable<ObservedPod> updatedPods = clues.Set.Pods.Except(outdatedPods);
        return canRollOut && !updatedPods.Any(IsFailing);
    }

    private bool IsFailing(ObservedPod pod) =>
        OperationView.IsStuck(pod) || pod.Containers.Any(container => pod.IsFailing(container, clues.Now));

    private Cause SuggestRestart(string fact) =>
        cause with
        {
            Facts = [.. cause.Facts, fact],
            Remedy =
                $"If that change corrects the problem, {Clues.FormatNames(affectedPods)} must "
                + "restart to get the change.",
            Fix = Remedies.SuggestNewPods(clues, affectedPods),
            Occurrence = null,
        };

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
                Remedy = "The older version of Consul cannot read the data. Return to the newer version.",
                Fix = rollback,
            };
        }

        // Without a suspect, no fact has named the change.
        string? reason = suspects.Length == 0 ? "The problem began with the rollout. " : null;
        if (FindRemedyAtSource(suspects, isInFiles) is not (string remedy, var step))
        {
            string? autoscalerNote =
                cause.Kind == CauseKind.Unschedulable ? ", unless an autoscaler is adding a node" : null;
            return explainedCause with
            {
                Remedy = $"{reason}Return to the previous revision{autoscalerNote}.",
                Fix = rollback,
            };
        }

        // On a busy node, Autopilot calls a server that works unhealthy for a moment.
        ObservedPod[] otherRunningPods = [.. clues.Set.Pods.Where(static pod => pod.Running).Except(affectedPods)];
        string? restartWarning =
            isInFiles && otherRunningPods.Length > 0
                ? $" Until then, do not restart {Clues.FormatNames(otherRunningPods)}."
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
        if (IsFromGit(suspects))
        {
            return ($"Revert the commit, and roll out the result with {updateCommand}.", null);
        }

        if (suspects.Any(static change => change.IsByHelm))
        {
            string? partitionAdvice = clues.Workload.IsFromChart ? " and server.updatePartition=99" : null;
            int? previousRevision = (int?)
                suspects.Where(static change => change.IsByHelm).Min(static change => change.PreviousRevision);
            string firstStep = previousRevision is null
                ? "Upgrade with the previous values from Helm's history"
                : "Upgrade with the previous values";
            Suggestion? step = null;
            if (clues.Workload.Release is { } release)
            {
                step = previousRevision is null
                    ? new Suggestion.Show($"helm history {release}")
                    : new Suggestion.Show($"helm get values {release}{previousRevision:--revision} --output yaml");
            }
            return ($"{firstStep}{partitionAdvice}. Then run {updateCommand}.", step);
        }

        string changedObjects = string.Join(" and ", suspects.Take(3).Select(DescribeObject));
        string remedy =
            cause.IsVague || cause.Remedy.Length == 0
                ? $"Correct or revert the change of {changedObjects}."
                : cause.Remedy;
        return isInFiles ? ($"{remedy} Check again.", null) : null;
    }
}
