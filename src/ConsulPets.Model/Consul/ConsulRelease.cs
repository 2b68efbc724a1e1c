namespace ConsulPets;

/// <summary>A release of the newest series of Consul that was tested. New servers run it by default, and the sandbox downloads it.</summary>
internal static class ConsulRelease
{
    public const string Version = "2.1.0";

    public const string Image = $"hashicorp/consul:{Version}";
}
