using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Causes that Kubernetes reports: why it does not create, schedule, or start a Pod.
/// </summary>
internal static partial class PodCauses
{
    // A claim gets its volume within this time. To attach and mount it can take a minute.
    private static readonly TimeSpan MaxProvisioningTime = TimeSpan.FromSeconds(20);

    /// <summary>Finds a Pod whose node is not ready.</summary>
    public static Cause? FindUnreadyNode(Clues clues)
    {
        ObservedPod? pod = clues.Set.Pods.FirstOrDefault(pod => IsOnUnreadyNode(clues, pod));
        if (pod is null)
        {
            return null;
        }

        string detail = $"{pod.Name} runs on the node {pod.Node}, which is not ready.";
        return new Cause(CauseKind.NodeNotReady, "Pods", detail, [pod.Name])
        {
            Remedy =
                "Kubernetes replaces the Pod only if the node returns, is deleted, "
                + "or has the taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute. "
                + "Before you delete or taint the node, make sure that its machine is off.",
            Fix = new Suggestion.Show($"kubectl describe node {pod.Node}", IsClusterWide: true),
        };
    }

    public static Cause? FindRejectedPod(Clues clues)
    {
        ObservedWorkload workload = clues.Workload;
        ObservedWarning? rejection = clues.FindWarning(workload.Name, static warning =>
            warning.Reason == "FailedCreate"
        );
        if (clues.Set.Pods.Count >= workload.Replicas || rejection is null)
        {
            return null;
        }

        // An update needs a leader, so a set that has never worked must be created again.
        bool canCreateAgain =
            workload is { IsCreatedByModule: true, DeploymentTool: null }
            && (clues.Set.Pods.Count == 0 || BootstrapRules.HasNothingToLose(clues.Set));
        string reason = rejection.Message.Split(" error: ", 2)[^1];
        string kind = workload.Kind.ToString().ToLowerInvariant();
        string remedy = canCreateAgain
            ? "Change the quota or the policy, or run New-ConsulPetSet again with other values, such as -Resources."
            : "Change the quota, the policy, or the Pod template.";
        if (!PolicyPattern().IsMatch(reason))
        {
            remedy = string.Empty;
        }

        if (InjectorExemption.MentionsInjector(reason))
        {
            remedy = canCreateAgain
                ? "Repair Consul's injector. If no Service selects Pods by only app=consul, which the chart exempts, "
                    + "you can instead run New-ConsulPetSet again with -Label @{ app = 'consul' }."
                : "Repair Consul's injector, or exclude this namespace from its webhook.";
        }

        string detail = $"Kubernetes rejects the Pod: {Phrases.EndWithPeriod(reason)}";
        var cause = new Cause(CauseKind.PodRejected, "Pods", detail, [])
        {
            Remedy = remedy,
            Fix = new Suggestion.Show($"kubectl describe {kind}/{workload.Name}"),
        };
        return GetsPreviousTemplate(clues.Set) && !InjectorExemption.MentionsInjector(reason)
            ? ExplainPause(clues, cause, namesPolicy: PolicyPattern().IsMatch(reason))
            : cause;
    }

    // Returns whether each missing Pod is below the partition, and the template has changed.
    private static bool GetsPreviousTemplate(PetSetObservation set)
    {
        ObservedWorkload workload = set.Workload;
        int unpausedPods = set.Pods.Count(pod =>
            pod.FindOrdinal(workload) - workload.FirstOrdinal >= workload.Partition
        );
        return workload is { Partition: > 0, IsRolledOut: false }
            && unpausedPods >= workload.Replicas - workload.Partition;
    }

