using static System.FormattableString;

namespace ConsulPets.Manifests;

/// <summary>The set that New-ConsulPetSet creates. JSON parts have the format of the Kubernetes API.</summary>
internal sealed record PetSetSpecification
{
    public const int DefaultReplicas = 3;

    public required string Name { get; init; }

    public required string Namespace { get; init; }

    public PetSetKind Kind { get; init; } = PetSetKind.StatefulSet;

    /// <summary>The number of servers. For a DaemonSet, the number that elects the first leader.</summary>
    public int Replicas { get; init; } = DefaultReplicas;

    public string Image { get; init; } = ConsulRelease.Image;

    public string Datacenter { get; init; } = "dc1";

    /// <summary>The size of each volume as a Kubernetes quantity.</summary>
    public string StorageSize { get; init; } = "10Gi";

    /// <summary>Null for the cluster's default.</summary>
    public string? StorageClass { get; init; }

    /// <summary>Whether the data is lost when a Pod is deleted.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Consul configuration as a JSON object. It overrides the module's configuration.</summary>
    public string? ServerConfigJson { get; init; }

    public PetSetSecurity Security { get; init; }

    /// <summary>The entry of a Secret with the license of Consul Enterprise.</summary>
    public CredentialReference? License { get; init; }

    /// <summary>Resource requests and limits as JSON. Null for the module's defaults.</summary>
    public string? ResourcesJson { get; init; }

    /// <summary>Tolerations as a JSON array.</summary>
    public string? TolerationsJson { get; init; }

    /// <summary>The labels that a node must have.</summary>
    public IReadOnlyDictionary<string, string> NodeSelector { get; init; } = new Dictionary<string, string>();

    /// <summary>Additional labels for all objects and Pods.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Additional annotations for the Pods.</summary>
    public IReadOnlyDictionary<string, string> Annotations { get; init; } = new Dictionary<string, string>();

    /// <summary>Null for the cluster's default.</summary>
    public string? PriorityClass { get; init; }

    /// <summary>The Secrets that pull the image.</summary>
    public IReadOnlyList<string> ImagePullSecrets { get; init; } = [];
}

/// <summary>Checks that need no cluster.</summary>
internal static class PetSetSpecificationRules
{
    // A Pod's name is a host name with at most 63 characters. The longest suffix is a controller's hash and "-client".
    private const int LongestName = 52;

    public static PlanRefusal? NameRefusal(string name)
    {
        string? problem = name switch
        {
            { Length: 0 or > LongestName } => Invariant($"it has {name.Length} characters, and 1 to {LongestName} are allowed"),
            _ when name.Any(static character => !char.IsAsciiLetterLower(character) && !char.IsAsciiDigit(character) && character != '-') =>
                "only a to z, 0 to 9, and '-' are allowed",
            _ when !char.IsAsciiLetterLower(name[0]) => "it must start with a letter",
            [.., '-'] => "it must not end with '-'",
            _ => null,
        };
        return problem is null
            ? null
            : new PlanRefusal(ErrorId.NameInvalid, $"'{name}' is not a valid name for a pet set: {problem}.", "Specify a name like 'consul' or 'consul-east'.");
    }
}
