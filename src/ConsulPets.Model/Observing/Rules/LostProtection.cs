using System.Text.Json.Nodes;
using static ConsulPets.Observing.ProtectionStage;
using static ConsulPets.Observing.SecurityFeature;

namespace ConsulPets.Observing;

/// <summary>A setting of Consul with which a security feature no longer protects the servers.</summary>
/// <param name="FirstStage">The stage of the feature from which the setting has its safe value.</param>
/// <param name="IsSafeByDefault">Whether Consul has the safe value if the setting is missing.</param>
/// <param name="Effect">The consequence, as a clause.</param>
internal sealed record LostProtection(
    SecurityFeature Feature,
    ProtectionStage FirstStage,
    string Setting,
    string SafeText,
    bool IsSafeByDefault,
    string Effect
)
{
    // Of several settings, the first one that is set counts. The block "tls" exists since Consul 1.12.
    private static readonly LostProtection[] All =
    [
        new(Acl, Accepted, "acl.enabled", "true", false, "ACLs are turned off, so anyone can read and change all data"),
        new(Acl, Required, "acl.default_policy", "deny", false, "ACLs allow requests without a token"),
        new(Tls, Required, "ports.http", "-1", false, "the HTTP API is served without TLS"),
        new(
            Tls,
            Required,
            "tls.internal_rpc.verify_incoming verify_incoming_rpc tls.defaults.verify_incoming verify_incoming",
            "true",
            false,
            "servers accept requests without a certificate"
        ),
        new(
            Tls,
            Sent,
            "tls.internal_rpc.verify_outgoing tls.defaults.verify_outgoing verify_outgoing",
            "true",
            false,
            "servers connect to each other without TLS"
        ),
        new(
            Tls,
            Sent,
            "tls.internal_rpc.verify_server_hostname verify_server_hostname",
            "true",
            false,
            "servers accept any certificate from the CA as a server certificate"
        ),
        new(Gossip, Required, "encrypt_verify_incoming", "true", true, "members without the key can join gossip"),
        new(Gossip, Sent, "encrypt_verify_outgoing", "true", true, "gossip is sent without encryption"),
    ];

    public JsonNode SafeValue =>
        char.IsAsciiDigit(SafeText[^1]) || SafeText == "true" ? JsonNode.Parse(SafeText)! : SafeText;

    /// <summary>Returns what a set had with one setup, and lacks with another.</summary>
    /// <param name="hasGossipKey">Whether the servers encrypt gossip. The key is not part of a setup.</param>
    public static IEnumerable<LostProtection> FindBetween(ServerSetup before, ServerSetup after, bool hasGossipKey)
    {
        foreach (LostProtection protection in All)
        {
            if (protection.Feature == Gossip && !hasGossipKey)
            {
                continue;
            }

            bool wasSafe = protection.IsRequiredIn(before) && protection.IsSafeIn(before);
            if (wasSafe && after.HasConfiguration && !protection.IsSafeIn(after))
            {
                SetupKey key = protection.FindKey(after) ?? protection.FindKey(before)!;
                yield return protection with
                {
                    Setting = key.Name,
                };
            }
        }
    }

    /// <summary>
    /// Returns what a set had in an earlier revision, and lacks now. A set with a token has had ACLs, even if that
    /// revision is gone.
    /// </summary>
    public static IEnumerable<LostProtection> FindSinceRevisions(
        ObservedWorkload workload,
        IEnumerable<ServerSetup> previousSetups,
        ServerSetup currentSetup,
        bool hasGossipKey
    )
    {
        LostProtection aclEnabled = All[0];
        ServerSetup setupWithAcls = currentSetup.With(
            new SetupKey(SetupKey.Configuration, aclEnabled.Setting),
            aclEnabled.SafeText
        );
        return previousSetups
            .Append(setupWithAcls)
            .SelectMany(previousSetup => FindBetween(previousSetup, currentSetup, hasGossipKey))
            .Where(protection => protection.IsRequiredIn(currentSetup) && protection.AppliesTo(workload))
            .Distinct();
    }

    private bool AppliesTo(ObservedWorkload workload) =>
        Feature switch
        {
            Acl => workload.TokenSecret is not null,
            Tls => workload.CAConfigMap is not null,
            _ => true,
        };

    private bool IsRequiredIn(ServerSetup setup)
    {
        ProtectionStage stage = setup.Stages?[Feature] ?? Required;
        return setup.HasConfiguration && stage >= FirstStage;
    }

    private bool IsSafeIn(ServerSetup setup) => FindKey(setup) is { } key ? setup[key] == SafeText : IsSafeByDefault;

    private SetupKey? FindKey(ServerSetup setup) =>
        Setting
            .Split(' ')
            .Select(static path => new SetupKey(SetupKey.Configuration, path))
            .FirstOrDefault(setup.Values.ContainsKey);
}
