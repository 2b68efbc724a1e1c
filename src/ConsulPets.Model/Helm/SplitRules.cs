namespace ConsulPets.Helm;

/// <summary>Finds a change after which an updated server cannot talk to the servers that are not updated yet.</summary>
internal static class SplitRules
{
    private const string StagesAdvice =
        "Turn a protection on or off in stages, with one upgrade for each. "
        + "The error of Protect-ConsulPetSet lists the values for each stage.";

    /// <param name="servers">What each server that works runs now.</param>
    /// <param name="next">What the servers will run.</param>
    /// <param name="settings">The settings of Consul after the change, for a setup that does not name any.</param>
    public static PlanRefusal? Check(
        ObservedWorkload workload,
        IReadOnlyList<ServerSetup> servers,
        ServerSetup next,
        ServerSetup settings
    )
    {
        Peer updated = Describe(next, settings);
        (string Problem, string Advice)?[] conflicts =
        [
            .. servers.Select(server => FindConflict(Describe(server, settings), updated, workload.Replicas)),
        ];

        // If one server agrees with the change, the servers are already split, and the change joins them again.
        if (conflicts.Contains(null) || conflicts.FirstOrDefault() is not var (problem, advice))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.ServersWouldSplit,
            $"An updated server of '{workload.FullName}' could not rejoin Consul, because {problem}.",
            $"{advice} To skip this check, use -Force."
        );
    }

    private static (string Problem, string Advice)? FindConflict(Peer present, Peer updated, int replicas)
    {
        if (present.Datacenter != updated.Datacenter)
        {
            return (
                $"its datacenter changes from '{present.Datacenter}' to '{updated.Datacenter}'",
                "Keep the name of the datacenter."
            );
        }

        if (replicas == 1)
        {
            return null;
        }

        if (!present.Tls.CanTalkTo(updated.Tls))
        {
            return ("only one side would use TLS", StagesAdvice);
        }

        // A server keeps a key that it once had in its volume.
        if (!present.Gossip.Understands && !present.Gossip.CanTalkTo(updated.Gossip))
        {
            return ("only one side would encrypt gossip", StagesAdvice);
        }

        if (!present.HasAcls && updated.DeniesByDefault)
        {
            return (
                "it would require a token, which cannot exist until the leader has ACLs too",
                "First turn ACLs on with \"acl\": { \"default_policy\": \"allow\" } in 'server.extraConfig', "
                    + "and remove that setting in a second upgrade."
            );
        }

        bool verifiesNames = present.VerifiesNames || updated.VerifiesNames;
        if (verifiesNames && present.Domain != updated.Domain)
        {
            return (
                "the certificates of the servers would be for different domains",
                "Keep the domain. To use another one for DNS, set 'alt_domain' in 'server.extraConfig'."
            );
        }

        return null;
    }

    private static Peer Describe(ServerSetup setup, ServerSetup settings)
    {
        ServerSetup source = setup.HasConfiguration ? setup : settings;
        bool hasKey =
            Find("encrypt") is not null
            || setup.Values.Keys.Any(static key => key.Name.Contains("env[GOSSIP_KEY]", StringComparison.Ordinal));
        var gossip = new Encryption(
            Understands: hasKey,
            Sends: hasKey && Find("encrypt_verify_outgoing") != "false",
            Requires: hasKey && Find("encrypt_verify_incoming") != "false"
        );
        bool verifiesNames = Find("tls.internal_rpc.verify_server_hostname", "verify_server_hostname") == "true";
        var tls = new Encryption(
            Understands: FindForRpc("cert_file") is not null,
            Sends: verifiesNames || FindForRpc("verify_outgoing") == "true",
            Requires: FindForRpc("verify_incoming") == "true"
        );
        string datacenter = Find("datacenter")?.ToLowerInvariant() ?? "dc1";
        return new Peer(datacenter, Find("domain")?.TrimEnd('.') ?? "consul", gossip, tls, verifiesNames)
        {
            HasAcls = Find("acl.enabled") == "true",
            DeniesByDefault = Find("acl.enabled") == "true" && Find("acl.default_policy") == "deny",
        };

        string? FindForRpc(string name) =>
            Find($"tls.internal_rpc.{name}", $"{name}_rpc", $"tls.defaults.{name}", name);

        string? Find(params string[] paths) =>
            paths
                .Select(path => source[new SetupKey(SetupKey.Configuration, path)])
                .FirstOrDefault(static value => value is not null);
    }

    private sealed record Peer(string Datacenter, string Domain, Encryption Gossip, Encryption Tls, bool VerifiesNames)
    {
        public bool HasAcls { get; init; }

        public bool DeniesByDefault { get; init; }
    }

    private sealed record Encryption(bool Understands, bool Sends, bool Requires)
    {
        public bool CanTalkTo(Encryption other) => Accepts(other) && other.Accepts(this);

        private bool Accepts(Encryption sender) => sender.Sends ? Understands : !Requires;
    }
}
