namespace ConsulPets.Observing;

/// <summary>The name of one value in a <see cref="ServerSetup"/>.</summary>
/// <param name="Group">
/// The noun of a <see cref="PodSetting"/>, <see cref="Configuration"/>, or <see cref="OtherField"/>.
/// </param>
/// <param name="Name">The path inside the group. Empty for the whole group.</param>
internal sealed record SetupKey(string Group, string Name = "")
{
    public const string Configuration = "setting";
    public const string OtherField = "Pod field";
    public const string ConfigMap = "ConfigMap";
    public const string HelmValue = "value";
    public const string Resources = "resources";
    public const string InitImage = "image of the init container";

    public static readonly SetupKey Image = new("image");
    public static readonly SetupKey Guard = new("start guard");
    public static readonly SetupKey Probe = new(OtherField, "readinessProbe");
    public static readonly SetupKey MemoryLimit = new(Resources, "limits.memory");

    /// <summary>The annotation with which HashiCorp's chart rolls out its ConfigMaps.</summary>
    public static readonly SetupKey Checksum = new("annotation", "consul.hashicorp.com/config-checksum");

    /// <summary>Whether the name is a plural, such as <c>tolerations</c>.</summary>
    public bool IsPlural => Name.Length == 0 && Group.EndsWith('s') && !Group.EndsWith("ss", StringComparison.Ordinal);

    public bool Covers(SetupKey other)
    {
        if (Group != other.Group)
        {
            return false;
        }

        if (Name.Length == 0 || Name == other.Name)
        {
            return true;
        }

        return Group == Configuration && other.Name.StartsWith($"{Name}.", StringComparison.Ordinal);
    }

    public override string ToString() => $"{Group} {Name}".TrimEnd();
}

/// <summary>
/// What a Pod template makes a server run: its image, the settings of Consul, and the fields of its Pod, as single
/// values.
/// </summary>
internal sealed record ServerSetup(IReadOnlyDictionary<SetupKey, string> Values)
{
    /// <summary>Null unless a security feature is on but not required yet.</summary>
    public ProtectionStages? Stages { get; init; }

    /// <summary>Whether the values contain the settings of Consul. They do if the module manages them.</summary>
    public bool HasConfiguration => Values.Keys.Any(static key => key.Group == SetupKey.Configuration);

    public string Image => this[SetupKey.Image] ?? string.Empty;

    public string? this[SetupKey key] => Values.GetValueOrDefault(key);

    public ServerSetup With(SetupKey key, string value) =>
        this with
        {
            Values = new Dictionary<SetupKey, string>(Values) { [key] = value },
        };
}

/// <summary>A value that changes.</summary>
/// <param name="Before">Null if the value is not set.</param>
/// <param name="After">Null if the value is removed.</param>
internal sealed record SetupDifference(SetupKey Key, string? Before, string? After)
{
    private const int MaxValueLength = 40;
    private static readonly string[] SensitiveGroups =
    [
        "annotation",
        SetupKey.OtherField,
        SetupKey.ConfigMap,
        SetupKey.HelmValue,
    ];

    // Settings that can hold any text, in which no pattern is sure to find a secret.
    private static readonly string[] FreeTextWords = ["url", "args", "config"];

    /// <summary>The servers that have the value before the change.</summary>
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>Returns the differences, with the image first.</summary>
    public static IEnumerable<SetupDifference> FindBetween(ServerSetup before, ServerSetup after)
    {
        bool canCompareSettings = before.HasConfiguration && after.HasConfiguration;
        return before
            .Values.Keys.Union(after.Values.Keys)
            .Where(key => before[key] != after[key])
            .Where(key => canCompareSettings || key.Group != SetupKey.Configuration)
            .OrderBy(GetDisplayRank)
            .Select(key => new SetupDifference(key, before[key], after[key]));
    }

    /// <summary>
    /// Returns the change for a plan. Plans end in the logs of pipelines, so text that can be secret is left out.
    /// </summary>
    public override string ToString()
    {
        if (!CanShowValues)
        {
            return $"{Key} {DescribeWithoutValues()}";
        }

        return $"{Key} {Before ?? "(none)"} -> {After ?? "(none)"}";
    }

    /// <summary>Returns how one server (<see cref="After"/>) differs from the others (<see cref="Before"/>).</summary>
    public string DescribeDeviation()
    {
        if (CanShowValues)
        {
            return $"{Key} {IsOrAre} {FormatValue(After)} instead of {FormatValue(Before)}";
        }

        return Key.IsPlural ? $"{Key} differ" : $"{Key} differs";
    }

    private bool CanShowValues => Key == SetupKey.Image || (IsSafeToShow(Before) && IsSafeToShow(After));

    private string IsOrAre => Key.IsPlural ? "are" : "is";

    private string DescribeWithoutValues() =>
        (Before, After) switch
        {
            (null, _) => $"{IsOrAre} added",
            (_, null) => $"{IsOrAre} removed",
            _ => Key.IsPlural ? "change" : "changes",
        };

    private static string FormatValue(string? value) => string.IsNullOrEmpty(value) ? "empty" : value;

    private static int GetDisplayRank(SetupKey key)
    {
        if (key == SetupKey.Image)
        {
            return 0;
        }

        return key.Group == SetupKey.Configuration ? 1 : 2;
    }

    private bool IsSafeToShow(string? value)
    {
        if (value is null or "true" or "false")
        {
            return true;
        }

        if (
            value.Length > MaxValueLength
            || value.Any(static character => char.IsControl(character) || character == '@')
        )
        {
            return false;
        }

        bool isFreeText = FreeTextWords.Any(word => Key.Name.Contains(word, StringComparison.OrdinalIgnoreCase));
        return !SensitiveGroups.Contains(Key.Group) && !isFreeText && !SecretPatterns.CanBeSecret(Key.Name, value);
    }
}
