using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Says what changed last before the trouble, and who did it. The cure goes to the owner of that change.
/// </summary>
internal sealed class LastChange(Clues clues, Cause cause)
{
    // One 'helm upgrade' or 'kubectl apply' writes several objects.
    private static readonly TimeSpan Together = TimeSpan.FromMinutes(1);

    // The kubelet needs this long to update the files of a Pod that exists.
    private static readonly TimeSpan Delivery = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan Shortly = TimeSpan.FromHours(1);

    private readonly ObservedPod[] healthy = clues.Healthy(cause);
    private readonly ObservedPod[] affected = [.. clues.Affected(cause).Except(clues.Healthy(cause))];
    private readonly IReadOnlyList<ObservedPod> outdated = UpdateChecks.Outdated(clues.Set);

    // A rollback is safer than a reset. Other cures are more exact than a return to the previous state.
    private bool HasOwnCure =>
        cause.Fix
            is { IsCure: true }
                and not (Suggestion.Reset or Suggestion.Undo or Suggestion.Update { Image: not null });

    public Cause Apply()
    {
        // A stage of Protect-ConsulPetSet cannot be undone alone.
        if (affected.Length == 0 || clues.Workload.Operation is { Purpose: RunPurpose.Protection })
        {
            return cause;
        }

        ObservedChange[] changes = [.. clues.Evidence.Changes.Where(CanExplain)];
        if (changes.Where(IsCorrection).MaxBy(static change => change.Time) is { } correction && !HasOwnCure)
        {
            return StartAgain($"After the trouble began, {Describe([correction])}.");
        }

        ObservedChange[] suspects = [.. changes.Where(IsSuspect).OrderByDescending(static change => change.Time)];
        suspects = [.. suspects.Where(change => suspects[0].Time - change.Time < Together)];
        if (!suspects.Any(static change => change.IsFile) && WaitsForTemplate())
        {
            return StartAgain(
                "The Pod template has changed in the meantime, "
                    + $"but {Clues.List(affected)} still {(affected.Length == 1 ? "has" : "have")} an older revision."
            );
        }

        Cause explained =
            suspects.Length == 0
                ? cause
                : cause with
                {
                    Facts = [.. cause.Facts, $"Before the trouble began, {Describe(suspects)}."],
                };
        return HasOwnCure ? explained : Revert(explained, suspects);
    }

    private static DateTimeOffset LastStart(ObservedPod pod) =>
        pod.RunningSince
        ?? pod.Containers.Select(static container => container.End?.Finished - container.End?.Ran).Max()
        ?? pod.Created;

    private static string Owner(ObservedChange change) =>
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

    private static string Title(ObservedChange change) =>
        change.Kind is null ? "the Pod template" : $"the {change.Kind} '{change.Name}'";

    private string Describe(ObservedChange[] changes)
    {
        ObservedChange main = changes.FirstOrDefault(static change => change.IsByHelm) ?? changes[0];
        string[] differences = [.. changes.SelectMany(static change => change.Differences).Distinct()];
        string? what = differences.Length > 0 ? $": {Phrases.List(differences)}" : null;

        // The user of Helm changes values, and not the objects that they lead to.
        bool showsValues = changes.All(static change =>
            change is { IsByHelm: true, Earlier: not null, Differences.Count: > 0 }
        );
        string objects = showsValues ? "the release" : string.Join(" and ", changes.Take(3).Select(Title));
        return $"{Owner(main)} changed {objects} {Progress.Ago(clues.Now - changes[0].Time)}{what}";
    }

    private DateTimeOffset Began(ObservedPod pod) =>
        (pod.Ready ? clues.HealthOf(pod)?.StableSince ?? pod.RunningSince : pod.ReadyChanged) ?? pod.Created;

    // Raft and gossip use the addresses of Pods, so the servers need a Service only to find each other. A file matters
    // only to a container that can read it.
    private bool CanExplain(ObservedChange change) =>
        change.Kind switch
        {
            null => true,
            "Service" => cause.Kind is CauseKind.JoinFails or CauseKind.NotConnected
                || (cause.Check != "Pods" && affected.Any(pod => Causes.HasNotJoined(clues.Set, pod))),
            "NetworkPolicy" => cause.Check != "Pods",
            _ when cause.MissingFile is { } missing => change.Name == missing,
            _ => cause.Kind is not (CauseKind.Unschedulable or CauseKind.VolumeOnOtherNode or CauseKind.ImageMissing),
        };

    // A file that has changed since the trouble began, and that the servers have not surely read yet.
    private bool IsCorrection(ObservedChange change) =>
        change.IsFile
        && affected.All(pod =>
            Began(pod) < change.Time && pod.Created < change.Time && LastStart(pod) < change.Time + Delivery
        );

    // A change that has reached the affected servers, and with which no server is known to work.
    private bool IsSuspect(ObservedChange change)
    {
        if (change.Kind is null)
        {
            return !affected.Any(outdated.Contains)
                && healthy.All(outdated.Contains)
                && !affected.Any(pod => HasWorked(pod, change));
        }

        bool hasReached =
            !change.IsFile || affected.Any(pod => LastStart(pod) >= change.Time || Began(pod) >= change.Time);
        return hasReached
            && !healthy.Any(pod => pod.HasFilesOf(change.Time))
            && !affected.Any(pod => HasWorked(pod, change));
    }

    // The trouble began long after the change, and long after the start of the server.
    private bool HasWorked(ObservedPod pod, ObservedChange change) =>
        Began(pod) - change.Time > Shortly && Began(pod) - pod.RunningSince > Shortly;

    private bool IsNewTemplate(ObservedChange change) =>
        change.Kind is null && affected.All(pod => Began(pod) < change.Time);

