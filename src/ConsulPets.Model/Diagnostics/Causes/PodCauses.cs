using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Causes that Kubernetes reports: why it does not create, schedule, or start a Pod, and why a container ends.
/// </summary>
internal static partial class PodCauses
{
    public static readonly TimeSpan LongestKill = TimeSpan.FromHours(1);

    private static readonly TimeSpan LongestBackOff = TimeSpan.FromMinutes(6);

    // A claim gets its volume within this time. To attach and mount it can take a minute.
    private static readonly TimeSpan LongestSetup = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Without the permission to list nodes, the Pod shows it: its containers are still ready, but it is not.
    /// </summary>
    public static Cause? NodeNotReady(Clues clues) =>
        clues.Set.Pods.FirstOrDefault(pod =>
            clues.Evidence.Nodes.FirstOrDefault(node => node.Name == pod.Node) is { } node
                ? !node.Ready
                : !pod.Ready
                    && pod.Containers.All(static container => container.Ready)
                    && clues.WarningOf(pod.Name, static warning => warning.Reason == "NodeNotReady") is not null
        )
            is { } lost
            ? new(
                CauseKind.NodeNotReady,
                "Pods",
                $"{lost.Name} runs on the node {lost.Node}, which is not ready.",
                [lost.Name]
            )
            {
                Remedy =
                    "Kubernetes replaces the Pod only if the node returns, is deleted, "
                    + "or has the taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute. "
                    + "Before you delete or taint the node, make sure that its machine is off.",
                Fix = new Suggestion.Show($"kubectl describe node {lost.Node}", IsClusterWide: true),
            }
            : null;

    public static Cause? Rejected(Clues clues) =>
        clues.Set.Pods.Count < clues.Workload.Replicas
        && clues.WarningOf(clues.Workload.Name, static warning => warning.Reason == "FailedCreate") is { } rejection
            ? new(
                CauseKind.PodRejected,
                "Pods",
                $"Kubernetes rejects the Pod: {Phrases.Sentence(rejection.Message.Split(" error: ", 2)[^1])}",
                []
            )
            {
                // An update needs a leader.
                Remedy =
                    clues.Workload is { IsOurs: true, Tool: null }
                    && (clues.Set.Pods.Count == 0 || BootstrapRules.HasNothingToLose(clues.Set))
                        ? "Change the quota or the policy, or run New-ConsulPetSet again with other values, "
                            + "such as -Resources."
                        : "Change the quota, the policy, or the Pod template.",
                Fix = new Suggestion.Show(
                    $"kubectl describe {clues.Workload.Kind.ToString().ToLowerInvariant()}/{clues.Workload.Name}"
                ),
            }
            : null;

    public static Cause? Unschedulable(Clues clues)
    {
        // While the scheduler waits for a volume, the Pod shows no reason.
        ObservedPod[] pods =
        [
            .. clues.Set.Pods.Where(pod =>
                pod is { Node: null, Deleting: false }
                && (pod.PhaseDetail is null ? WaitsForVolume(pod) : IsLate(clues, pod))
            ),
        ];
        if (pods is not [var pod, ..])
        {
            return null;
        }

        string detail = pod.PhaseDetail ?? pod.Phase;
        string reason = LogEnd.Quote(detail.Split(" preemption:")[0].TrimEnd(','));
        if (VolumeConflict().IsMatch(detail) && !NodeCanReturn().IsMatch(detail))
        {
            (string remedy, Suggestion? fix) = Cures.EmptyVolume(
                clues,
                [pod],
                "If that node or zone does not return, the server needs a new volume."
            );
            return new(
                CauseKind.VolumeOnOtherNode,
                "Pods",
                $"The volume of {pod.Name} is bound to a node or zone that is not available: {reason}",
                [pod.Name]
            )
            {
                Remedy = remedy,
                Fix = fix,
                CanFollowChange = true,
            };
        }

        // A claim can wait for its Pod to get a node, and then it is not the reason.
        ObservedWarning? claim = clues.EventOf(pod.DataClaim)
            is { Reason: not ("WaitForFirstConsumer" or "WaitForPodScheduled") } found
            ? found
            : null;
        string volume = claim is null
            ? string.Empty
            : $" The claim {claim.Subject} has no volume: {LogEnd.Quote(claim.Message)}";
        string bound = VolumeConflict().IsMatch(detail)
            ? " If the node of its volume is gone, Reset-ConsulPet gives the server a new volume."
            : string.Empty;
        string state = pod.PhaseDetail is null
            ? $"Kubernetes has not scheduled {Clues.List(pods)}."
            : $"No node accepts {Clues.List(pods)}: {reason}";
        return new(CauseKind.Unschedulable, "Pods", state + volume, Clues.Names(pods))
        {
            Remedy = claim is null
                ? "Add or uncordon a node that fits, or change the requests and the scheduling rules "
                    + $"of the servers.{bound}"
                : "Check the StorageClass and its driver.",
            Fix = claim is null
                ? new Suggestion.Show($"kubectl get nodes --show-labels", IsClusterWide: true)
                : new Suggestion.Show($"kubectl describe pvc {claim.Subject}"),
            CanFollowChange = true,
        };

        bool WaitsForVolume(ObservedPod pod) =>
            clues.IsOld(pod.Created)
            && clues.Set.Claims.Any(claim => pod.Claims.Contains(claim.Name) && claim.Phase == "Pending");
    }

