using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class PodChecks
{
    public static CheckVerdict CheckPods(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        IReadOnlyList<ObservedPod> pods = subject.Observation.Pods;
        Cause? cause = PodCauses.FindUnreadyNode(subject.Clues) ?? LogCauses.FindTooOldData(subject.Clues);
        if (cause is not null)
        {
            return CheckVerdict.FromCause(cause);
        }

        string[] missingPods =
        [
            .. workload
                .DesiredOrdinals.Where(ordinal => !pods.Any(pod => pod.FindOrdinal(workload) == ordinal))
                .Select(ordinal => $"{workload.Name}-{ordinal}"),
        ];
        Cause? rejection = PodCauses.FindRejectedPod(subject.Clues);
        ObservedPod[] failedPods = [.. FindFailedPods(subject).Where(static pod => FindImageProblem(pod) is null)];
        if (failedPods.Length > 0 && rejection is null)
        {
            IEnumerable<string> problems = failedPods
                .Take(3)
                .Select(static pod => Phrases.EndWithPeriod(PetSetHealth.DescribeUnreadyPod(pod)));
            Suggestion? fix = subject.IsIsolated(failedPods[0]) ? null : SuggestFix(subject.Observation, failedPods[0]);
            return CheckVerdict.Failed(string.Join(" ", problems), fix, failedPods.GetNames());
        }

        if (pods.Count < workload.Replicas || missingPods.Length > 0)
        {
            string detail =
                missingPods.Length > 0
                    ? $"Missing: {Phrases.List(missingPods)}."
                    : $"{pods.Count} of {workload.Replicas} Pods exist.";
            detail += rejection is null ? string.Empty : $" {rejection.Detail}";
            var describeSet = new Suggestion.Show($"kubectl describe {subject.KubectlName}");
            return CheckVerdict.Failed(detail, describeSet, missingPods);
        }

        ObservedPod[] unreadyPods = [.. pods.Where(static pod => !pod.Ready)];
        if (unreadyPods.Length > 0)
        {
            IEnumerable<string> states = unreadyPods.Select(static pod =>
                pod.Phase == "Running" ? pod.Name : $"{pod.Name} ({pod.Phase})"
            );
            bool isTemporary = unreadyPods.All(pod => pod.Deleting || subject.IsStarting(pod));
            return CheckVerdict.Warning(
                $"Not ready yet: {Phrases.List(states)}.",
                isTemporary ? subject.SuggestWait() : null,
                unreadyPods.GetNames()
            );
        }

        return CheckCrashes(subject) ?? CheckVerdict.Passed($"{pods.Count} of {workload.Replicas} Pods are ready.");
    }

    // One exit is no news, because a repair causes it too.
    private static CheckVerdict? CheckCrashes(CheckSubject subject)
    {
        CheckVerdict? undecided = null;
        foreach (ObservedPod pod in subject.Observation.Pods)
        {
            if (FindCrash(pod, subject.Observation.ObservedAt) is not { Exits: > 1 } crash)
            {
                continue;
            }

            string detail = $"{pod.Name} is ready now, but its container '{crash.Container}' {crash.Describe()}.";
            if (crash.IsRepeated)
            {
                return CheckVerdict.Warning(detail, SuggestLogs(subject.Workload, pod, crash.Container), pod.Name);
            }

            undecided = CheckVerdict.Skipped($"{detail} {ContainerCrash.TooEarly}");
        }

        return undecided;
    }

    // Like a new Pod, a restart in place starts the count again.
    private static ContainerCrash? FindCrash(ObservedPod pod, DateTimeOffset now)
    {
        int plannedRestarts = pod.LastInPlaceRestart is { } restart ? restart.Restarts + 1 : 0;
        return ContainerCrash.Find(pod.Containers.Select(WithoutPlannedRestarts), now);

        ObservedContainer WithoutPlannedRestarts(ObservedContainer container) =>
            container.Name == pod.Container ? container with { Restarts = pod.Restarts - plannedRestarts } : container;
    }

    public static CheckVerdict CheckImage(PetSetObservation set)
    {
        ObservedPod[] waitingPods = set.FindPods(static pod => FindImageProblem(pod) is not null);
        if (waitingPods.Length == 0)
        {
            string[] images = [.. set.Pods.Select(static pod => pod.Image).Distinct()];
            return images.Length == 0
                ? CheckVerdict.Skipped("There are no Pods.")
                : CheckVerdict.Passed($"Available: {Phrases.List(images)}.");
        }

        ObservedWaiting problem = FindImageProblem(waitingPods[0])!;
        return CheckVerdict.Failed(
            $"{waitingPods.FormatNames()} cannot get the image {problem.Image} ({problem.Reason}).",
            SuggestFix(set, waitingPods[0]),
            waitingPods.GetNames()
        );
    }

    /// <summary>Returns the Pods that do not become ready without help.</summary>
    public static IReadOnlyList<ObservedPod> FindFailedPods(CheckSubject subject) =>
        subject.Observation.FindPods(pod => HasFailed(subject, pod));

    private static bool HasFailed(CheckSubject subject, ObservedPod pod)
    {
        if (IsOnFailedNode(subject, pod) || FindImageProblem(pod) is not null)
        {
            return true;
        }

        if (pod.Ready || pod.Deleting)
        {
            return false;
        }

        bool isStartingNormally = pod.PhaseDetail is null && subject.IsStarting(pod);
        return !isStartingNormally && !PetSetHealth.LacksOnlyVote(subject.Observation, pod);
    }

    private static bool IsOnFailedNode(CheckSubject subject, ObservedPod pod) =>
        (subject.Find(SetEvidence.Nodes) ?? []).Any(node => node.Name == pod.Node && !node.Ready);

    private static ObservedWaiting? FindImageProblem(ObservedPod pod) =>
        pod.Waiting.FirstOrDefault(static container => container.IsImageProblem);

    /// <summary>
    /// Returns the command that ends a rollout whose Pod does not work. Null if the Pod is not from a rollout.
    /// </summary>
    public static Suggestion? SuggestRollback(PetSetObservation set, ObservedPod pod)
    {
        IReadOnlyList<ObservedPod> outdatedPods = UpdateChecks.FindOutdatedPods(set);
        if (outdatedPods.Contains(pod) || DataEvidence.HasNeverWorked(set))
        {
            return null;
        }

        bool isCrashing = pod is { Running: false, Restarts: > 0 } && FindImageProblem(pod) is null;
        if (isCrashing && FindNewerImage(set, pod) is { } newerImage)
        {
            // An older version crashes on newer data. Another rollback would continue the one that has caused this.
            return new Suggestion.Update(newerImage, UnhealthyFirst: true);
        }

        // If a rollback has written its template and has not helped, the rollout was not the cause.
        bool canRollbackHelp = set.Workload.Operation switch
        {
            { Kind: OperationKind.Update } => true,
            { Kind: OperationKind.Undo } undo => undo.TemplateHash != undo.WrittenShape.TemplateHash,
            _ => outdatedPods.Count > 0,
        };
        return canRollbackHelp ? new Suggestion.Undo() : null;
    }

    /// <summary>Returns the image of the newest server if a Pod has an older release series. Otherwise, null.</summary>
    public static string? FindNewerImage(PetSetObservation set, ObservedPod pod)
    {
        VersionChange? change = VersionChange.Find(set, pod.Image);
        bool isOlder = change?.To is { } podVersion && podVersion.Series < change.Servers[^1].Build.Series;
        return isOlder ? change!.Servers[^1].Pod.Image : null;
    }

    /// <summary>
    /// Returns the command that shows the log of a container, or of its previous run if it has restarted.
    /// </summary>
    public static Suggestion SuggestLogs(ObservedWorkload workload, ObservedPod pod, string? container = null)
    {
        string? otherContainer = container == pod.Container ? null : container;
        bool becameUnreadyInThisRun =
            pod is { Ready: false, RunningSince: { } startTime, ReadyChanged: { } unreadySince }
            && startTime < unreadySince;
        bool showPreviousRun = otherContainer is not null || (pod.Restarts > 0 && !becameUnreadyInThisRun);
        return new Suggestion.Show(
            $"Get-ConsulPetLog {workload.Name} -Pet "
                + $"{pod.Name}{otherContainer:-Container}{showPreviousRun:-Previous} -Tail 50"
        );
    }

    private static Suggestion SuggestFix(PetSetObservation set, ObservedPod pod)
    {
        ObservedWaiting? imageProblem = FindImageProblem(pod);
        bool isConsulImage = imageProblem?.Image == pod.Image;
        if (isConsulImage && set.Workload.Image != pod.Image)
        {
            // The template was corrected. Kubernetes does not replace a Pod that never became ready (kubernetes#67250).
            return new Suggestion.Restart([pod.Name], Waits: false);
        }

        bool isCrashing = pod is { Running: false, Restarts: > 0 };
        bool isUnschedulable = pod is { Node: null, PhaseDetail: not null };
        bool canBeTemplateFault = isConsulImage || isCrashing || isUnschedulable;
        if (canBeTemplateFault && SuggestRollback(set, pod) is { } rollback)
        {
            return rollback;
        }

        if (isConsulImage && pod.Image != ConsulRelease.Image && BootstrapRules.HasNothingToLose(set))
        {
            return new Suggestion.Update(ConsulRelease.Image, UnhealthyFirst: true);
        }

        var showStatus = new Suggestion.Show(
            $"Get-ConsulPet {pod.Name} -PetSet {set.Workload.Name} | Format-List Name, Status, Message"
        );

        // Only events show why a volume is not mounted. During a back-off, older kubelets also omit why a pull failed.
        Suggestion showEvents = Suggestion.DescribePod(pod.Name);
        if (imageProblem is not null)
        {
            bool statusLacksReason =
                imageProblem.Reason == "ImagePullBackOff"
                && !imageProblem.Message.Contains("ErrImagePull", StringComparison.Ordinal);
            return statusLacksReason ? showEvents : showStatus;
        }

        return pod switch
        {
            { Restarts: > 0 } or { Running: true } => SuggestLogs(set.Workload, pod),
            { PhaseDetail: not null } => showStatus,
            _ => showEvents,
        };
    }
}
