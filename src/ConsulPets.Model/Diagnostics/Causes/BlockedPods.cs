using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Pods that wait for something outside of them, and continue by themselves when a person has provided or removed it.
/// </summary>
internal static partial class BlockedPods
{
    /// <summary>
    /// Finds a Pod whose deletion is overdue. Kubernetes waits first for the containers, and then for the finalizers.
    /// </summary>
    public static Cause? FindOverdueDeletion(Clues clues)
    {
        ObservedPod? pod = clues.Set.Pods.FirstOrDefault(pod =>
            pod.Deleting && clues.IsAtLeastAMinuteAgo(pod.DeletionDue)
        );
        if (pod is null)
        {
            return null;
        }

        TimeSpan delay = clues.Now - pod.DeletionDue!.Value;
        string dueTime = delay.TotalMinutes < 2 ? "a minute ago" : Progress.FormatAge(delay);
        string problem = $"The Pod {pod.Name} has not ended, although its deletion was due {dueTime}.";
        bool hasRunningContainer = pod.Running || pod.Containers.Any(static container => container.Running);
        if (!hasRunningContainer && pod.Finalizers.Count > 0)
        {
            // With the UID, the command cannot change the next Pod of this name.
            string patch = $$$"""{"metadata":{"uid":"{{{pod.Uid}}}","finalizers":null}}""";
            string finalizers = Phrases.List(pod.Finalizers.Select(static name => $"'{name}'"));
            string holder =
                pod.Finalizers.Count == 1 ? $"The finalizer {finalizers} holds" : $"The finalizers {finalizers} hold";
            string detail = $"{problem} {holder} it, so Kubernetes cannot replace the server.";
            return new Cause(CauseKind.PodCannotEnd, "Pods", detail, [pod.Name])
            {
                Remedy =
                    "Repair the controller that owns the finalizer, or remove the finalizer, "
                    + "which skips that controller's cleanup.",
                Fix = new Suggestion.Configure($"kubectl patch pod {pod.Name} --type=merge --patch {patch}"),
            };
        }

        ObservedWarning? warning = clues.FindWarning(pod.Name, static warning =>
            warning.Reason is "FailedKillPod" or "FailedPreStopHook"
        );
        string pendingStep = hasRunningContainer ? "stopped its containers" : "released its volumes and its network";
        string reason = warning is null
            ? $"The kubelet has not {pendingStep}."
            : $"The kubelet reports: {LogTail.Quote(warning.Message)}";
        return new Cause(CauseKind.PodCannotEnd, "Pods", $"{problem} {reason}", [pod.Name])
        {
            Remedy =
                $"Check the node {pod.Node}, and restart its kubelet or its container runtime. "
                + "Do not force the deletion, because two servers could then use one volume.",
            Fix = new Suggestion.Show($"kubectl describe node {pod.Node}", IsClusterWide: true),
        };
    }

    /// <summary>
    /// Finds a Secret, a ConfigMap, or a key that a Pod needs. The kubelet names it, also to an account that cannot
    /// read Secrets.
    /// </summary>
    public static Cause? FindMissingFile(Clues clues)
    {
        (ObservedPod Pod, Match Match)[] reports =
        [
            .. from pod in clues.Set.Pods
            where pod is { Ready: false, Deleting: false } && PodCauses.IsOverdue(clues, pod)
            from message in GetKubeletMessages(clues, pod)
            from match in MissingObjectPattern().Matches(message)
            select (pod, match),
        ];
        if (reports is not [(var blockedPod, var firstMatch), ..])
        {
            return null;
        }

        string kind = firstMatch.Groups["secret"].Success ? "Secret" : "ConfigMap";
        string? key = firstMatch.Groups["key"].Success ? firstMatch.Groups["key"].Value : null;
        RequiredFile[] files = [.. (clues.Evidence.Start?.RequiredFiles ?? []).Where(file => file.Kind == kind)];

        // For a key of a volume, the kubelet does not name the object.
        string? name = firstMatch.Groups["name"].Success
            ? firstMatch.Groups["name"].Value
            : FindOnlyFileWithKey(files, key);
        if (name is null)
        {
            return null;
        }

        string[] servers =
        [
            .. reports
                .Where(report => report.Match.Value == firstMatch.Value)
                .Select(static report => report.Pod.Name)
                .Distinct(),
        ];
        string[] keys = [.. files.Where(file => file.Name == name).SelectMany(static file => file.Keys)];
        string? content = keys.Length == 0 ? null : $" with {Phrases.NameObjects("key", keys, keys.Length)}";
        string flaw = key is null ? "does not exist" : $"has no key '{key}'";
        bool isInUse = clues.Set.Pods.Any(pod => pod.Ready && pod.Revision == blockedPod.Revision);
        string? restartWarning = isInUse
            ? " Use the values that the running servers have. Until then, do not restart those servers."
            : null;
        string detail = $"{Phrases.List(servers)} cannot start, because the {kind} '{name}' {flaw}.";
        return new Cause(CauseKind.PodCannotStart, "Pods", detail, servers)
        {
            Remedy = (key is null ? $"Create the {kind}{content}." : $"Add the key to the {kind}.") + restartWarning,
            MissingFile = name,
            CanFollowChange = true,
        };
    }

    private static string? FindOnlyFileWithKey(RequiredFile[] files, string? key)
    {
        RequiredFile[] filesWithKey = [.. files.Where(file => file.Keys.Contains(key))];
        return filesWithKey.Length == 1 ? filesWithKey[0].Name : null;
    }

    // An Event outlives its reason, so it counts only while no container has started. A mount can fail once while the
    // kubelet fills its cache.
    private static IEnumerable<string> GetKubeletMessages(Clues clues, ObservedPod pod)
    {
        bool isInitializing = pod.Waiting.All(static container =>
            container.Reason is "ContainerCreating" or "PodInitializing"
        );
        bool hasNeverRun =
            !pod.Running && pod.Containers.All(static container => container is { Running: false, End: null });
        bool waitsForVolumes = clues.IsAtLeastAMinuteAgo(pod.Created) && isInitializing && hasNeverRun;
        IEnumerable<ObservedWarning> events = clues.Evidence.Warnings.Where(warning =>
            waitsForVolumes && warning.Subject == pod.Name && warning.Reason == "FailedMount"
        );
        return pod
            .Waiting.Select(static container => container.Message)
            .Concat(events.Select(static warning => warning.Message));
    }

    // kubernetes, pkg/kubelet/kubelet_pods.go and pkg/volume
    [GeneratedRegex(
        """((?<secret>secret)|configmap)s? "(?<name>[^"]+)" not found|"""
            + @"couldn't find key (?<key>\S+) in ((?<secret>Secret)|ConfigMap) \S+/(?<name>\S+)|"
            + @"references non-existent ((?<secret>secret)|config) key: (?<key>[\w.-]+)",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex MissingObjectPattern();
}
