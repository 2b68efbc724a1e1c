namespace ConsulPets;

/// <summary>
/// A release of the newest series of Consul that was tested. New servers run it by default, and the sandbox downloads
/// it.
/// </summary>
internal static class ConsulRelease
{
    public const string Version = "2.1.1";

    /// <summary>CRI-O rejects a name without a registry.</summary>
    public const string Repository = "docker.io/hashicorp/consul";

    public const string Image = $"{Repository}:{Version}";
}
