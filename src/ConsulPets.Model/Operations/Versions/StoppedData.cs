namespace ConsulPets.Operations;

/// <summary>
/// Decides which image may start on the data of servers that do not run. No snapshot can be saved before that start.
/// </summary>
internal static class StoppedData
{
    private const string SpecifyImage =
        "Specify the image that the servers ran last, with -Image. To upgrade them afterwards, "
        + "use Update-ConsulPetSet.";

    /// <summary>
    /// Returns the newest image that runs in these Pods. Null if none runs. A Pod that crashes can have an image that
    /// is not Consul at all.
    /// </summary>
    public static string? FindNewestImage(IEnumerable<ObservedPod> pods) =>
        pods.Where(static pod => pod.Running).MaxBy(static pod => ImageReference.Parse(pod.Image).Version)?.Image;

    /// <summary>Refuses to resume a set whose version of Consul has changed since its servers stopped.</summary>
    /// <param name="lastImage">The image that the servers ran. Null if it is unknown.</param>
    public static PlanRefusal? CheckResume(ObservedWorkload workload, string? lastImage) =>
        lastImage is null || IsSameVersion(lastImage, workload.Image)
            ? null
            : new PlanRefusal(
                ErrorId.PetSetIsUpdating,
                $"The servers of '{workload.Name}' ran {lastImage} when they stopped, but would start with "
                    + $"{workload.Image}. No snapshot would be saved, and the change of version would not be checked.",
                $"Set the image back to {lastImage} in {workload.DeploymentTool ?? "the StatefulSet"}, "
                    + $"and resume the set. Then change the image with Update-ConsulPetSet. "
                    + $"To start the other image anyway, use -Force."
            );

    /// <summary>
    /// Chooses and checks the image of a new set that adopts volumes. The data counts more than the record, which other
    /// tools do not update.
    /// </summary>
    /// <param name="recordedImage">The image that the volumes record. Null if they record none.</param>
    /// <param name="data">Null if the data was not read, or shows no version.</param>
    /// <param name="specifiedImage">The image that the user specified. Null for none.</param>
    public static (string? Image, RolloutFinding Finding) ChooseImageForVolumes(
        string setName,
        string? recordedImage,
        DataVersions? data,
        string? specifiedImage,
        bool force
    )
    {
        // The tag of another image need not be a version of Consul.
        string baseImage = recordedImage ?? specifiedImage ?? GetDefaultImage(data);
        if (data is null || ParseBuild(baseImage) is null)
        {
            return (specifiedImage ?? recordedImage, CheckImage(setName, recordedImage, specifiedImage, force));
        }

        // The last entry can be from a server that a rollout has not reached yet.
        bool hasNewest = HasVersion(baseImage, data.Newest) && (data.Last is null || recordedImage is not null);
        Version lastVersion = hasNewest || data.Last is null ? data.Newest : data.Last;
        string lastImage = WithVersion(baseImage, lastVersion);
        string ambiguityNote =
            $"The data of '{setName}' has entries of Consul {string.Join(" and ", data.All)}, "
            + "and does not show which version ran last.";
        if (data.Last is not null || HasVersion(specifiedImage ?? baseImage, data.Newest))
        {
            string[] notes = data.Last is null ? [$"{ambiguityNote} The servers start with the newest."] : [];
            return (
                specifiedImage ?? lastImage,
                CheckImage(setName, lastImage, specifiedImage, force) with
                {
                    Notes = notes,
                }
            );
        }

        if (specifiedImage is null)
        {
            return (null, RolloutFinding.Refuse(new PlanRefusal(ErrorId.LeftoverVolumes, ambiguityNote, SpecifyImage)));
        }

        if (data.All.Any(version => HasVersion(specifiedImage, version)))
        {
            string risk = $"{ambiguityNote} If a newer one did, {specifiedImage} can fail to start.";
            return (specifiedImage, new RolloutFinding { Risks = [risk] });
        }

        return (specifiedImage, CheckImage(setName, lastImage, specifiedImage, force));
    }

    // An earlier version of the module can have had another patch of the same series as its default.
    private static string GetDefaultImage(DataVersions? data)
    {
        Version series = ParseBuild(ConsulRelease.Image)!.Series;
        return data is not null && new Version(data.Newest.Major, data.Newest.Minor) == series
            ? WithVersion(ConsulRelease.Image, data.Newest)
            : ConsulRelease.Image;
    }

    // The tag "1.22" means any 1.22 version.
    private static bool HasVersion(string image, Version version) =>
        ParseBuild(image)?.Number is { } tag && (tag == version || tag == new Version(version.Major, version.Minor));

    private static string WithVersion(string image, Version version) =>
        HasVersion(image, version) ? image : ImageReference.Parse(image).WithVersion(version);

    private static RolloutFinding CheckImage(string setName, string? lastImage, string? specifiedImage, bool force)
    {
        if (lastImage is null)
        {
            var refusal = new PlanRefusal(
                ErrorId.LeftoverVolumes,
                $"Cannot read which version of Consul wrote the data on the volumes of '{setName}', "
                    + "and the default image might have a newer version.",
                SpecifyImage
            );
            return RolloutFinding.Refuse(specifiedImage is null ? refusal : null);
        }

        if (specifiedImage is null || IsSameVersion(lastImage, specifiedImage))
        {
            return RolloutFinding.None;
        }

        string risk =
            $"The data of '{setName}' is from {lastImage}, but the servers start with {specifiedImage}, "
            + "and no snapshot is saved first. You might not be able to return to the previous version.";
        return new RolloutFinding
        {
            Refusal = force ? null : CheckVersionStep(setName, lastImage, specifiedImage),
            Risks = [risk],
        };
    }

    private static PlanRefusal? CheckVersionStep(string setName, string lastImage, string nextImage)
    {
        const string Action =
            "Omit -Image. Then change the version with Update-ConsulPetSet. "
            + "To start the other image anyway, use -Force.";
        if (DowngradeRule.Check(setName, [lastImage], nextImage) is not null)
        {
            return new PlanRefusal(
                ErrorId.ConsulDowngrade,
                $"The data of '{setName}' is from {lastImage}. "
                    + $"The older image {nextImage} can fail to start with this data.",
                Action
            );
        }

        if (ParseBuild(lastImage) is not { } lastBuild || ParseBuild(nextImage) is not { } nextBuild)
        {
            return null;
        }

        bool isUnsupported =
            lastBuild.IsEnterprise != nextBuild.IsEnterprise || UpgradeSteps.FindPath(lastBuild, nextBuild).Count > 1;
        return isUnsupported
            ? new PlanRefusal(
                ErrorId.UpgradeNotSupported,
                $"The data of '{setName}' is from {lastImage}, and Consul does not support a direct "
                    + $"upgrade to {nextImage}.",
                Action
            )
            : null;
    }

    // The same version can come from another registry.
    private static bool IsSameVersion(string lastImage, string nextImage) =>
        lastImage == nextImage || (ParseBuild(lastImage) is { } build && build == ParseBuild(nextImage));

    private static ConsulBuild? ParseBuild(string image) => VersionChange.FindBuild(image, reportedVersion: null);
}