    private static Cause ExplainPause(Clues clues, Cause cause, bool namesPolicy)
    {
        cause = cause with { Facts = ["Because the rollout is paused, the rejected Pod has the previous template."] };
        if (DataEvidence.IsEmpty(clues.Set, clues.Workload.Operation?.EmptyAt))
        {
            return cause with
            {
                Remedy = "No server has data, so an update can roll out the new template without a leader.",
                Fix = new Suggestion.Update(),
            };
        }

        // The end of the pause would let Kubernetes replace servers that work.
        string? policyAdvice = namesPolicy ? "Change the quota or the policy." : null;
        string? rolloutAdvice = clues.Set.Pods.Any(static pod => pod.Ready)
            ? null
            : "If the new template corrects the problem, follow 'Rolling out a change yourself' in docs/updates.md.";
        return cause with { Remedy = $"{policyAdvice} {rolloutAdvice}".Trim(), NeedsRevertAtSource = true };
    }

    public static Cause? FindUnschedulablePods(Clues clues)
    {
        // While the scheduler waits for a volume, the Pod shows no reason.
        ObservedPod[] pods = clues.Set.FindPods(pod =>
            pod is { Node: null, Deleting: false }
            && (pod.PhaseDetail is null ? WaitsForVolume(pod) : IsOverdue(clues, pod))
        );
        if (pods is not [var pod, ..])
        {
            return null;
        }

        string detail = pod.PhaseDetail ?? pod.Phase;
        string reason = LogTail.Quote(detail.Split(" preemption:")[0].TrimEnd(','));
        if (VolumeConflictPattern().IsMatch(detail) && !TemporaryObstaclePattern().IsMatch(detail))
        {
            (string remedy, Suggestion? fix) = Remedies.SuggestEmptyVolume(
                clues,
                [pod],
                "If that node or zone does not return, the server needs a new volume."
            );
            string conflict = $"The volume of {pod.Name} is bound to a node or zone that is not available: {reason}";
            return new Cause(CauseKind.VolumeOnOtherNode, "Pods", conflict, [pod.Name])
            {
                Remedy = remedy,
                Fix = fix,
                CanFollowChange = true,
            };
        }

        // A claim can wait for its Pod to get a node, and then it is not the reason.
        ObservedWarning? claimEvent = clues.FindEvent(pod.DataClaim);
        if (claimEvent is { Reason: "WaitForFirstConsumer" or "WaitForPodScheduled" })
        {
            claimEvent = null;
        }

        string state = pod.PhaseDetail is null
            ? $"Kubernetes has not scheduled {pods.FormatNames()}."
            : $"No node accepts {pods.FormatNames()}: {reason}";
        var cause = new Cause(CauseKind.Unschedulable, "Pods", state, pods.GetNames()) { CanFollowChange = true };
        if (claimEvent is not null)
        {
            return cause with
            {
                Detail = $"{state} The claim {claimEvent.Subject} has no volume: {QuoteClaimEvent(claimEvent)}",
                Remedy = SuggestOtherStorage(clues.Set),
                Fix = new Suggestion.Show($"kubectl describe pvc {claimEvent.Subject}"),
            };
        }

        // Another node does not help a Pod that waits for a claim.
        if (pod.PhaseDetail is null || detail.Contains("PersistentVolumeClaim", StringComparison.OrdinalIgnoreCase))
        {
            return cause with { Fix = Suggestion.ShowFacts(clues.Workload.Name) };
        }

        string resetAdvice =
            clues.Workload.Replicas > 1 && VolumeConflictPattern().IsMatch(detail)
                ? " If the node of its volume is gone, Reset-ConsulPet gives the server a new volume. "
                    + "That deletes its data, and copies the data of the other servers."
                : string.Empty;
        return cause with
        {
            Remedy =
                "Add or uncordon a node that fits, or change the requests and the scheduling rules "
                + $"of the servers.{resetAdvice}",
            Fix = new Suggestion.Show($"kubectl get nodes --show-labels", IsClusterWide: true),
        };

        bool WaitsForVolume(ObservedPod pod) =>
            clues.IsAtLeastAMinuteAgo(pod.Created)
            && clues.Set.Claims.Any(pvc => pod.Claims.Contains(pvc.Name) && pvc.Phase == "Pending");
    }

