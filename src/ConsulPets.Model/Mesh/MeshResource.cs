using System.Text.Json.Nodes;

namespace ConsulPets.Mesh;

/// <summary>A kind of custom resource that the injector writes to Consul as a config entry.</summary>
/// <param name="HasSameFields">
/// Whether the fields of the resource are known to be those of the entry. Otherwise, only its existence is compared.
/// </param>
internal sealed record ResourceKind(string Name, string Plural, string Entry, bool HasSameFields = true)
{
    public const string Group = "consul.hashicorp.com";
    public const string Version = "v1alpha1";

    // A peering is no config entry, and the Community edition rejects a request for the entries of Enterprise.
    private const string NoEntry = "";

    public static readonly ResourceKind Intentions = new(
        "ServiceIntentions",
        "serviceintentions",
        "service-intentions"
    );

    public static readonly IReadOnlyList<ResourceKind> All =
    [
        Intentions,
        new("ServiceDefaults", "servicedefaults", "service-defaults"),
        new("ServiceResolver", "serviceresolvers", "service-resolver"),
        new("ServiceRouter", "servicerouters", "service-router"),
        new("ServiceSplitter", "servicesplitters", "service-splitter"),
        new("ProxyDefaults", "proxydefaults", "proxy-defaults"),
        new("Mesh", "meshes", "mesh"),
        new("ExportedServices", "exportedservices", "exported-services"),
        new("IngressGateway", "ingressgateways", "ingress-gateway", HasSameFields: false),
        new("TerminatingGateway", "terminatinggateways", "terminating-gateway", HasSameFields: false),
        new("JWTProvider", "jwtproviders", "jwt-provider", HasSameFields: false),
        new("PeeringAcceptor", "peeringacceptors", NoEntry),
        new("PeeringDialer", "peeringdialers", NoEntry),
        new("SamenessGroup", "samenessgroups", NoEntry),
        new("ControlPlaneRequestLimit", "controlplanerequestlimits", NoEntry),
        new("RateLimit", "ratelimits", NoEntry),
    ];

    /// <summary>Whether resources are compared with Consul. Otherwise, only their condition 'Synced' counts.</summary>
    public bool HasEntry => Entry != NoEntry;

    public static ResourceKind? FindByEntryKind(string kind) =>
        All.FirstOrDefault(resourceKind => resourceKind.Entry == kind);
}

/// <summary>
/// A custom resource. The injector compares it with Consul when the resource changes or the injector starts, but not
/// when Consul changes.
/// </summary>
/// <param name="Entry">The name of its config entry.</param>
internal sealed record MeshResource(ResourceKind Kind, string Namespace, string Name, string Entry, JsonObject Spec)
{
    // The injector needs seconds, but can have to work through a long queue.
    private static readonly TimeSpan MaxSyncTime = TimeSpan.FromMinutes(2);

    public long Generation { get; init; }

    /// <summary>
    /// True is the only healthy value. Null if the injector has reported no result, or the resource is being deleted.
    /// </summary>
    public bool? IsSynced { get; init; }

    /// <summary>When it was created, or when its deletion began.</summary>
    public DateTimeOffset Since { get; init; }

    public bool IsDeleting { get; init; }

    /// <summary>Why the resource is not synced, for example <c>ConsulAgentError</c>.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether Consul has an entry with its name that this injector has not written.</summary>
    public bool HasConflict => !IsDeleting && (Reason is "ExternallyManagedConfigError" or "MigrationFailedError");

    public string EntryId => $"{Kind.Entry}/{Entry}";

    /// <summary>Returns whether the injector has rejected the resource, or is late with its result.</summary>
    public bool IsOverdue(DateTimeOffset now) => IsSynced is false || (IsSynced is null && now - Since >= MaxSyncTime);

    public bool Matches(MeshEntry? entry) =>
        entry is not null && (!Kind.HasSameFields || ResourceSpec.FindDifferences(this, entry).Count == 0);

    /// <summary>
    /// Returns whether another datacenter applies the same rules. Federated clusters often get the same resources, and
    /// only one of them can write the entry.
    /// </summary>
    public bool IsAppliedElsewhere(MeshEntry? entry, string? datacenter) =>
        HasConflict && entry?.Owner is { } owner && owner != datacenter && Matches(entry);

    /// <summary>The command needs only the permission to list the resources.</summary>
    public Suggestion SuggestShow() =>
        new Suggestion.Show(
            $"kubectl get {Kind.Plural} --field-selector metadata.name={Name} --output yaml --namespace {Namespace}"
        );

    public override string ToString() => $"{Kind.Name} {Namespace}/{Name}";
}

/// <summary>A config entry, as the HTTP API or a snapshot has it. It can contain secrets.</summary>
internal sealed record MeshEntry(ResourceKind Kind, JsonObject Json)
{
    /// <summary>The only entry of the kind 'mesh' has no name.</summary>
    public string Name => Json[nameof(Name)]?.ToString() ?? Kind.Entry;

    public string Id => $"{Kind.Entry}/{Name}";

    /// <summary>
    /// The datacenter whose injector has written the entry. Null if it is not from a custom resource.
    /// </summary>
    public string? Owner => (Json["Meta"] as JsonObject)?[$"{ResourceKind.Group}/source-datacenter"]?.ToString();
}
