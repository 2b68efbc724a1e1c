namespace ConsulPets;

/// <summary>The parts of an image name: <c>registry:5000/hashicorp/consul:1.22.0@sha256:…</c>.</summary>
/// <param name="Repository">The name without tag and digest.</param>
internal sealed record ImageReference(string Repository, string? Tag, string? Digest)
{
    /// <summary>The last part of the repository: <c>consul</c>.</summary>
    public string Name => Repository[(Repository.LastIndexOf('/') + 1)..];

    /// <summary>Whether the name can refer to a different image later.</summary>
    public bool IsFloating => Digest is null && Tag is null or "latest";

    /// <summary>Whether the image has the name of HashiCorp's images, whose tags are versions of Consul.</summary>
    public bool IsConsul => Name is "consul" or "consul-enterprise" or "consul-fips" or "consul-enterprise-fips";

    public bool IsBitnami => IsConsul && Repository.Contains("bitnami", StringComparison.Ordinal);

    /// <summary>Whether the whole name looks like a tag, such as <c>1.22.0</c>.</summary>
    public bool IsBareVersion => Tag is null && Digest is null && Parse($":{Repository}").Version is not null;

    public bool IsEnterprise => Words.Any(static word => word is "enterprise" or "ent");

    public bool IsFips => Words.Any(static word => word.StartsWith("fips", StringComparison.Ordinal));

    private string[] Words => $"{Name}-{Tag}".Split('-', '_', '.');

    /// <summary>The version in the tag; null if there is none.</summary>
    public Version? Version
    {
        get
        {
            string? number = Tag?.TrimStart('v').Split('-', '+', '_')[0];
            return System.Version.TryParse(number, out Version? version) ? version : null;
        }
    }

    /// <summary>Returns whether two names differ at most in the prefix of Docker Hub.</summary>
    public static bool AreSame(string? first, string? second) =>
        TrimDockerHubPrefix(first) == TrimDockerHubPrefix(second);

    public static ImageReference Parse(string image)
    {
        string[] parts = image.Split('@', 2);
        string name = parts[0];
        string? digest = parts.Length == 2 ? parts[1] : null;

        // A colon before the last slash belongs to the registry's port.
        int colon = name.IndexOf(':', name.LastIndexOf('/') + 1);
        if (colon < 0)
        {
            return new ImageReference(name, Tag: null, digest);
        }

        return new ImageReference(name[..colon], name[(colon + 1)..], digest);
    }

    /// <summary>
    /// Returns the image of another version, with the same repository and suffix. Docker Hub's <c>consul</c> ends at
    /// 1.15.
    /// </summary>
    public string WithVersion(Version version)
    {
        int suffixStart = Version is null ? -1 : Tag!.IndexOfAny(['-', '_']);
        string defaultSuffix = IsEnterprise ? "-ent" : string.Empty;
        string suffix = suffixStart >= 0 ? Tag![suffixStart..] : defaultSuffix;
        string repository = Repository switch
        {
            "consul" => "hashicorp/consul",
            "docker.io/consul" or "docker.io/library/consul" => ConsulRelease.Repository,
            _ => Repository,
        };
        return $"{repository}:{version}{suffix}";
    }

    private static string? TrimDockerHubPrefix(string? image) =>
        image?.Split('/') switch
        {
            ["docker.io", "library", var name] => name,
            ["docker.io", .. var segments] => string.Join('/', segments),
            _ => image,
        };
}
