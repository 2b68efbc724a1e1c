namespace ConsulPets.Observing;

/// <summary>
/// Where the snapshot from before the last change of the version is. It is an annotation of the workload.
/// </summary>
/// <param name="Image">The image that the servers ran.</param>
internal sealed record UpgradeSnapshot(string Image, string Version, string Path, string Computer)
{
    public const string AnnotationName = "consulpets.io/upgrade-snapshot";
}