    public static Cause? Image(Clues clues) =>
        PodChecks.Image(clues.Set) is { Result: CheckResult.Failed } image
            ? new(
                CauseKind.ImageMissing,
                "Image",
                image.Detail + PullSecret(clues, image.Target[0]) + PullError(clues, image.Target[0]),
                image.Target
            )
            {
                Fix = image.Fix,
                CanFollowChange = true,
            }
            : null;

    /// <summary>
    /// An earlier kill of Consul explains no other problem, so it counts only for a set that is stable again.
    /// </summary>
    public static Cause? OutOfMemory(Clues clues)
    {
        bool isStable = WaitRules.Judge(WaitCondition.Stable, clues.Set).IsMet;
        (ObservedPod Pod, ObservedContainer Container)[] killed = Containers(clues, (pod, container) =>
            isStable
                ? container.Name == pod.Container
                    && container.WasKilledAfter(clues.Now - LongestKill)
                    && !HasOtherResourcesSince(pod, container)
                : container.WasKilledAfter(clues.Now - LongestBackOff)
        );
        if (killed is not [(var pod, var container), ..])
        {
            return null;
        }

        string[] names =
        [
            .. killed.Where(one => one.Container.Name == container.Name).Select(static one => one.Pod.Name),
        ];
        if (HasOtherResourcesSince(pod, container))
        {
            return new(
                CauseKind.OutOfMemory,
                "Memory",
                $"{Subject(pod, container, [pod.Name])} was killed before its memory limit changed (OOMKilled).",
                [pod.Name]
            )
            {
                Remedy = "Kubernetes starts the container with the new limit within five minutes.",
            };
        }

        string limit = container.MemoryLimit is { } bytes
            ? $"at the memory limit of {Phrases.Memory(bytes)}"
            : "because the node was out of memory";
        (string remedy, Suggestion? fix) = Cures.MoreMemory(clues, pod, container);
        return new(
            CauseKind.OutOfMemory,
            "Memory",
            $"{Subject(pod, container, names)} {(names.Length == 1 ? "was" : "were")} killed {limit} (OOMKilled).",
            names
        )
        {
            Remedy = container.Name == pod.Container ? $"{CapacityChecks.WhatFills} {remedy}".TrimEnd() : remedy,
            Fix = fix,
            Occurrence = killed.Any(one =>
                one.Pod.IsFailing(one.Container, clues.Set.Taken) && one.Container.Restarts >= 2
            )
                ? Occurrence(killed)
                : null,
            CanFollowChange = !isStable && fix is not null,
        };
    }

