using System.Globalization;
using System.Net;

namespace ConsulPets.Manifests;

/// <summary>A change of the configuration file that all servers of a set read.</summary>
/// <param name="Before">Returns a setting by its path, in lowercase. Null if it is missing or empty.</param>
/// <param name="HasOwnObjects">
/// Whether the module wrote the command line, the probe, and the Services. Those of a manifest are unknown.
/// </param>
internal sealed record SettingsChange(
    Func<string, string?> Before,
    Func<string, string?> After,
    int Servers,
    bool HasOwnObjects
)
{
    public bool HasTls => Before("cert_file") is not null;

    /// <summary>The API that the readiness probe uses.</summary>
    public string Api => HasTls ? "https" : "http";
}

/// <summary>
/// The settings that are right for only one server, or that the set must control. A value that the set already has is
/// always accepted.
/// </summary>
internal static class ControlledSettings
{
    private const string Address = "each server has its own address. A template such as {{ GetPrivateIP }} works";
    private const string Port = "the Services and the other servers use the default port";

    private static readonly (string Name, string? Number)[] DefaultPorts =
    [
        ("server", "8300"),
        ("serf_lan", "8301"),
        ("serf_wan", "8302"),
        ("http", "8500"),
        ("https", null),
        ("grpc", null),
        ("grpc_tls", "8503"),
        ("dns", "8600"),
    ];

    // Paths, whether the new value is a problem, and why.
    private static readonly Rule[] Rules =
    [
        new("bootstrap", IsTrue, "each server would start its own cluster. The set uses 'bootstrap_expect' instead"),
        new("read_replica non_voting_server", IsTrue, "no server would vote"),
        new("auto_encrypt.tls auto_config.enabled", IsTrue, "it is only for clients"),
        new("segment", IsSet, "it is only for clients"),
        new("partition", static (value, _) => value is not (null or "default"), "it is only for clients"),
        new(
            "raft_protocol",
            static (value, _) => value is not (null or "3"),
            "a server that gets a new address needs version 3"
        ),
        new("node_name", IsSet, "each server needs its own name, and uses that of its Pod", Effect.OneServer),
        new("node_id", IsSet, "each server needs its own ID, and keeps it in its volume", Effect.OneServer),
        new(
            "advertise_addr_wan advertise_addr_ipv4 advertise_addr_ipv6 advertise_addr_wan_ipv4 "
                + "advertise_addr_wan_ipv6",
            IsFixed,
            Address,
            Effect.OneServer
        ),
        new("serf_lan serf_wan", IsFixed, Address),
        new(
            "disable_host_node_id",
            static (value, _) => value == "false",
            "new servers on the same node can get the same ID",
            Effect.Remark
        ),
    ];

    private static readonly Rule[] RulesOfOwnObjects =
    [
        new(
            "server data_dir bind_addr advertise_addr",
            IsSet,
            "the command line of the servers overrides it",
            Effect.Remark
        ),
        new("ports.server", static (value, _) => value is not (null or "8300"), Port),
        new("ports.serf_lan", static (value, _) => value is not (null or "8301"), Port),
        new("ports.serf_wan ports.dns", IsTaken, "the servers use this port for something else"),
        new(
            "ports.serf_wan ports.dns",
            IsPrivileged,
            "the servers do not run as root, so some nodes refuse a port below 1024",
            Effect.Remark
        ),
        new(
            "ports.http",
            static (value, set) => !set.HasTls && value is not (null or "8500"),
            "the Services and the readiness probe use port 8500"
        ),
        new("ports.https", LosesHttps, "the Services and the readiness probe use port 8501 for HTTPS"),
        new(
            "client_addr addresses.http addresses.https",
            HidesApi,
            "the Services and the readiness probe need the API on 0.0.0.0"
        ),
        new(
            "client_addr addresses.http addresses.https addresses.dns addresses.grpc addresses.grpc_tls",
            IsForeign,
            Address
        ),
        new(
            "ca_file cert_file key_file",
            static (value, set) => set.HasTls && value is not null,
            "the set mounts its own certificates"
        ),
        new(
            string.Join(' ', ClientCertificate),
            NeedsClientCertificate,
            "the readiness probe has no client certificate. To require certificates only for Raft and RPC, "
                + "use 'verify_incoming_rpc'"
        ),
    ];

