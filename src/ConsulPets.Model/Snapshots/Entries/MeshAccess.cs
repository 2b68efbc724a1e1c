using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace ConsulPets.Snapshots;

/// <summary>
/// A source or a destination of traffic. As traffic, a wildcard stands for the services that no entry names.
/// </summary>
/// <param name="Origin">The peer, sameness group, and partition of a source. No wildcard covers these.</param>
internal sealed record MeshName(
    string Namespace,
    string Name,
    (string Peer, string Group, string Partition) Origin = default
)
{
    public const string Any = "*";

    public static readonly MeshName All = new(Any, Any);

    /// <summary>Returns the names that match this one, from the highest precedence to the lowest.</summary>
    public MeshName[] GetMatchingPatterns() =>
        [this, this with { Name = Any }, this with { Namespace = Any, Name = Any }];

    public override string ToString() => Namespace is "default" or Any ? Name : $"{Namespace}/{Name}";
}

/// <summary>
/// What an intention does with the traffic that it matches. The permissions and the JWT requirement are JSON.
/// </summary>
internal sealed record IntentionEffect(string Action, string? Permissions = null, string? Jwt = null)
{
    public static readonly IntentionEffect Allow = new("allow");
    public static readonly IntentionEffect Deny = new("deny");

    /// <summary>Returns whether it is certain that the other effect allows each request that this one allows.</summary>
    public bool IsSubsetOf(IntentionEffect other) => this == Deny || other == Allow || this == other;
}

/// <summary>
/// The parts of a partition's config entries that decide who can reach a service (hashicorp/consul, agent/xds/rbac.go).
/// </summary>
internal sealed record MeshAccess
{
    public static readonly string[] Kinds = [IntentionJson.Kind, "service-defaults", ProxyDefaults];

    public static readonly MeshAccess Empty = new();

    private const string ProxyDefaults = "proxy-defaults";

    public IEnumerable<MeshName> Destinations => Intentions.Keys.Concat(Defaults.Keys);

    private ImmutableDictionary<MeshName, ImmutableDictionary<MeshName, IntentionEffect>> Intentions { get; init; } =
        ImmutableDictionary<MeshName, ImmutableDictionary<MeshName, IntentionEffect>>.Empty;

    private ImmutableDictionary<MeshName, ServiceDefaults> Defaults { get; init; } =
        ImmutableDictionary<MeshName, ServiceDefaults>.Empty;

    /// <summary>Returns the services to which an entry applies. Consul ignores the case of an entry's name.</summary>
    public static MeshName GetDestination(JsonObject entry) =>
        entry.GetString("Kind") == ProxyDefaults
            ? MeshName.All
            : new(IntentionJson.GetScope(entry).Namespace, entry.GetString("Name").ToLowerInvariant());

    public MeshAccess With(IEnumerable<JsonObject> entries) =>
        entries.Aggregate(this, static (access, entry) => access.With(entry));

    // A restore removes no source, so a config entry and a single intention both add to the sources of their
    // destination.
    public MeshAccess Apply(EntryWrite write) =>
        write.Index is null ? With(IntentionJson.ToEntries([write.Body])) : With(write.Body);

    public MeshAccess With(JsonObject entry)
    {
        string kind = entry.GetString("Kind");
        MeshName destination = GetDestination(entry);
        if (kind == IntentionJson.Kind)
        {
            var sources = IntentionJson
                .GetSources(entry)
                .Select(source => KeyValuePair.Create(GetSourceName(source), GetEffect(source, entry)));
            return this with
            {
                Intentions = Intentions.SetItem(destination, GetIntentions(destination).SetItems(sources)),
            };
        }

        if (!Kinds.Contains(kind))
        {
            return this;
        }

        string protocol = kind == ProxyDefaults ? entry["Config"].GetString("protocol") : entry.GetString("Protocol");
        var defaults = new ServiceDefaults(protocol.ToLowerInvariant(), entry.GetString("MutualTLSMode"));
        return this with { Defaults = Defaults.SetItem(destination, defaults) };
    }

    public bool HasIntentions(MeshName destination) => Intentions.ContainsKey(destination);

    public IEnumerable<MeshName> GetSources(MeshName destination) =>
        destination.GetMatchingPatterns().SelectMany(pattern => GetIntentions(pattern).Keys);

    /// <summary>
    /// Returns the effect of the intention with the highest precedence. Null if the default policy decides.
    /// </summary>
    public IntentionEffect? FindEffect(MeshName source, MeshName destination)
    {
        IntentionEffect? effect = destination
            .GetMatchingPatterns()
            .Select(GetIntentions)
            .SelectMany(sources => source.GetMatchingPatterns().Select(pattern => sources.GetValueOrDefault(pattern)))
            .FirstOrDefault(static match => match is not null);

        // Without HTTP, Consul rejects permissions, but accepts a JWT requirement and ignores it.
        return effect is { Jwt: not null, Permissions: null } && !IsHttp(destination)
            ? effect with
            {
                Jwt = null,
            }
            : effect;
    }

    /// <summary>
    /// Returns whether a service accepts connections without mutual TLS, to which no intention applies.
    /// </summary>
    public bool IsPermissive(MeshName destination) =>
        FindSetting(destination, static defaults => defaults.TlsMode) == "permissive";

    private bool IsHttp(MeshName destination) =>
        FindSetting(destination, static defaults => defaults.Protocol) is "http" or "http2" or "grpc";

    private string? FindSetting(MeshName destination, Func<ServiceDefaults, string> field) =>
        destination
            .GetMatchingPatterns()
            .Where(Defaults.ContainsKey)
            .Select(name => field(Defaults[name]))
            .FirstOrDefault(static value => value.Length > 0);

    private ImmutableDictionary<MeshName, IntentionEffect> GetIntentions(MeshName destination) =>
        Intentions.GetValueOrDefault(destination, ImmutableDictionary<MeshName, IntentionEffect>.Empty);

    private static MeshName GetSourceName(JsonObject source)
    {
        (string name, string peer, string group, KeyScope scope) = IntentionJson.GetIdentity(source);
        return new(scope.Namespace, name, (peer, group, scope.Partition));
    }

    private static IntentionEffect GetEffect(JsonObject source, JsonObject entry) =>
        new(
            source.GetString("Action"),
            EntryJson.Compact(source)["Permissions"]?.ToJsonString(),
            IntentionJson.GetJwtRequirement(entry)["JWT"]?.ToJsonString()
        );

    private sealed record ServiceDefaults(string Protocol, string TlsMode);
}