    public static Cause? Crash(Clues clues)
    {
        (ObservedPod Pod, ObservedContainer Container)[] failing = Containers(clues, (pod, container) =>
            pod.IsFailing(container, clues.Set.Taken) && container.Restarts > 0
        );
        if (failing is not [(var pod, var container), ..])
        {
            return null;
        }

        int code = container.End!.Code;
        string[] names =
        [
            .. failing
                .Where(one => one.Container.Name == container.Name && one.Container.End!.Code == code)
                .Select(static one => one.Pod.Name),
        ];
        IReadOnlyList<LogLine> lines = clues.LogOf(pod, container.Name).Lines;
        ObservedWarning? probe = clues.WarningOf(pod.Name, static warning =>
            warning.Reason == "Unhealthy" && !warning.Message.StartsWith("Readiness", StringComparison.Ordinal)
        );
        bool isProbed =
            probe is not null
            && code is 0 or 1 or 137 or 143
            && !lines.Any(static line => line.Text.Contains("Error starting", StringComparison.Ordinal));
        string reason =
            isProbed ? $" Kubernetes stops the container because a probe fails: {LogEnd.Quote(probe!.Message)}"
            : (lines.LastOrDefault(static line => line.Level == ConsulLogLevel.Error) ?? lines.LastOrDefault())
                is { } last
                ? $" Its last error is: {LogEnd.Quote(last.Text)}"
            : container.End.Message is { } message ? $" {LogEnd.Quote(message)}"
            : string.Empty;

        // No error in the log explains a signal. Consul catches those that it can, and then exits with 0 or 1.
        string? signal =
            isProbed ? null
            : code == 137 ? "killed from outside (SIGKILL, exit code 137)"
            : lines.Any(static line => CaughtSignal().IsMatch(line.Text)) ? "stopped from outside by a signal"
            : null;
        string what = signal is null
            ? FormattableString.Invariant($"{(names.Length == 1 ? "exits" : "exit")} with code {code}.{reason}")
            : $"{(names.Length == 1 ? "was" : "were")} {signal}.";
        return new(CauseKind.Crash, "Pods", $"{Subject(pod, container, names)} {what}", names)
        {
            Remedy = signal is null
                ? "Correct the error in the Pod template or in the files that the Pod mounts. "
                    + "Kubernetes starts the container again within five minutes."
                : "Kubernetes starts the container again within five minutes. "
                    + "If this repeats, find out which process on the node sends the signal.",
            Fix = PodChecks.Logs(clues.Workload, pod, container.Name),

            // Other containers often wait for something by exiting.
            Occurrence = container.Name == pod.Container && container.Restarts >= 2 ? Occurrence(failing) : null,
            IsVague = signal is null && !isProbed,
            CanFollowChange = signal is null || container.Restarts >= 2,
        };
    }

    /// <summary>
    /// Finds Pods that have a node, and wait for a volume, a Secret, an address, or an init container.
    /// </summary>
    public static Cause? CannotStart(Clues clues)
    {
        foreach (
            ObservedPod pod in clues.Set.Pods.Where(pod =>
                pod is { Node: not null, Running: false, Deleting: false, Restarts: 0 } && IsLate(clues, pod)
            )
        )
        {
            ObservedContainer? init = pod.Containers.FirstOrDefault(static container =>
                container is { Running: true, Ready: false }
            );
            string? reason =
                init is not null && clues.IsOld(pod.Created)
                    ? $"{pod.Problem?.Message} {clues.LogOf(pod, init.Name).Lines.LastOrDefault()?.Text}".Trim()
                : pod.Phase == "Failed" ? pod.Problem?.Message
                : pod.PhaseDetail
                    ?? clues
                        .WarningOf(pod.Name, warning =>
                            warning.Reason != "FailedScheduling" && clues.IsOld(pod.Created)
                        )
                        ?.Message;
            if (reason is not null)
            {
                return new(
                    CauseKind.PodCannotStart,
                    "Pods",
                    $"{pod.Name} cannot start: {LogEnd.Quote(reason)}",
                    [pod.Name]
                )
                {
                    Remedy = "Fix the reported problem.",
                    Fix = new Suggestion.Show($"kubectl describe pod {pod.Name}"),
                    IsVague = true,
                    CanFollowChange = true,
                };
            }
        }

        return null;
    }

