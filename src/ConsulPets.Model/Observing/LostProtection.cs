using System.Text.Json.Nodes;
using static ConsulPets.Observing.ProtectionStage;
using static ConsulPets.Observing.SecurityFeature;

namespace ConsulPets.Observing;

/// <summary>A setting of Consul with which a security feature no longer protects the servers.</summary>
/// <param name="From">The stage of the feature from which the setting has its safe value.</param>
/// <param name="IsDefault">Whether Consul has the safe value if the setting is missing.</param>
/// <param name="Effect">The consequence, as a clause.</param>
internal sealed record LostProtection(SecurityFeature Feature, ProtectionStage From, string Setting, string Safe, bool IsDefault, string Effect)
{
    private const string Unverified = "servers accept requests without a certificate";
    private const string Plain = "servers connect to each other without TLS";
    private const string AnyName = "any certificate of the CA passes as a server's";

    // The block "tls" of Consul 1.12 and later overrides the settings outside of it.
    private static readonly LostProtection[] All =
    [
        new(Acl, Accepted, "acl.enabled", "true", false, "ACLs are turned off, so anyone can read and change all data"),
        new(Acl, Required, "acl.default_policy", "deny", false, "ACLs allow requests without a token"),
        new(Tls, Required, "ports.http", "-1", false, "the HTTP API is served without TLS"),
        new(Tls, Required, "verify_incoming_rpc", "true", false, Unverified),
        new(Tls, Required, "tls.internal_rpc.verify_incoming", "true", true, Unverified),
        new(Tls, Sent, "verify_outgoing", "true", false, Plain),
        new(Tls, Sent, "tls.defaults.verify_outgoing", "true", true, Plain),
        new(Tls, Sent, "tls.internal_rpc.verify_outgoing", "true", true, Plain),
        new(Tls, Sent, "verify_server_hostname", "true", false, AnyName),
        new(Tls, Sent, "tls.internal_rpc.verify_server_hostname", "true", true, AnyName),
        new(Gossip, Required, "encrypt_verify_incoming", "true", true, "members without the key can join gossip"),
        new(Gossip, Sent, "encrypt_verify_outgoing", "true", true, "gossip is sent without encryption"),
    ];

    public JsonNode SafeValue => char.IsAsciiDigit(Safe[^1]) || Safe == "true" ? JsonNode.Parse(Safe)! : Safe;

    /// <summary>Returns what a set had with one setup, and lacks with another.</summary>
    /// <param name="hasGossipKey">Whether the servers encrypt gossip. The key is not part of a setup.</param>
    public static IEnumerable<LostProtection> Between(ServerSetup before, ServerSetup after, bool hasGossipKey) =>
        All.Where(row => (row.Feature != Gossip || hasGossipKey) && row.IsDue(before) && row.Holds(before) && after.HasConfiguration && !row.Holds(after));

    /// <summary>Returns what a set had in an earlier revision, and lacks now. A set with a token has had ACLs, even if that revision is gone.</summary>
    public static IEnumerable<LostProtection> Of(ObservedWorkload workload, IEnumerable<ServerSetup> earlier, ServerSetup now, bool hasGossipKey) =>
        earlier
            .Append(now.With(new SetupKey(SetupKey.Configuration, All[0].Setting), All[0].Safe))
            .SelectMany(before => Between(before, now, hasGossipKey))
            .Where(row =>
                row.IsDue(now) && (row.Feature != Acl || workload.TokenSecret is not null) && (row.Feature != Tls || workload.CAConfigMap is not null)
            )
            .Distinct();

    private bool IsDue(ServerSetup setup) => setup.HasConfiguration && (setup.Stages?[Feature] ?? Required) >= From;

    private bool Holds(ServerSetup setup) => setup[new SetupKey(SetupKey.Configuration, Setting)] is { } value ? value == Safe : IsDefault;
}