    // A revision with which other servers work is not the reason, unless the user has answered the trouble with a new
    // one. The user must decide about a canary, and a newer template that fails too must not spread.
    private bool WaitsForTemplate() =>
        cause.Fix is not { IsCure: true }
        && affected.All(outdated.Contains)
        && (!healthy.Any(pod => pod.Revision == affected[0].Revision) || clues.Evidence.Changes.Any(IsNewTemplate))
        && clues.Workload.Operation is null or { Kind: OperationKind.Update or OperationKind.Undo, PausedAfter: null }
        && !clues
            .Set.Pods.Except(outdated)
            .Any(pod =>
                OperationView.IsStuck(pod) || pod.Containers.Any(container => pod.IsFailing(container, clues.Now))
            );

    private Cause StartAgain(string fact) =>
        cause with
        {
            Facts = [.. cause.Facts, fact],
            Remedy = $"If that change corrects the problem, {Clues.List(affected)} must restart to get the change.",
            Fix = Cures.StartAgain(clues, affected),
            Occurrence = null,
        };

    private Cause Revert(Cause explained, ObservedChange[] suspects)
    {
        // A server that works without the change shows that it is to blame. Otherwise, the time must show it.
        bool isLikely = suspects.Length > 0 && affected.Min(Began) - suspects[0].Time < Shortly;
        bool isInFiles =
            suspects.Any(static change => change.IsFile)
            && (isLikely || healthy.Length > 0)
            && affected.Any(pod => LastStart(pod) >= suspects[0].Time);
        ObservedChange? template = suspects.FirstOrDefault(static change => change.Kind is null);
        Suggestion? rollback = PodChecks.Rollback(clues.Set, affected[0]);
        if (rollback is null && isLikely && template?.Earlier is { } earlier && affected.All(OperationView.IsStuck))
        {
            rollback = new Suggestion.Undo(earlier);
        }

        if (cause.MissingFile is not null)
        {
            return OrRevert(explained, template, rollback);
        }

        if (rollback is Suggestion.Update || (rollback is null && !isInFiles))
        {
            return rollback is null
                ? explained
                : explained with
                {
                    Remedy = "The older version of Consul cannot read the data. Return to the newer version.",
                    Fix = rollback,
                };
        }

        // Without a suspect, no fact has named the change.
        string? reason = suspects.Length == 0 ? "The problem began with the rollout. " : null;
        if (SourceRemedy(suspects, isInFiles) is not (string remedy, var step))
        {
            string? autoscaler =
                cause.Kind == CauseKind.Unschedulable ? ", unless an autoscaler is adding a node" : null;
            return explained with { Remedy = $"{reason}Return to the previous revision{autoscaler}.", Fix = rollback };
        }

        // On a busy node, Autopilot calls a server that works unhealthy for a moment.
        ObservedPod[] running = [.. clues.Set.Pods.Where(static pod => pod.Running).Except(affected)];
        string? danger =
            isInFiles && running.Length > 0
                ? $" Until then, do not restart {Clues.List(running)}, "
                    + "because each server that starts reads the same files."
                : null;
        return explained with
        {
            Remedy = reason + remedy + danger,
            Fix = step ?? cause.Fix as Suggestion.Show,
            NeedsOwner = true,
        };
    }

    private bool IsFromGit(params ObservedChange[] changes) =>
        clues.Workload is { Controller: not null, IsOnDelete: true }
        || changes.Any(static change => Owner(change) is "Argo CD" or "Flux");

    // The cause keeps its own remedy. No command is suggested, because the previous revision can need the missing
    // object too.
    private Cause OrRevert(Cause explained, ObservedChange? template, Suggestion? rollback)
    {
        string? way = template switch
        {
            null => null,
            _ when IsFromGit(template) => "revert the commit",
            { IsByHelm: true } => "see docs/runbooks/helm.md",
            _ => rollback is Suggestion.Undo ? $"run {rollback.Text(clues.Workload)}" : null,
        };
        return way is null
            ? explained
            : explained with
            {
                Remedy = $"{cause.Remedy} If the change was a mistake, {way}.",
                NeedsOwner = true,
            };
    }

    // Returns what a person must do at the source of a change, and the command for the first step. Null if a rollback
    // is enough.
    private (string Remedy, Suggestion? Step)? SourceRemedy(ObservedChange[] suspects, bool isInFiles)
    {
        string update = new Suggestion.Update(UnhealthyFirst: true).Text(clues.Workload);
        if (IsFromGit(suspects))
        {
            return ($"Revert the commit, and roll out the result with {update}.", null);
        }

        if (suspects.Any(static change => change.IsByHelm))
        {
            string? pause = clues.Workload.IsOfChart ? " and with server.updatePartition=99" : null;
            int? earlier = (int?)suspects.Where(static change => change.IsByHelm).Min(static change => change.Earlier);
            string first = earlier is null
                ? "Find the previous values of the Helm release in its history"
                : "Get the previous values of the Helm release";
            Suggestion? step = (clues.Workload.Release, earlier) switch
            {
                (null, _) => null,
                (var release, null) => new Suggestion.Show($"helm history {release}"),
                (var release, _) => new Suggestion.Show($"helm get values {release}{earlier:--revision} --output yaml"),
            };
            return ($"{first}, and upgrade with them{pause}. Then run {update}.", step);
        }

        string changed = string.Join(" and ", suspects.Take(3).Select(Title));
        string remedy =
            cause.IsVague || cause.Remedy.Length == 0 ? $"Correct or revert the change of {changed}." : cause.Remedy;
        return isInFiles ? ($"{remedy} Then run the checks again.", null) : null;
    }
}
