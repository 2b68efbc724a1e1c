namespace ConsulPets.Diagnostics;

/// <summary>Finds why the Pods of a workload that is not a pet set do not run.</summary>
internal static class UnmanagedCauses
{
    // The rules of a pet set that need no answer from Consul, in the same order.
    private static readonly Func<Clues, Cause?>[] Rules =
    [
        PodCauses.FindUnreadyNode,
        BlockedPods.FindOverdueDeletion,
        PodCauses.FindRejectedPod,
        PodCauses.FindUnschedulablePods,
        PodCauses.FindMissingImage,
        BlockedPods.FindMissingFile,
        ContainerCauses.FindOutOfMemory,
        LogCauses.FindKnownLine,
        ContainerCauses.FindCrash,
        PodCauses.FindPodThatCannotStart,
    ];

    // The remedies of the other kinds can name commands that work only for a pet set.
    private static readonly CauseKind[] KindsWithGeneralRemedy =
    [
        CauseKind.NodeNotReady,
        CauseKind.PodCannotEnd,
        CauseKind.PodRejected,
        CauseKind.PodCannotStart,
        CauseKind.VolumeNotWritable,
        CauseKind.EntryPointNeedsRoot,
    ];

    private static readonly Version FirstVersionOnlyFromHashiCorp = new(1, 16);

    /// <summary>Returns a cause whose command is one of kubectl. Null if no rule applies.</summary>
    public static Cause? Find(UnmanagedWorkload workload, Evidence evidence)
    {
        // The advice for a paused rollout applies only to a pet set.
        PetSetObservation set = workload.Set with { Workload = workload.Set.Workload with { Partition = 0 } };

        // Errors reach reports, which quote only the logs of Consul servers.
        LogTail[] consulLogs =
        [
            .. evidence.Logs.Where(log => workload.RunsServers && set.Pods.Any(pod => pod.Container == log.Container)),
        ];
        var clues = new Clues(set, evidence with { Logs = consulLogs });
        Cause? cause = Rules.Select(rule => rule(clues)).FirstOrDefault(static cause => cause is not null);
        if (cause is null || clues.GetAffectedPods(cause) is not [var pod, ..])
        {
            return cause;
        }

        if (KindsWithGeneralRemedy.Contains(cause.Kind))
        {
            bool needsPetSet = cause.Fix is not null && cause.Fix.ToCommand(set.Workload).Name != "kubectl";
            return needsPetSet ? cause with { Fix = ShowPod(pod) } : cause;
        }

        (string remedy, Suggestion? fix) = cause.Kind switch
        {
            CauseKind.ImageMissing => SuggestImage(workload, pod),
            CauseKind.OutOfMemory => ("Give the container more memory.", null),
            _ => (string.Empty, null),
        };
        return cause with { Remedy = remedy, Fix = fix ?? ShowPod(pod) };
    }

    private static (string Remedy, Suggestion? Fix) SuggestImage(UnmanagedWorkload workload, ObservedPod pod)
    {
        var image = ImageReference.Parse(pod.Image);
        bool isConsulMissing = pod.Waiting.Any(container => container.IsImageProblem && container.Image == pod.Image);
        bool isTooNew = image.IsFloating || image.Version >= FirstVersionOnlyFromHashiCorp;
        bool isInTemplate = pod.Image == workload.Set.Workload.Image;
        if (!isConsulMissing || !isTooNew || !isInTemplate || !ImageReference.AreSame(image.Repository, "consul"))
        {
            return (string.Empty, null);
        }

        const string Remedy =
            "Docker Hub's image 'consul' ends at 1.15, and has no tag 'latest'. Use 'hashicorp/consul:<version>'.";

        // A ready Pod can have the only copy of the data, and the version of the data on a volume is not known.
        if (workload.HasReadyPod || (image.Version is null && pod.KeepsData))
        {
            return (Remedy, null);
        }

        string newImage = image.Version is null ? ConsulRelease.Image : image.WithVersion(image.Version);
        return (Remedy, new Suggestion.Configure($"kubectl set image {workload.Reference} {pod.Container}={newImage}"));
    }

    private static Suggestion ShowPod(ObservedPod pod)
    {
        ObservedContainer? failedContainer = pod.Containers.FirstOrDefault(static container =>
            container is { Ready: false, Restarts: > 0, End.IsOutOfMemory: false }
        );
        if (failedContainer is null)
        {
            return Suggestion.DescribePod(pod.Name);
        }

        return new Suggestion.Show(
            $"kubectl logs {pod.Name} --container {failedContainer.Name}{failedContainer.Running:--previous}"
        );
    }
}