    public static Cause? FindMissingImage(Clues clues)
    {
        CheckVerdict verdict = PodChecks.CheckImage(clues.Set);
        if (verdict.Result != CheckResult.Failed)
        {
            return null;
        }

        string podName = verdict.Target[0];
        string detail = verdict.Detail + DescribeMissingPullSecret(clues, podName) + DescribePullError(clues, podName);

        // Another image does not help if the node cannot reach a registry, or cannot log in.
        bool isGuess = verdict.Fix is Suggestion.Update && !UnknownImagePattern().IsMatch(detail);
        return new Cause(CauseKind.ImageMissing, "Image", detail, verdict.Target)
        {
            Fix = isGuess ? Suggestion.ShowFacts(clues.Workload.Name) : verdict.Fix,
            CanFollowChange = true,
        };
    }

    /// <summary>
    /// Finds Pods that have a node, and wait for a volume, a Secret, an address, or an init container.
    /// </summary>
    public static Cause? FindPodThatCannotStart(Clues clues)
    {
        IEnumerable<ObservedPod> waitingPods = clues.Set.Pods.Where(pod =>
            pod is { Node: not null, Running: false, Deleting: false, Restarts: 0 } && IsOverdue(clues, pod)
        );
        foreach (ObservedPod pod in waitingPods)
        {
            if (FindWaitReason(clues, pod) is { } reason)
            {
                string detail = $"{pod.Name} cannot start: {LogTail.Quote(reason)}";
                return new Cause(CauseKind.PodCannotStart, "Pods", detail, [pod.Name])
                {
                    Fix = Suggestion.DescribePod(pod.Name),
                    IsVague = true,
                    CanFollowChange = true,
                };
            }
        }

        return null;
    }

    /// <summary>Finds Pods that are not ready, although their servers are healthy.</summary>
    public static Cause? FindFailingProbe(Clues clues)
    {
        ObservedPod[] pods = [.. clues.PersistentlyUnhealthyPods.Where(pod => !clues.IsUnhealthy(pod))];
        if (clues.Set.Consul?.Health is null || pods.Length == 0)
        {
            return null;
        }

        ObservedWarning? probeEvent = clues.FindWarning(pods[0].Name, static warning => warning.Reason == "Unhealthy");
        string detail =
            $"Consul is healthy, but a readiness probe of {pods.FormatNames()} fails." + QuoteEvent(probeEvent);
        return new Cause(CauseKind.ProbeFails, "Pods", detail, pods.GetNames())
        {
            Fix = Suggestion.ShowFacts(clues.Workload.Name),
            IsVague = true,
            CanFollowChange = true,
        };
    }

    /// <summary>
    /// Returns whether a Pod has had the time to get its volumes. A conflict with an existing volume counts at once,
    /// because waiting does not resolve it.
    /// </summary>
    public static bool IsOverdue(Clues clues, ObservedPod pod) =>
        clues.Set.ObservedAt - pod.Created >= MaxProvisioningTime
        || VolumeConflictPattern().IsMatch(pod.PhaseDetail ?? string.Empty);

    private static string SuggestOtherStorage(PetSetObservation set)
    {
        if (!BootstrapRules.HasNoVolume(set))
        {
            return "Check the StorageClass and its driver.";
        }

        string removal = set.Workload is { IsCreatedByModule: true, DeploymentTool: null }
            ? "delete the empty set and its Secrets with Remove-ConsulPetSet -PurgeVolumes"
            : "delete the StatefulSet and its empty claims";
        return $"Check the StorageClass and its driver. To choose another StorageClass, {removal}.";
    }

    // The controller follows its report with general advice.
    private static string QuoteClaimEvent(ObservedWarning claimEvent) =>
        LogExcerpt.Quote(claimEvent.Message.Split(". If volume creation is delayed")[0]);

