namespace ConsulPets.Storage;

/// <summary>The size and the StorageClass of the data volumes.</summary>
/// <param name="Size">The requested size in bytes.</param>
/// <param name="StorageClass">Null for the default or, as a request, for any.</param>
internal sealed record StorageSettings(decimal Size, string? StorageClass)
{
    public bool Meets(StorageSettings desired) => Size == desired.Size && HasClassOf(desired);

    public bool HasClassOf(StorageSettings desired) =>
        desired.StorageClass is null || desired.StorageClass == StorageClass;
}

/// <param name="Name">The name of the claim.</param>
/// <param name="Capacity">The current size in bytes. It changes some time after the requested one.</param>
/// <param name="IsExpandable">Whether the cluster accepts the larger size.</param>
internal sealed record DataVolume(
    string Name,
    string Server,
    StorageSettings Settings,
    decimal Capacity,
    bool IsExpandable
);

/// <summary>The writes that change the size without a restart. Each can be repeated after a crash.</summary>
internal enum StorageStep
{
    /// <summary>Saves the new StatefulSet in a Secret.</summary>
    SaveStatefulSet,

    /// <summary>Deletes the StatefulSet. Its Pods keep running.</summary>
    DeleteStatefulSet,

    /// <summary>Creates the StatefulSet from the Secret. It adopts the Pods.</summary>
    CreateStatefulSet,

    /// <summary>Deletes the Secret.</summary>
    DeleteCopy,

    /// <summary>Requests a larger volume.</summary>
    ExpandVolume,
}

/// <summary>The saved copy of the new StatefulSet.</summary>
internal enum StatefulSetCopyState
{
    Missing,

    /// <summary>From an earlier run, or the StatefulSet was changed afterwards.</summary>
    Outdated,

    Current,
}

/// <param name="Template">What the StatefulSet requests for new volumes. Null if the StatefulSet is missing.</param>
/// <param name="IsDeleting">Whether Kubernetes is deleting the StatefulSet.</param>
internal sealed record StorageObservation(
    StorageSettings? Template,
    bool IsDeleting,
    StatefulSetCopyState Copy,
    IReadOnlyList<DataVolume> Volumes
);

/// <summary>
/// Decides how the volumes of a set get another size or StorageClass. Kubernetes refuses to change the claim templates
/// of a StatefulSet (kubernetes#68737), so it is replaced while its Pods keep running. Volumes that cannot be expanded
/// are replaced by <see cref="OperationKind.Reset"/>.
/// </summary>
internal static class StoragePlanner
{
    /// <returns>Nothing if only the replacement of volumes is left.</returns>
    public static Decision<StorageStep> Decide(StorageSettings desired, StorageObservation observation)
    {
        if (observation.Template is not { } template)
        {
            return StorageStep.CreateStatefulSet;
        }

        if (observation.IsDeleting)
        {
            return new(WaitReason: "Kubernetes is deleting the StatefulSet");
        }

        if (!template.Meets(desired))
        {
            return observation.Copy == StatefulSetCopyState.Current
                ? StorageStep.DeleteStatefulSet
                : StorageStep.SaveStatefulSet;
        }

        if (observation.Copy != StatefulSetCopyState.Missing)
        {
            return StorageStep.DeleteCopy;
        }

        if (observation.Volumes.FirstOrDefault(volume => CanExpand(volume, desired)) is { } volumeToExpand)
        {
            return new(StorageStep.ExpandVolume, volumeToExpand.Name);
        }

        DataVolume? expandingVolume = observation.Volumes.FirstOrDefault(volume =>
            volume.Settings.Meets(desired) && volume.Capacity < desired.Size
        );
        if (expandingVolume is null)
        {
            return new();
        }

        return new(
            WaitReason: $"{expandingVolume.Name} is still smaller. "
                + "Some storage systems expand a volume only when its server restarts (Restart-ConsulPet)"
        );
    }

    /// <summary>Returns the servers whose volumes must be replaced.</summary>
    public static IReadOnlyList<string> GetServersToReplace(StorageSettings desired, IEnumerable<DataVolume> volumes) =>
        [
            .. volumes
                .Where(volume => !volume.Settings.Meets(desired) && !CanExpand(volume, desired))
                .Select(static volume => volume.Server),
        ];

    public static bool CanExpand(DataVolume volume, StorageSettings desired) =>
        volume.IsExpandable && volume.Settings.HasClassOf(desired) && volume.Settings.Size < desired.Size;
}
