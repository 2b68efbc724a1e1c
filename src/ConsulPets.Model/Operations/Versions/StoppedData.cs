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
    public static string? ImageOf(IEnumerable<ObservedPod> pods) =>
        pods.Where(static pod => pod.Running).MaxBy(static pod => ImageReference.Parse(pod.Image).Version)?.Image;

    /// <summary>Refuses to resume a set whose version of Consul has changed since its servers stopped.</summary>
    /// <param name="last">The image that the servers ran. Null if it is unknown.</param>
    public static PlanRefusal? ResumeRefusal(ObservedWorkload workload, string? last) =>
        last is null || IsSameVersion(last, workload.Image)
            ? null
            : new PlanRefusal(
                ErrorId.PetSetIsUpdating,
                $"The servers of '{workload.Name}' ran {last} when they stopped, but would start with "
                    + $"{workload.Image}. No snapshot would be saved, and the change of version would not be checked.",
                $"Set the image back to {last} in {workload.Tool ?? "the StatefulSet"}, and resume the set. "
                    + $"Then change the image with Update-ConsulPetSet. To start the other image anyway, use -Force."
            );

    /// <summary>
    /// Chooses and judges the image of a new set that adopts volumes. The data counts more than the record, which other
    /// tools do not update.
    /// </summary>
    /// <param name="recorded">The image that the volumes record. Null if they record none.</param>
    /// <param name="data">Null if the data was not read, or shows no version.</param>
    /// <param name="specified">The image that the user specified. Null for none.</param>
    public static (string? Image, RolloutFinding Finding) Adoption(
        string set,
        string? recorded,
        DataVersions? data,
        string? specified,
        bool force
    )
    {
        // The tag of another image need not be a version of Consul.
        string known = recorded ?? specified ?? ConsulRelease.Image;
        if (data is null || BuildOf(known) is null)
        {
            return (specified ?? recorded, Judge(set, recorded, specified, force));
        }

        // The last entry can be from a server that a rollout has not reached yet.
        bool hasNewest = Has(known, data.Newest) && (data.Last is null || recorded is not null);
        string last = ImageWith(known, hasNewest ? data.Newest : data.Last ?? data.Newest);
        string versions =
            $"The data of '{set}' has entries of Consul {string.Join(" and ", data.Seen)}, "
            + "and does not show which version ran last.";
        if (data.Last is not null || Has(specified ?? known, data.Newest))
        {
            string[] notes = data.Last is null ? [$"{versions} The servers start with the newest."] : [];
            return (specified ?? last, Judge(set, last, specified, force) with { Notes = notes });
        }

        RolloutFinding finding =
            specified is null ? RolloutFinding.Refuse(new(ErrorId.LeftoverVolumes, versions, SpecifyImage))
            : data.Seen.Any(version => Has(specified, version))
                ? new() { Risks = [$"{versions} If a newer one did, {specified} can fail to start."] }
            : Judge(set, last, specified, force);
        return (specified, finding);
    }

    // The tag "1.22" means any 1.22 version.
    private static bool Has(string image, Version version) =>
        BuildOf(image)?.Number is { } tag && (tag == version || tag == new Version(version.Major, version.Minor));

    private static string ImageWith(string image, Version version) =>
        Has(image, version) ? image : ImageReference.Parse(image).WithVersion(version);

    private static RolloutFinding Judge(string set, string? last, string? specified, bool force)
    {
        if (last is null)
        {
            var unknown = new PlanRefusal(
                ErrorId.LeftoverVolumes,
                $"Cannot read which version of Consul wrote the data on the volumes of '{set}', "
                    + "and the default image might have a newer version.",
                SpecifyImage
            );
            return RolloutFinding.Refuse(specified is null ? unknown : null);
        }

        if (specified is null || IsSameVersion(last, specified))
        {
            return RolloutFinding.None;
        }

        string risk =
            $"The data of '{set}' is from {last}, but the servers start with {specified}, "
            + "and no snapshot is saved first. You might not be able to return to the previous version.";
        return new() { Refusal = force ? null : StepRefusal(set, last, specified), Risks = [risk] };
    }

    private static PlanRefusal? StepRefusal(string set, string last, string next)
    {
        const string Action =
            "Omit -Image. Then change the version with Update-ConsulPetSet. "
            + "To start the other image anyway, use -Force.";
        if (DowngradeRule.Refusal(set, [last], next) is not null)
        {
            return new(
                ErrorId.ConsulDowngrade,
                $"The data of '{set}' is from {last}. The older image {next} can fail to start with this data.",
                Action
            );
        }

        return
            BuildOf(last) is { } from
            && BuildOf(next) is { } to
            && (from.IsEnterprise != to.IsEnterprise || UpgradeSteps.Between(from, to).Count > 1)
            ? new(
                ErrorId.UpgradeNotSupported,
                $"The data of '{set}' is from {last}, and Consul does not support a direct upgrade to {next}.",
                Action
            )
            : null;
    }

    // The same version can come from another registry.
    private static bool IsSameVersion(string last, string next) =>
        last == next || (BuildOf(last) is { } build && build == BuildOf(next));

    private static ConsulBuild? BuildOf(string image) => VersionChange.BuildOf(image, reported: null);
}
