namespace ConsulPets.Diagnostics;

/// <summary>Describes the settings with which the servers run, and which decide what their clients get.</summary>
internal static class ClientSettings
{
    // The name in a configuration file, and the names in /v1/agent/self, from the newest version to the oldest.
    private static readonly (string Group, string Name, string[] Keys)[] Rows =
    [
        ("Ports", "http", ["HTTPPort"]),
        ("Ports", "https", ["HTTPSPort"]),
        ("Ports", "grpc", ["GRPCPort"]),
        ("Ports", "grpc_tls", ["GRPCTLSPort"]),
        ("Ports", "dns", ["DNSPort"]),
        ("Ports", "server", ["ServerPort"]),
        ("Ports", "serf_lan", ["SerfPortLAN"]),
        ("DNS", "domain", ["DNSDomain"]),
        ("DNS", "alt_domain", ["DNSAltDomain"]),
        ("DNS", "recursors", ["DNSRecursors"]),
        ("DNS", "only_passing", ["DNSOnlyPassing"]),
        ("DNS", "allow_stale", ["DNSAllowStale"]),
        ("DNS", "node_ttl", ["DNSNodeTTL"]),
        ("DNS", "a_record_limit", ["DNSARecordLimit"]),
        ("DNS", "udp_answer_limit", ["DNSUDPAnswerLimit"]),
        ("DNS", "enable_truncate", ["DNSEnableTruncate"]),
        ("DNS", "use_cache", ["DNSUseCache"]),
        ("API", "block_endpoints", ["HTTPBlockEndpoints"]),
        ("API", "allow_write_http_from", ["AllowWriteHTTPFrom"]),
        ("API", "http_max_conns_per_client", ["HTTPMaxConnsPerClient"]),
        ("API", "kv_max_value_size", ["KVMaxValueSize"]),
        ("API", "txn_max_req_len", ["TxnMaxReqLen"]),
        ("API", "session_ttl_min", ["SessionTTLMin"]),
        ("API", "translate_wan_addrs", ["TranslateWANAddrs"]),
        ("Access", "acl.enabled", ["ACLsEnabled"]),
        ("Access", "acl.default_policy", ["ACLResolverSettings.ACLDefaultPolicy", "ACLDefaultPolicy"]),
        ("Access", "default_intention_policy", ["DefaultIntentionPolicy"]),
        ("Access", "connect.enabled", ["ConnectEnabled"]),
        ("Access", "peering.enabled", ["PeeringEnabled"]),
        ("Access", "primary_datacenter", ["PrimaryDatacenter"]),
    ];

    public static bool HasAcls(ObservedServer server) => server.Settings.GetValueOrDefault("ACLsEnabled") == "true";

    /// <summary>Returns one entry for equal servers. An empty setting is shown, because it can be the cause.</summary>
    public static IEnumerable<Fact> Describe(IEnumerable<ObservedServer> servers)
    {
        PodFacts[] facts =
        [
            .. from server in servers
            where server.Settings.Count > 0
            let groups = Rows.GroupBy(static row => row.Group, row => Format(row.Name, row.Keys, server))
            select new PodFacts(
                server.Pod,
                [.. groups.Select(CreateFact), new("service_ttl", FormatServiceTtls(server))]
            ),
        ];
        return facts.Length == 0
            ? [Fact.Unread("Settings in effect", "No server has reported them. The token needs agent:read.")]
            : PodFacts.Describe(PageSection.EffectiveSettings, "Servers", facts);
    }

    public static IEnumerable<Fact> Describe(IEnumerable<ObservedCertificate> certificates)
    {
        PodFacts[] facts =
        [
            .. from certificate in certificates
            let chain = new PodFact("chain", string.Join(", ", certificate.Chain))
            select new PodFacts(certificate.Owner, [chain, new("names", string.Join(' ', certificate.Names))]),
        ];
        return PodFacts.Describe(PageSection.EffectiveSettings, "Certificates", facts);
    }

    private static PodFact CreateFact(IGrouping<string, string?> group) =>
        new(group.Key, string.Join(' ', group.OfType<string>()));

    private static string FormatServiceTtls(ObservedServer server)
    {
        const string Prefix = "DNSServiceTTL.";
        IEnumerable<string> ttls = server
            .Settings.Where(static setting => setting.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(static setting => $"{setting.Key[Prefix.Length..]}:{setting.Value}");
        return $"[{string.Join(',', ttls)}]";
    }

    private static string? Format(string name, string[] keys, ObservedServer server)
    {
        if (keys.FirstOrDefault(server.Settings.ContainsKey) is not { } key)
        {
            return null;
        }

        // A list is JSON, with or without line breaks.
        string value = string.Concat(server.Settings[key].Split([' ', '\n', '"']));
        return value.Length == 0 ? $"{name}=\"\"" : $"{name}={value}";
    }
}