    private enum Effect
    {
        Refusal,
        OneServer,
        Remark,
    }

    // In the order of precedence.
    private static string[] ClientCertificate =>
        ["tls.https.verify_incoming", "verify_incoming_https", "tls.defaults.verify_incoming", "verify_incoming"];

    /// <returns>Remarks about settings that do no harm now.</returns>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid, with all refused settings.</exception>
    public static IReadOnlyList<string> Check(SettingsChange change)
    {
        ILookup<bool, (string Path, string Reason)> found = (
            from rule in Rules.Concat(change.HasOwnObjects ? RulesOfOwnObjects : [])
            from path in rule.Paths.Split(' ')
            where change.After(path) != change.Before(path) && rule.IsProblem(change.After(path), change)
            select (
                IsRefused: rule.Effect == Effect.Refusal || (rule.Effect == Effect.OneServer && change.Servers != 1),
                Path: path,
                rule.Reason
            )
        )
            .DistinctBy(static item => item.Path)
            .ToLookup(static item => item.IsRefused, static item => (item.Path, item.Reason));
        return found[true].Any()
            ? throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                string.Join(
                    '\n',
                    found[true]
                        .Select(static item => $"-ServerConfig cannot set '{item.Path}' to this value: {item.Reason}.")
                ),
                $"Remove {string.Join(", ", found[true].Select(static item => $"'{item.Path}'"))} from -ServerConfig.",
                "ServerConfig"
            )
            : [.. found[false].Select(static item => $"-ServerConfig sets '{item.Path}', but {item.Reason}.")];
    }

    private static bool IsTrue(string? value, SettingsChange set) => value == "true";

    private static bool IsSet(string? value, SettingsChange set) => value is not null;

    private static bool IsFixed(string? value, SettingsChange set) =>
        IPAddress.TryParse(value, out IPAddress? address) && !IsAny(address);

    private static bool IsForeign(string? value, SettingsChange set) =>
        Addresses(value).Any(static address => !IsAny(address) && !IPAddress.IsLoopback(address));

    private static bool IsTaken(string? value, SettingsChange set) =>
        PortOf(value) > 0 && DefaultPorts.Count(port => (set.After($"ports.{port.Name}") ?? port.Number) == value) > 1;

    private static bool IsPrivileged(string? value, SettingsChange set) => PortOf(value) is > 0 and < 1024;

    private static int PortOf(string? value) =>
        int.TryParse(value, CultureInfo.InvariantCulture, out int port) ? port : 0;

    private static bool LosesHttps(string? value, SettingsChange set) => set.HasTls && value != "8501";

    private static bool HidesApi(string? value, SettingsChange set)
    {
        string listeners = set.After($"addresses.{set.Api}") ?? set.After("client_addr") ?? "127.0.0.1";
        bool hasTemplate = listeners.Contains("{{", StringComparison.Ordinal);
        bool hasLoopback =
            Addresses(listeners).Any(IPAddress.IsLoopback)
            || listeners.Contains("getallinterfaces", StringComparison.Ordinal);
        return !Addresses(listeners).Any(IsAny) && !(hasTemplate && hasLoopback);
    }

    private static bool NeedsClientCertificate(string? value, SettingsChange set) =>
        set.HasTls
        && value == "true"
        && ClientCertificate.Select(set.After).FirstOrDefault(static found => found is not null) == "true";

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IEnumerable<IPAddress> Addresses(string? list) =>
        (list ?? string.Empty)
            .Split(' ')
            .Select(static word =>
                word.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(word, out IPAddress? address) ? address : null
            )
            .OfType<IPAddress>();

    private sealed record Rule(
        string Paths,
        Func<string?, SettingsChange, bool> IsProblem,
        string Reason,
        Effect Effect = Effect.Refusal
    );
}
