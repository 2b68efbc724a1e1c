namespace ConsulPets.Observing;

/// <summary>A security feature, with the name of its parameter.</summary>
internal enum SecurityFeature
{
    Gossip,
    Tls,
    Acl,
}

/// <summary>
/// How far a running set has turned on a feature. Servers understand each other only if they are at most one stage
/// apart.
/// </summary>
internal enum ProtectionStage
{
    Off,

    /// <summary>
    /// The servers would keep plain gossip if they had a key. Only a set that already mounts its Secret needs this
    /// stage.
    /// </summary>
    Prepared,

    /// <summary>The servers accept requests with and without protection.</summary>
    Accepted,

    /// <summary>The servers also encrypt what they send.</summary>
    Sent,

    Required,
}

/// <summary>
/// What Protect-ConsulPetSet was asked for. The workload has it as an annotation until the command is complete.
/// </summary>
internal sealed record ProtectionGoal(IReadOnlyList<SecurityFeature> Features, bool Enforce)
{
    public const string AnnotationName = "consulpets.io/protecting";

    /// <summary>The parameters of the command, which are also the value of the annotation.</summary>
    public string Arguments => $"-{string.Join(" -", Features)}{(Enforce ? " -Enforce" : string.Empty)}";

    public ShellCommand ToCommand(string set)
    {
        IEnumerable<ShellCommand> switches = Features.Select(static feature => ShellCommand.Create($" -{feature}"));
        return $"Protect-ConsulPetSet {set}{switches}{Enforce:-Enforce}";
    }

    public static ProtectionGoal? Parse(string? annotation)
    {
        string[] words = annotation?.Split(' ') ?? [];
        SecurityFeature[] features = [.. ProtectionStages.Features.Where(feature => words.Contains($"-{feature}"))];
        return features.Length > 0 ? new ProtectionGoal(features, words.Contains("-Enforce")) : null;
    }

    /// <summary>
    /// Returns what continues an interrupted command. Version 0.3 did not record it, so only the features that have
    /// begun are completed.
    /// </summary>
    public static ProtectionGoal Create(ObservedWorkload workload)
    {
        if (workload.PendingProtection is { } recordedGoal)
        {
            return recordedGoal;
        }

        if (workload.Protection is { } stages)
        {
            return new ProtectionGoal(stages.PendingFeatures, Enforce: false);
        }

        SecurityFeature feature = workload switch
        {
            { CAConfigMap: not null } => SecurityFeature.Tls,
            { TokenSecret: not null } => SecurityFeature.Acl,
            _ => SecurityFeature.Gossip,
        };
        return new ProtectionGoal([feature], Enforce: false);
    }
}

/// <summary>
/// The stages of a Pod template. It has them as an annotation while a feature is on but not required.
/// </summary>
internal sealed record ProtectionStages(ProtectionStage Gossip, ProtectionStage Tls, ProtectionStage Acl)
{
    public const string AnnotationName = "consulpets.io/protection";

    public static IReadOnlyList<SecurityFeature> Features { get; } = Enum.GetValues<SecurityFeature>();

    public ProtectionStage this[SecurityFeature feature] =>
        feature switch
        {
            SecurityFeature.Gossip => Gossip,
            SecurityFeature.Tls => Tls,
            _ => Acl,
        };

    /// <summary>The features that are on but not required.</summary>
    public IReadOnlyList<SecurityFeature> PendingFeatures =>
        [.. Features.Where(feature => this[feature] is not (ProtectionStage.Off or ProtectionStage.Required))];

    /// <summary>Null if no feature is pending.</summary>
    public string? Annotation =>
        PendingFeatures.Count == 0 ? null : string.Join(',', Features.Select(feature => $"{feature}={this[feature]}"));

    /// <summary>Returns the stages of a set that requires its features.</summary>
    public static ProtectionStages Create(PetSetSecurity security)
    {
        return new(ToStage(security.GossipEncryption), ToStage(security.Tls), ToStage(security.Acl));

        static ProtectionStage ToStage(bool isOn) => isOn ? ProtectionStage.Required : ProtectionStage.Off;
    }

    public static ProtectionStages? Parse(string? annotation)
    {
        string[] parts = annotation?.Split(',', '=') ?? [];
        if (parts is not [nameof(Gossip), var gossipText, nameof(Tls), var tlsText, nameof(Acl), var aclText])
        {
            return null;
        }

        if (
            Enum.TryParse(gossipText, out ProtectionStage gossip)
            && Enum.TryParse(tlsText, out ProtectionStage tls)
            && Enum.TryParse(aclText, out ProtectionStage acl)
        )
        {
            return new ProtectionStages(gossip, tls, acl);
        }

        return null;
    }

    /// <summary>Returns features for a sentence, for example <c>TLS and ACLs</c>.</summary>
    public static string Describe(IEnumerable<SecurityFeature> features)
    {
        string[] displayNames = ["gossip encryption", "TLS", "ACLs"];
        string[] names = [.. features.Select(feature => displayNames[(int)feature])];
        return names is [var first, var second, var third]
            ? $"{first}, {second}, and {third}"
            : string.Join(" and ", names);
    }

    /// <summary>Returns the command for the pending features, without -Enforce.</summary>
    public ShellCommand ToCommand(string set) => new ProtectionGoal(PendingFeatures, Enforce: false).ToCommand(set);

    /// <summary>Returns the features whose secrets the next stages need, and these do not.</summary>
    public PetSetSecurity GetAddedFeatures(ProtectionStages next)
    {
        return new(IsAdded(SecurityFeature.Gossip), IsAdded(SecurityFeature.Tls), IsAdded(SecurityFeature.Acl));

        bool IsAdded(SecurityFeature feature) =>
            this[feature] < ProtectionStage.Accepted && next[feature] >= ProtectionStage.Accepted;
    }
}
