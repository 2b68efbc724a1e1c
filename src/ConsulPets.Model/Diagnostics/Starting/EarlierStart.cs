using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Servers that would start with an earlier revision. Helm and other tools change their ConfigMaps in place, so an old
/// version of Consul reads the settings that were written for the new one.
/// </summary>
/// <param name="Revision">The revision that says which files the servers mount. Null if it is unknown.</param>
internal sealed record EarlierStart(string? Revision, string Image, IReadOnlyList<string> Servers)
{
    /// <summary>The result of a Pod with that image and those files. Null if it did not run.</summary>
    public ImageCheck? Consul { get; init; }

    /// <summary>
    /// Returns the starts that differ from the newest template: a container restarts with the image of its Pod, and a
    /// Pod below the partition returns with the last completed revision.
    /// </summary>
    /// <param name="completedImage">The image of the last completed revision. Null if it is unknown.</param>
    public static IReadOnlyList<EarlierStart> Find(PetSetObservation set, string? completedImage)
    {
        ObservedWorkload workload = set.Workload;
        IReadOnlyList<ObservedPod> outdatedPods = UpdateChecks.FindOutdatedPods(set);
        List<(string? Revision, string Image, string Server)> starts =
        [
            .. from pod in set.Pods
            where !pod.Deleting && (pod.Running || pod.Restarts > 0)
            where pod.Image != workload.Image || outdatedPods.Contains(pod)
            select (pod.CompleteRevision, pod.Image, pod.Name),
        ];
        if (completedImage is not null)
        {
            starts.AddRange(
                ListHeldServers(workload).Select(server => (workload.CompletedRevision, completedImage, server))
            );
        }

        return
        [
            .. from start in starts.Distinct()
            group start.Server by (start.Revision, start.Image) into servers
            select new EarlierStart(
                servers.Key.Revision,
                servers.Key.Image,
                [.. servers.Order(PodNameComparer.Instance)]
            ),
        ];
    }

    /// <summary>Returns the servers whose next Pod gets the last completed revision instead of the newest.</summary>
    public static IReadOnlyList<string> ListHeldServers(ObservedWorkload workload)
    {
        if (workload.IsOnDelete || workload.IsRolledOut)
        {
            return [];
        }

        IEnumerable<int> ordinals = workload.DesiredOrdinals.Take(workload.Partition);
        return [.. ordinals.Select(ordinal => FormattableString.Invariant($"{workload.Name}-{ordinal}"))];
    }
}
