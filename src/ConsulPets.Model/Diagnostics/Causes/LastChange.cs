using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Says what changed last before the trouble, and who did it. The remedy addresses the owner of that change. A change
/// is blamed only if the set worked before it.
/// </summary>
internal sealed partial class LastChange(Clues clues, Cause cause)
{
    // One 'helm upgrade' or 'kubectl apply' writes several objects.
    private static readonly TimeSpan SameDeploymentWindow = TimeSpan.FromMinutes(1);

    // The kubelet needs this long to update the files of a Pod that exists.
    private static readonly TimeSpan FileSyncDelay = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan SuspectWindow = TimeSpan.FromHours(1);

    private static readonly TimeSpan MinProvenTime = TimeSpan.FromMinutes(30);

    // The time of a Pod's status comes from its node, and the time of a change from the API server.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    private readonly ObservedPod[] healthyPods = clues.GetHealthyPods(cause);
    private readonly ObservedPod[] affectedPods = [.. clues.GetAffectedPods(cause).Except(clues.GetHealthyPods(cause))];
    private readonly IReadOnlyList<ObservedPod> outdatedPods = UpdateChecks.FindOutdatedPods(clues.Set);

    // A rollback is safer than a reset. Other fixes are more exact than a return to the previous state.
    private bool HasBetterFixThanRollback =>
        cause.Fix
            is { MakesChanges: true }
                and not (Suggestion.Reset or Suggestion.Undo or Suggestion.Update { Image: not null });

    // The user must decide about a canary.
    private bool CanRollOut =>
        clues.Workload.Operation is null or { Kind: OperationKind.Update or OperationKind.Undo, PausedAfter: null };

    // If one of them fails, their template must not spread.
    private IEnumerable<ObservedPod> UpdatedPods => clues.Set.Pods.Except(outdatedPods);

    public Cause Apply()
    {
        // A stage of Protect-ConsulPetSet cannot be undone alone.
        if (affectedPods.Length == 0 || clues.Workload.Operation is { Purpose: RunPurpose.Protection })
        {
            return cause;
        }

        bool hasNeverWorked = DataEvidence.HasNeverWorked(clues.Set);
        if (hasNeverWorked && LacksFirstWorkingTemplate())
        {
            return SuggestTemplate([.. outdatedPods]);
        }

        ObservedChange[] changes = [.. clues.Evidence.Changes.Where(CanExplain)];
        ObservedChange? correction = changes.Where(IsCorrection).MaxBy(static change => change.Time);
        if (correction is not null && !HasBetterFixThanRollback)
        {
            return SuggestRestart($"After the trouble began, {Describe([correction])}.", affectedPods);
        }

        if (hasNeverWorked)
        {
            return WithoutRollback();
        }

        ObservedChange[] suspects = [.. changes.Where(IsSuspect).OrderByDescending(static change => change.Time)];
        suspects = [.. suspects.Where(change => suspects[0].Time - change.Time < SameDeploymentWindow)];
        if (!suspects.Any(static change => change.IsFile) && WaitsForTemplate())
        {
            return SuggestTemplate(affectedPods);
        }

        if (suspects.Length == 0 && changes.Any(change => change.Kind is null && WasDownBefore(change)))
        {
            return WithoutRollback();
        }

        string[] facts = suspects.Length == 0 ? [] : [$"Before that, {Describe(suspects)}."];
        Cause explainedCause = cause with { Facts = [.. cause.Facts, .. facts] };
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
        if (WasDownBefore(change) || HasHadLeaderWith(change))
        {
            return false;
        }

        if (change.Kind is null)
        {
            return !affectedPods.Any(outdatedPods.Contains)
                && healthyPods.All(outdatedPods.Contains)
                && !WasRolledOutLongBefore(change)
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

    // Too many servers for a quorum have been down since before the change.
    private bool WasDownBefore(ObservedChange change)
    {
        int downCount = clues.Set.Pods.Count(pod =>
            !pod.Ready
            && (pod.Node is null ? pod.Created : pod.ReadyChanged) is { } time
            && change.Time - time > ClockTolerance
        );
        return !clues.HasLeader && clues.Workload.Replicas - downCount < RaftQuorum.Majority(clues.Workload.Replicas);
    }

    // Each server has started after the change, and has been ready before it lost the leader. A change of the network
    // acts at once, but one of the template or a file can need load to do harm.
    private bool HasHadLeaderWith(ObservedChange change) =>
        cause.Check == "Leader"
        && affectedPods.All(pod =>
            pod is { Ready: false, RunningSince: { } startTime, ReadyChanged: { } unreadySince }
            && change.Time < startTime
            && unreadySince - startTime > ClockTolerance
            && (change is { Kind: not null, IsFile: false } || unreadySince - change.Time > MinProvenTime)
        );

    // Kubernetes completes a rollout when all Pods are ready with it.
    private bool WasRolledOutLongBefore(ObservedChange change) =>
        clues.Workload.IsRolledOut && affectedPods.Min(GetProblemStartTime) - change.Time > SuspectWindow;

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

        return CanRollOut && !UpdatedPods.Any(IsFailing);
    }

    // An updated Pod that has no node says nothing about the template while outdated Pods occupy the nodes.
    private bool LacksFirstWorkingTemplate() =>
        outdatedPods.Count > 0 && CanRollOut && !UpdatedPods.Any(pod => pod.Node is not null && IsFailing(pod));

    private bool IsFailing(ObservedPod pod) =>
        OperationView.IsStuck(pod) || pod.Containers.Any(container => pod.IsFailing(container, clues.Now));
}
