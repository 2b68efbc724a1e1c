namespace ConsulPets.Observing;

/// <summary>The settings that decide whether a server can work with another server.</summary>
internal sealed record PeerSettings(
    string Datacenter,
    string Domain,
    PeerEncryption Gossip,
    PeerEncryption Tls,
    bool VerifiesNames
)
{
    public bool HasAcls { get; init; }

    public bool DeniesByDefault { get; init; }

    /// <param name="settings">The settings of Consul, for a setup that does not name any.</param>
    public static PeerSettings Parse(ServerSetup setup, ServerSetup settings)
    {
        bool hasKeyVariable = setup.Values.Keys.Any(static key =>
            key.Name.Contains("env[GOSSIP_KEY]", StringComparison.Ordinal)
        );
        return Parse(setup.HasConfiguration ? setup : settings, hasKeyVariable);
    }

    /// <param name="hasOtherKey">Whether the server gets a gossip key from outside these settings.</param>
    public static PeerSettings Parse(ServerSetup settings, bool hasOtherKey)
    {
        bool hasKey = hasOtherKey || Find("encrypt") is not null;
        var gossip = new PeerEncryption(
            Understands: hasKey,
            Sends: hasKey && Find("encrypt_verify_outgoing") != "false",
            Requires: hasKey && Find("encrypt_verify_incoming") != "false"
        );
        bool verifiesNames = Find("tls.internal_rpc.verify_server_hostname", "verify_server_hostname") == "true";
        var tls = new PeerEncryption(
            Understands: FindForRpc("cert_file") is not null,
            Sends: verifiesNames || FindForRpc("verify_outgoing") == "true",
            Requires: FindForRpc("verify_incoming") == "true"
        );
        string datacenter = Find("datacenter")?.ToLowerInvariant() ?? "dc1";
        return new PeerSettings(datacenter, Find("domain")?.TrimEnd('.') ?? "consul", gossip, tls, verifiesNames)
        {
            HasAcls = Find("acl.enabled") == "true",
            DeniesByDefault = Find("acl.enabled") == "true" && Find("acl.default_policy") == "deny",
        };

        string? FindForRpc(string name) =>
            Find($"tls.internal_rpc.{name}", $"{name}_rpc", $"tls.defaults.{name}", name);

        string? Find(params string[] paths) =>
            paths
                .Select(path => settings[new SetupKey(SetupKey.Configuration, path)])
                .FirstOrDefault(static value => value is not null);
    }

    /// <summary>Returns the protections that these servers rely on, and that the other servers lack.</summary>
    public IEnumerable<SecurityFeature> FindMissingIn(PeerSettings other)
    {
        if (Gossip.IsEnforced && !other.Gossip.Understands)
        {
            yield return SecurityFeature.Gossip;
        }

        if (Tls.IsEnforced && !other.Tls.Understands)
        {
            yield return SecurityFeature.Tls;
        }

        if (DeniesByDefault && !other.HasAcls)
        {
            yield return SecurityFeature.Acl;
        }
    }
}

/// <summary>How a server encrypts gossip or RPC.</summary>
internal sealed record PeerEncryption(bool Understands, bool Sends, bool Requires)
{
    public bool IsEnforced => Sends || Requires;

    public bool CanTalkTo(PeerEncryption other) => Accepts(other) && other.Accepts(this);

    private bool Accepts(PeerEncryption sender) => sender.Sends ? Understands : !Requires;
}