    /// <summary>Finds Pods that are not ready, although their servers are healthy.</summary>
    public static Cause? Probe(Clues clues) =>
        clues.Set.Consul is { Health: not null }
        && clues.Troubled.Where(pod => !clues.IsUnhealthy(pod)).ToArray() is [var pod, ..] pods
            ? new(
                CauseKind.ProbeFails,
                "Pods",
                $"Consul is healthy, but a readiness probe of {Clues.List(pods)} fails."
                    + Reason(clues.WarningOf(pod.Name, static warning => warning.Reason == "Unhealthy")),
                Clues.Names(pods)
            )
            {
                Remedy = "Correct the probe in the Pod template.",
                Fix = new Suggestion.Show($"kubectl describe pod {pod.Name}"),
                IsVague = true,
                CanFollowChange = true,
            }
            : null;

    /// <summary>
    /// Returns whether a Pod has had the time to get its volumes. A conflict with a volume that exists does not pass.
    /// </summary>
    public static bool IsLate(Clues clues, ObservedPod pod) =>
        clues.Set.Taken - pod.Created >= LongestSetup || VolumeConflict().IsMatch(pod.PhaseDetail ?? string.Empty);

    // A Pod that is changed while it runs still shows the kill at its previous limit.
    private static bool HasOtherResourcesSince(ObservedPod pod, ObservedContainer container) =>
        pod.ResourcesChanged >= container.End?.Finished;

    private static string Reason(ObservedWarning? warning) =>
        warning is null ? string.Empty : $" Kubernetes reports: {LogEnd.Quote(warning.Message)}";

    // The kubelet reports: Unable to retrieve some image pull secrets (a, b); attempting to pull the image may not
    // succeed.
    private static string? PullSecret(Clues clues, string pod) =>
        clues
            .Evidence.Warnings.FirstOrDefault(warning =>
                warning.Subject == pod && warning.Reason == "FailedToRetrieveImagePullSecret"
            )
            ?.Message.Split('(', ')')
            is [_, var names, ..]
            ? $" The node has reported that the pull Secret '{names}' does not exist in this namespace."
            : null;

    // Each layer of the runtime repeats the image before it adds its reason: Failed to pull image "a": failed to
    // resolve reference "a": not found.
    private static string PullError(Clues clues, string pod)
    {
        ObservedWarning? warning = clues.WarningOf(pod, static one =>
            one.Message.StartsWith("Failed to pull", StringComparison.Ordinal)
        );
        if (warning?.Message.Split('"') is not [_, var image, ..])
        {
            return Reason(warning);
        }

        string[] parts = warning.Message.Split(": ");
        IEnumerable<string> reasons = parts[..^1]
            .Where(part => !part.TrimEnd('"').EndsWith(image, StringComparison.Ordinal))
            .Append(parts[^1]);
        return Reason(warning with { Message = string.Join(": ", reasons) });
    }

    private static string Subject(ObservedPod pod, ObservedContainer container, string[] names) =>
        container.Name == pod.Container
            ? Phrases.List(names)
            : $"The {(names.Length == 1 ? "container" : "containers")} '{container.Name}' of {Phrases.List(names)}";

    private static DateTimeOffset Occurrence((ObservedPod Pod, ObservedContainer Container)[] failed) =>
        failed.Max(static one => one.Container.End!.Finished);

    private static (ObservedPod Pod, ObservedContainer Container)[] Containers(
        Clues clues,
        Func<ObservedPod, ObservedContainer, bool> filter
    ) =>
        [
            .. from pod in clues.Set.Pods
            where !pod.Deleting
            from container in pod.Containers
            where filter(pod, container)
            select (pod, container),
        ];

    [GeneratedRegex("volume node affinity conflict|PersistentVolume's node affinity", RegexOptions.CultureInvariant)]
    private static partial Regex VolumeConflict();

    // The node of the volume can be among these.
    [GeneratedRegex(
        @"unschedulable|Insufficient|Too many|taint(?! \{node-role\.kubernetes\.io/)|Pod's node affinity|anti-affinity|free ports|volume count",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex NodeCanReturn();

    [GeneratedRegex("Graceful shutdown disabled|Gracefully shutting down agent", RegexOptions.CultureInvariant)]
    private static partial Regex CaughtSignal();
}
