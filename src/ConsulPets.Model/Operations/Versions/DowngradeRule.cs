namespace ConsulPets.Operations;

/// <summary>
/// Refuses an update to an older version of Consul, whose servers can fail to start on the data of the newer version.
/// </summary>
internal static class DowngradeRule
{
    /// <summary>
    /// Returns the refusal for the version that a tag names, or that the program in the image reports.
    /// </summary>
    /// <param name="isNamed">
    /// Whether the user specified the image. Then a server that has crashed with a newer one counts too.
    /// </param>
    public static PlanRefusal? Refusal(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        string image,
        string? reported,
        bool isNamed
    )
    {
        // A server that never started has written no data. Without a leader, no server is ready. Without Pods, the set
        // is suspended.
        bool hasReady = pods.Any(static pod => pod.Ready);
        IEnumerable<string> current =
            pods.Count == 0
                ? [workload.Image]
                : pods.Where(pod =>
                        isNamed ? pod.Running || pod.Restarts > 0
                        : hasReady ? pod.Ready
                        : pod.Running
                    )
                    .Select(static pod => pod.Image);

        // The tag of another image need not be a version of Consul.
        return reported is not null
                ? Refusal(
                    workload.Name,
                    current.Where(static one => ImageReference.Parse(one).IsConsul),
                    $"consul:{reported}"
                )
            : ImageReference.Parse(image).IsConsul || ImageRules.CanSkip([workload.Image], image)
                ? Refusal(workload.Name, current, image)
            : null;
    }

    /// <summary>Returns the refusal; null if the new image is not older, or if its tag contains no version.</summary>
    /// <param name="currentImages">The images that the servers run.</param>
    public static PlanRefusal? Refusal(string set, IEnumerable<string> currentImages, string newImage)
    {
        if (
            currentImages.Select(VersionOf).Max() is not { } current
            || VersionOf(newImage) is not { } requested
            || !IsOlder(requested, current)
        )
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.ConsulDowngrade,
            $"Consul {requested} is older than {current}, which '{set}' runs. "
                + "Older servers can fail to start on the data of newer ones.",
            $"Choose version {current} or later, or use -Force to downgrade anyway."
        );
    }

    /// <summary>Adds the rollback to the last revision with which all servers ran the image, if there is one.</summary>
    public static PlanRefusal WithRollback(
        PlanRefusal refusal,
        ObservedWorkload workload,
        string image,
        IEnumerable<ConsulRevision> revisions
    ) =>
        RevisionHistory.LastHealthy(revisions.Where(revision => revision.Image == image)) is { Revision: var number }
            ? refusal with
            {
                Advice =
                    refusal.Advice
                    + Advice.Run(
                        $" To return to revision {number}, which ran this image",
                        new Suggestion.Undo(number).For(workload)
                    ),
            }
            : refusal;

    private static Version? VersionOf(string image) => ImageReference.Parse(image).Version;

    // The tag "1.22" means the latest 1.22 version.
    private static bool IsOlder(Version requested, Version current)
    {
        bool hasPatches = requested.Build >= 0 && current.Build >= 0;
        return hasPatches
            ? requested < current
            : new Version(requested.Major, requested.Minor) < new Version(current.Major, current.Minor);
    }
}