    private static string QuoteEvent(ObservedWarning? warning) =>
        warning is null ? string.Empty : $" Kubernetes reports: {LogTail.Quote(warning.Message)}";

    // The kubelet reports: Unable to retrieve some image pull secrets (a, b); attempting to pull the image may not
    // succeed.
    private static string? DescribeMissingPullSecret(Clues clues, string pod)
    {
        ObservedWarning? warning = clues.Evidence.Warnings.FirstOrDefault(warning =>
            warning.Subject == pod && warning.Reason == "FailedToRetrieveImagePullSecret"
        );
        if (warning?.Message.Split('(', ')') is not [_, var secretNames, ..])
        {
            return null;
        }

        return $" The node has reported that the pull Secret '{secretNames}' does not exist in this namespace.";
    }

    // Each layer of the runtime repeats the image before it adds its reason: Failed to pull image "a": failed to
    // resolve reference "a": not found.
    private static string DescribePullError(Clues clues, string pod)
    {
        ObservedWarning? warning = clues.FindWarning(pod, static candidate =>
            candidate.Message.StartsWith("Failed to pull", StringComparison.Ordinal)
        );
        if (warning?.Message.Split('"') is not [_, var image, ..])
        {
            return QuoteEvent(warning);
        }

        string[] parts = warning.Message.Split(": ");
        IEnumerable<string> reasons = parts[..^1]
            .Where(part => !part.TrimEnd('"').EndsWith(image, StringComparison.Ordinal))
            .Append(parts[^1]);
        return QuoteEvent(warning with { Message = string.Join(": ", reasons) });
    }

    private static bool IsOnUnreadyNode(Clues clues, ObservedPod pod)
    {
        ObservedNode? node = clues.Evidence.Nodes.FirstOrDefault(node => node.Name == pod.Node);
        if (node is not null)
        {
            return !node.Ready;
        }

        // Without the permission to list nodes, the Pod shows it: its containers are still ready, but it is not.
        return !pod.Ready
            && pod.Containers.All(static container => container.Ready)
            && clues.FindWarning(pod.Name, static warning => warning.Reason == "NodeNotReady") is not null;
    }

    private static string? FindWaitReason(Clues clues, ObservedPod pod)
    {
        bool isOverdue = clues.IsAtLeastAMinuteAgo(pod.Created);
        ObservedContainer? initContainer = pod.Containers.FirstOrDefault(static container =>
            container is { Running: true, Ready: false }
        );
        if (initContainer is not null && isOverdue)
        {
            LogLine? lastLine = clues.GetLog(pod, initContainer.Name).Lines.LastOrDefault();
            return $"{pod.Problem?.Message} {lastLine?.Text}".Trim();
        }

        if (pod.Phase == "Failed")
        {
            return pod.Problem?.Message;
        }

        if (pod.PhaseDetail is not null)
        {
            return pod.PhaseDetail;
        }

        ObservedWarning? warning = clues.FindWarning(pod.Name, static warning => warning.Reason != "FailedScheduling");
        return isOverdue ? warning?.Message : null;
    }

    [GeneratedRegex("volume node affinity conflict|PersistentVolume's node affinity")]
    private static partial Regex VolumeConflictPattern();

    [GeneratedRegex("not found|manifest unknown|InvalidImageName")]
    private static partial Regex UnknownImagePattern();

    // A missing ServiceAccount or a webhook that is down also keeps Kubernetes from creating a Pod.
    [GeneratedRegex("quota|violates|denied|usage per|ratio per")]
    private static partial Regex PolicyPattern();

    // With one of these reasons, the node of the volume can still exist and accept the Pod later.
    [GeneratedRegex(
        @"unschedulable|Insufficient|Too many|taint(?! \{node-role\.kubernetes\.io/)|"
            + "Pod's node affinity|anti-affinity|topology spread|free ports|volume count"
    )]
    private static partial Regex TemporaryObstaclePattern();
}
