namespace ConsulPets.Engine.Observing;

/// <summary>The volumes in the Pods of a new set, and where they are mounted.</summary>
internal static class PetSetVolumes
{
    /// <summary>
    /// The volume with the data. Its PersistentVolumeClaims are named <c>data-&lt;set&gt;-&lt;ordinal&gt;</c>.
    /// </summary>
    public const string DataVolume = "data";

    /// <summary>The data folder that the entry point of the official image sets.</summary>
    public const string DataFolder = "/consul/data";

    public const string ConfigVolume = "config";

    public const string SecretsVolume = "secrets";

    public const string SecretsFolder = "/consul/secrets";
}
