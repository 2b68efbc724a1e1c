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
    public static Cause? Deletion(Clues clues)
    {
        if (clues.Set.Pods.FirstOrDefault(pod => pod.Deleting && clues.IsOld(pod.DeletionDue)) is not { } pod)
        {
            return null;
        }

        TimeSpan delay = clues.Now - pod.DeletionDue!.Value;
        string overdue =
            $"The Pod {pod.Name} has not ended, "
            + $"although its deletion was due {(delay.TotalMinutes < 2 ? "a minute ago" : Progress.Ago(delay))}.";
        bool runs = pod.Running || pod.Containers.Any(static container => container.Running);
        if (!runs && pod.Finalizers.Count > 0)
        {
            // With the UID, the command cannot change the next Pod of this name.
            string patch = $$$"""{"metadata":{"uid":"{{{pod.Uid}}}","finalizers":null}}""";
            string finalizers = Phrases.List([.. pod.Finalizers.Select(static name => $"'{name}'")]);
            string holder =
                pod.Finalizers.Count == 1 ? $"The finalizer {finalizers} holds" : $"The finalizers {finalizers} hold";
            return new(
                CauseKind.PodCannotEnd,
                "Pods",
                $"{overdue} {holder} it, so Kubernetes cannot replace the server.",
                [pod.Name]
            )
            {
                Remedy = "Repair the controller that owns the finalizer, or remove the finalizer.",
                Fix = new Suggestion.Configure($"kubectl patch pod {pod.Name} --type=merge --patch {patch}"),
            };
        }

        string reason = clues.WarningOf(pod.Name, static one => one.Reason is "FailedKillPod" or "FailedPreStopHook")
            is { } warning
            ? $"The kubelet reports: {LogEnd.Quote(warning.Message)}"
            : $"The kubelet has not {(runs ? "stopped its containers" : "released its volumes and its network")}.";
        return new(CauseKind.PodCannotEnd, "Pods", $"{overdue} {reason}", [pod.Name])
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
    public static Cause? MissingFile(Clues clues)
    {
        (ObservedPod Pod, Match Match)[] reports =
        [
            .. from pod in clues.Set.Pods
            where pod is { Ready: false, Deleting: false } && PodCauses.IsLate(clues, pod)
            from message in Obstacles(clues, pod)
            from match in Missing().Matches(message)
            select (pod, match),
        ];
        if (reports is not [(var blocked, var first), ..])
        {
            return null;
        }

        string kind = first.Groups["secret"].Success ? "Secret" : "ConfigMap";
        string? key = first.Groups["key"].Success ? first.Groups["key"].Value : null;
        RequiredFile[] required = [.. (clues.Evidence.Start?.Required ?? []).Where(file => file.Kind == kind)];

        // For a key of a volume, the kubelet does not name the object.
        string? name =
            first.Groups["name"].Success ? first.Groups["name"].Value
            : required.Where(file => file.Keys.Contains(key)).ToArray() is [var only] ? only.Name
            : null;
        if (name is null)
        {
            return null;
        }

        string[] servers =
        [
            .. reports.Where(one => one.Match.Value == first.Value).Select(static one => one.Pod.Name).Distinct(),
        ];
        string[] keys =
        [
            .. required
                .Where(file => file.Name == name)
                .SelectMany(static file => file.Keys)
                .Select(static one => $"'{one}'"),
        ];
        string content =
            keys.Length == 0
                ? string.Empty
                : $" with the {(keys.Length == 1 ? "key" : "keys")} {string.Join(", ", keys)}";
        string flaw = key is null ? "does not exist" : $"has no key '{key}'";
        bool isInUse = clues.Set.Pods.Any(other => other.Ready && other.Revision == blocked.Revision);
        string? danger = isInUse
            ? " Use the values that the running servers have. Until then, do not restart those servers."
            : null;
        return new(
            CauseKind.PodCannotStart,
            "Pods",
            $"{Phrases.List(servers)} cannot start, because the {kind} '{name}' {flaw}.",
            servers
        )
        {
            Remedy = (key is null ? $"Create the {kind}{content}." : $"Add the key to the {kind}.") + danger,
            MissingFile = name,
            CanFollowChange = true,
        };
    }

    // An Event outlives its reason, so it counts only while no container has started. A mount can fail once while the
    // kubelet fills its cache.
    private static IEnumerable<string> Obstacles(Clues clues, ObservedPod pod)
    {
        bool waitsForVolumes =
            clues.IsOld(pod.Created)
            && pod.Waiting.All(static waiting => waiting.Reason is "ContainerCreating" or "PodInitializing");
        waitsForVolumes &=
            !pod.Running && pod.Containers.All(static container => container is { Running: false, End: null });
        IEnumerable<ObservedWarning> events = clues.Evidence.Warnings.Where(warning =>
            waitsForVolumes && warning.Subject == pod.Name && warning.Reason == "FailedMount"
        );
        return pod
            .Waiting.Select(static waiting => waiting.Message)
            .Concat(events.Select(static warning => warning.Message));
    }

    // kubernetes, pkg/kubelet/kubelet_pods.go and pkg/volume
    [GeneratedRegex(
        """((?<secret>secret)|configmap)s? "(?<name>[^"]+)" not found|"""
            + @"couldn't find key (?<key>\S+) in ((?<secret>Secret)|ConfigMap) \S+/(?<name>\S+)|"
            + @"references non-existent ((?<secret>secret)|config) key: (?<key>[\w.-]+)",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Missing();
}
