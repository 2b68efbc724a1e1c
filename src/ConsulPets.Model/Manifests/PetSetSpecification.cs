using static System.FormattableString;

namespace ConsulPets.Manifests;

/// <summary>The set that New-ConsulPetSet creates.</summary>
internal sealed record PetSetSpecification
{
    public const int DefaultReplicas = 3;

    public required string Name { get; init; }

    public required string Namespace { get; init; }

    public PetSetKind Kind { get; init; } = PetSetKind.StatefulSet;

    /// <summary>The number of servers. For a DaemonSet, the number that elects the first leader.</summary>
    public int Replicas { get; init; } = DefaultReplicas;

    /// <summary>The settings of the Pods and of Consul that override the module's own.</summary>
    public TemplateChange Template { get; init; } = new();

    public string Image
    {
        get => Template.Image ?? ConsulRelease.Image;
        init => Template = Template with { Image = value };
    }

    public string? ServerConfigJson
    {
        get => Template.ServerConfigJson;
        init => Template = Template with { ServerConfigJson = value };
    }

    /// <summary>Additional labels for all objects and Pods.</summary>
    public IEnumerable<KeyValuePair<string, string>> Labels =>
        Template
            .Values.GetValueOrDefault(PodSetting.Label)
            ?.AsObject()
            .Select(static label => KeyValuePair.Create(label.Key, $"{label.Value}"))
        ?? [];

    public string Datacenter { get; init; } = "dc1";

    /// <summary>The size of each volume as a Kubernetes quantity.</summary>
    public string StorageSize { get; init; } = "10Gi";

    /// <summary>Null for the cluster's default.</summary>
    public string? StorageClass { get; init; }

    /// <summary>Whether the data is lost when a Pod is deleted.</summary>
    public bool Ephemeral { get; init; }

    public PetSetSecurity Security { get; init; }

    /// <summary>False for a set that has the probe of versions 0.1 to 0.3, which only waits for a leader.</summary>
    public bool ReadyWhenVoting { get; init; } = true;

    /// <summary>False for a set of versions 0.1 to 0.3, which only prefers different nodes.</summary>
    public bool PrefersZones { get; init; } = true;

    /// <summary>False for a set of versions 0.1 to 0.4, whose running Pods cannot get other settings.</summary>
    public bool HasSettingsOverlay { get; init; } = true;

    /// <summary>
    /// Whether the Pods have <see cref="ServiceLabel"/>. Those of earlier versions get it with their next update.
    /// </summary>
    public bool HasServiceLabel { get; init; } = true;

    /// <summary>False for an existing set, whose own settings say whether it serves the UI.</summary>
    public bool ServesUIByDefault { get; init; } = true;

    /// <summary>False for an existing set, whose own settings say whether it has <c>auto_encrypt</c>.</summary>
    public bool AcceptsAgentsByDefault { get; init; } = true;

    /// <summary>
    /// False for a set from before version 0.7 or with scripts, until an update adds the start guard.
    /// </summary>
    public bool HasGuard { get; init; } = true;

    /// <summary>Whether the cluster assigns the user and the groups of the Pods.</summary>
    public bool HasAssignedUser { get; init; }

    /// <summary>The entry of a Secret with the license of Consul Enterprise.</summary>
    public CredentialReference? License { get; init; }
}

/// <summary>Checks that need no cluster.</summary>
internal static class PetSetSpecificationRules
{
    // A Pod's name is a host name with at most 63 characters. The longest suffix is a controller's hash and "-client".
    private const int MaxNameLength = 52;

    public static PlanRefusal? CheckName(string name)
    {
        string? problem = name switch
        {
            ['@', '{', ..] => "the row has no column Name", // PowerShell has converted the whole row to text.
            { Length: 0 or > MaxNameLength } => Invariant(
                $"it has {name.Length} characters, and 1 to {MaxNameLength} are allowed"
            ),
            _ when !name.All(IsAllowedInName) => "only a to z, 0 to 9, and '-' are allowed",
            _ when !char.IsAsciiLetterLower(name[0]) => "it must start with a letter",
            [.., '-'] => "it must not end with '-'",
            _ => null,
        };
        if (problem is null)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.NameInvalid,
            $"'{name}' is not a valid name for a pet set: {problem}.",
            "Specify a name like 'consul' or 'consul-east'. For a file, use -Manifest."
        );
    }

    private static bool IsAllowedInName(char character) =>
        char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-';
}
