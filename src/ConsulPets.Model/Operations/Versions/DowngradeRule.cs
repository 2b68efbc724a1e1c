namespace ConsulPets.Operations;

/// <summary>
/// Refuses an update to an older version of Consul, whose servers can fail to start on the data of the newer version.
/// </summary>
internal static class DowngradeRule
{
    /// <summary>
    /// Returns the refusal for the version that a tag names, or that the program in the image reports.
    /// </summary>
    /// <param name="isImageSpecified">
    /// Whether the user specified the image. Then a server that has crashed with a newer one counts too.
    /// </param>
    public static PlanRefusal? Check(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        string image,
        string? reportedVersion,
        bool isImageSpecified
    )
    {
        // Without Pods, the set is suspended.
        IEnumerable<string> currentImages =
            pods.Count == 0 ? [workload.Image] : GetStartedPods(pods, isImageSpecified).Select(static pod => pod.Image);

        // The tag of another image need not be a version of Consul.
        if (reportedVersion is not null)
        {
            IEnumerable<string> consulImages = currentImages.Where(static name => ImageReference.Parse(name).IsConsul);
            return Check(workload.Name, consulImages, $"consul:{reportedVersion}");
        }

        bool canCompareTags = ImageReference.Parse(image).IsConsul || ImageRules.CanSkipCheck([workload.Image], image);
        return canCompareTags ? Check(workload.Name, currentImages, image) : null;
    }

    /// <summary>Returns the refusal; null if the new image is not older, or if its tag contains no version.</summary>
    /// <param name="currentImages">The images that the servers run.</param>
    public static PlanRefusal? Check(string setName, IEnumerable<string> currentImages, string newImage)
    {
        Version? currentVersion = currentImages.Select(ParseVersion).Max();
        Version? requestedVersion = ParseVersion(newImage);
        if (currentVersion is null || requestedVersion is null || !IsOlder(requestedVersion, currentVersion))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.ConsulDowngrade,
            $"Consul {requestedVersion} is older than {currentVersion}, which '{setName}' runs. "
                + "Older servers can fail to start on the data of newer ones.",
            $"Choose version {currentVersion} or later, or use -Force to downgrade anyway."
        );
    }

    /// <summary>Adds the rollback to the last revision with which all servers ran the image, if there is one.</summary>
    public static PlanRefusal WithRollback(
        PlanRefusal refusal,
        ObservedWorkload workload,
        string image,
        IEnumerable<ConsulRevision> revisions
    )
    {
        IEnumerable<ConsulRevision> revisionsWithImage = revisions.Where(revision => revision.Image == image);
        if (RevisionHistory.FindLastCompleted(revisionsWithImage) is not { } target)
        {
            return refusal;
        }

        // An earlier template of a release can lack the start guard, and need the settings of an earlier chart.
        if (ReleaseAdvice.FindRelease(workload) is { } release)
        {
            Advice releaseAdvice = Advice.Run(
                " To return to a Helm revision that ran this image, use Undo-ConsulRelease with -ToRevision. "
                    + "To list the revisions",
                new Suggestion.Show($"helm history {release}").ToCommand(workload)
            );
            return refusal with { Advice = refusal.Advice + releaseAdvice };
        }

        Advice rollbackAdvice = Advice.Run(
            $" To return to revision {target.Revision}, which ran this image",
            new Suggestion.Undo(target.Revision).ToCommand(workload)
        );
        return refusal with { Advice = refusal.Advice + rollbackAdvice };
    }

    // A server that never started has written no data.
    private static IEnumerable<ObservedPod> GetStartedPods(IReadOnlyList<ObservedPod> pods, bool includeCrashed)
    {
        if (includeCrashed)
        {
            return pods.Where(static pod => pod.Running || pod.Restarts > 0);
        }

        // Without a leader, no server is ready.
        bool hasReadyPod = pods.Any(static pod => pod.Ready);
        return pods.Where(pod => hasReadyPod ? pod.Ready : pod.Running);
    }

    private static Version? ParseVersion(string image) => ImageReference.Parse(image).Version;

    // The tag "1.22" means the latest 1.22 version.
    private static bool IsOlder(Version requestedVersion, Version currentVersion)
    {
        bool hasPatches = requestedVersion.Build >= 0 && currentVersion.Build >= 0;
        return hasPatches
            ? requestedVersion < currentVersion
            : new Version(requestedVersion.Major, requestedVersion.Minor)
                < new Version(currentVersion.Major, currentVersion.Minor);
    }
}
