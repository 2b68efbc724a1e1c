namespace ConsulPets.Consul;

/// <summary>
/// What is known about the releases of Consul. For a new series, add a row to <see cref="Series"/>, and its record
/// types to <see cref="Records"/>. The sources are developer.hashicorp.com/consul/docs/upgrade, and the changelog and
/// the issues of hashicorp/consul.
/// </summary>
internal static class ConsulVersions
{
    /// <summary>
    /// How many series one step can advance. Consul Enterprise can also advance from one long-term series to the next.
    /// </summary>
    public const int MaxSeriesPerStep = 2;

    /// <summary>The first record type that only Consul Enterprise can read.</summary>
    public const byte FirstEnterpriseRecord = 64;

    /// <summary>All series in order, each with the patch that an upgrade uses as an intermediate step.</summary>
    public static readonly ConsulSeries[] Series =
    [
        new("1.6.10"),
        new("1.7.14"),
        new("1.8.19"),
        new("1.9.17"),
        new("1.10.12"),
        new("1.11.11"),
        new("1.12.9"),
        new("1.13.9"),
        new("1.14.11"),
        new("1.15.10", LongTermPatch: "1.15.18"),
        new("1.16.6"),
        new("1.17.3"),
        new("1.18.2", LongTermPatch: "1.18.22"),
        new("1.19.2"),
        new("1.20.6"),
        new("1.21.5", LongTermPatch: "1.21.20"),
        new("1.22.7"),
        new("2.0.4"),
        new("2.1.1"),
    ];

    /// <summary>
    /// Before Consul Enterprise enters or passes a series, an earlier series needs at least this patch.
    /// </summary>
    public static readonly (Version Series, Version Patch)[] EnterprisePatches =
    [
        (new(1, 10), new(1, 8, 13)),
        (new(1, 10), new(1, 9, 7)),
        (new(1, 11), new(1, 10, 7)),
        (new(2, 0), new(1, 21, 7)),
    ];

    /// <summary>What users of Consul Enterprise must do before they enter or pass a series.</summary>
    public static readonly (Version Series, string Task)[] EnterpriseTasks =
    [
        (new(1, 10), "the license must be in the configuration of the servers"),
        (new(2, 0), "all agents need a license from IBM"),
    ];

    /// <summary>What clients notice when the servers enter a series.</summary>
    public static readonly (Version Series, string Effect)[] Effects =
    [
        (
            new(2, 1),
            "the proxies of a service mesh close their long connections once, "
                + "and API gateways with TLS.Enabled change from HTTP to HTTPS"
        ),
    ];

    /// <summary>
    /// Releases with a serious defect. An update refuses those that can affect every cluster, and warns about the
    /// others.
    /// </summary>
    public static readonly (string[] Versions, bool AffectsAll, string Problem)[] Defects =
    [
        (["1.7.0", "1.7.1"], false, "rejects the sessions of older clients"),
        (["1.8.15", "1.9.9", "1.10.2"], false, "cannot use Raft unless each CA file contains the intermediate CAs"),
        (["1.9.0", "1.9.1"], true, "can crash, and can hold elections forever"),
        (["1.11.0", "1.11.1", "1.11.2", "1.11.3"], false, "cannot load its data if node names differ only in case"),
        (
            ["1.11.9", "1.11.10", "1.12.5", "1.13.2", "1.14.10", "1.15.6", "1.16.2"],
            false,
            "cannot use Vault as the CA of the service mesh"
        ),
        (["1.12.1"], true, "times out when clients read keys"),
        (["1.13.0"], true, "cannot load proxies that an older version has stored"),
        (["1.15.0", "1.15.1"], false, "can crash with the log store 'wal'"),
        (["1.22.4"], true, "was withdrawn, because it ends long requests after 30 seconds"),
    ];

    /// <summary>
    /// The last record type that each series has added (agent/structs/structs.go, MessageType). A server crashes on a
    /// later one.
    /// </summary>
    public static readonly (Version Series, byte LastType)[] Records =
    [
        (new(1, 6), 29),
        (new(1, 8), 30),
        (new(1, 9), 31),
        (new(1, 11), 34),
        (new(1, 13), 40),
        (new(1, 15), 41),
        (new(1, 16), 43),
        (new(1, 22), 44),
        (new(2, 1), 45),
    ];

    /// <summary>
    /// The kinds of configuration entries that each series has added. A server crashes on a later one.
    /// </summary>
    public static readonly (Version Series, string[] Kinds)[] Entries =
    [
        (new(1, 8), ["ingress-gateway", "terminating-gateway"]),
        (new(1, 9), ["service-intentions"]),
        (new(1, 10), ["mesh"]),
        (new(1, 11), ["exported-services"]),
        (new(1, 15), ["api-gateway", "bound-api-gateway", "http-route", "inline-certificate", "tcp-route"]),
        (new(1, 16), ["control-plane-request-limit", "jwt-provider", "sameness-group"]),
        (new(1, 19), ["file-system-certificate"]),
        (new(2, 0), ["rate-limit"]),
        (new(2, 1), ["inference-gateway"]),
    ];

    /// <summary>
    /// The first series that can use the log store <c>wal</c>, and the first that does so on a new volume. Others
    /// ignore it.
    /// </summary>
    public static readonly (Version Optional, Version Default) Wal = (new(1, 15), new(1, 20));

    /// <summary>
    /// Returns whether a server drops the intentions, proxies, and config entries of services that it applies before
    /// its start is complete. No release with a fix is known. See docs/compatibility.md.
    /// </summary>
    public static bool DropsWritesAtStart(Version? version) => version is not null && version >= new Version(1, 22);

    public static bool IsKnown(ConsulBuild build) => Series.Any(series => series.Number == build.Series);

    /// <summary>Returns whether a server is known to read a record type.</summary>
    public static bool CanRead(ConsulBuild build, byte type)
    {
        if (type >= FirstEnterpriseRecord)
        {
            return build.IsEnterprise;
        }

        byte lastKnownType = Records.LastOrDefault(row => row.Series <= build.Series, Records[0]).LastType;
        return type <= lastKnownType;
    }
}

/// <param name="LongTermPatch">The patch of Consul Enterprise, if the series has long-term support.</param>
internal sealed record ConsulSeries(string UpgradePatch, string? LongTermPatch = null)
{
    public Version Number => GetUpgradeBuild(isEnterprise: false).Series;

    public ConsulBuild GetUpgradeBuild(bool isEnterprise) =>
        new(Version.Parse(isEnterprise ? LongTermPatch ?? UpgradePatch : UpgradePatch), isEnterprise);
}
