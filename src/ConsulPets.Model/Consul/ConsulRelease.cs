namespace ConsulPets;

/// <summary>The newest release of Consul that was tested. New servers run it by default, and the sandbox downloads it.</summary>
internal static class ConsulRelease
{
    public const string Version = "1.22.7";

    public const string Image = $"hashicorp/consul:{Version}";
}
