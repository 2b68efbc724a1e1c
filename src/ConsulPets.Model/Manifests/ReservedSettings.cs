using System.Globalization;
using System.Net;

namespace ConsulPets.Manifests;

/// <summary>A change of the configuration file that all servers of a set read.</summary>
/// <param name="GetOldValue">Returns a setting by its path, in lowercase. Null if it is missing or empty.</param>
/// <param name="HasGeneratedObjects">
/// Whether the module wrote the command line, the probe, and the Services. Those of a manifest are unknown.
/// </param>
internal sealed record SettingsChange(
    Func<string, string?> GetOldValue,
    Func<string, string?> GetNewValue,
    int Servers,
    bool HasGeneratedObjects
)
{
    public bool HasTls => GetOldValue("cert_file") is not null;

    /// <summary>The API that the readiness probe uses.</summary>
    public string Api => HasTls ? "https" : "http";
}

/// <summary>
/// The settings that are right for only one server, or that the set must control. A value that the set already has is
/// always accepted.
/// </summary>
internal static class ReservedSettings
{
    private const string AddressReason = "each server has its own address. A template such as {{ GetPrivateIP }} works";
    private const string PortReason = "the Services and the other servers use the default port";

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
        new(
            "connect.enabled",
            static (value, change) => value == "false" && change.GetNewValue("auto_encrypt.allow_tls") == "true",
            "the service mesh stays on until you also turn off 'auto_encrypt.allow_tls', which client agents use"
        ),
        new("segment", IsSet, "it is only for clients"),
        new("partition", static (value, _) => value is not (null or "default"), "it is only for clients"),
        new(
            "raft_protocol",
            static (value, _) => value is not (null or "3"),
            "a server that gets a new address needs version 3"
        ),
        new(
            "node_name",
            IsSet,
            "each server needs its own name, and uses that of its Pod",
            Effect.RefusalUnlessSingleServer
        ),
        new(
            "node_id",
            IsSet,
            "each server needs its own ID, and keeps it in its volume",
            Effect.RefusalUnlessSingleServer
        ),
        new(
            "advertise_addr_wan advertise_addr_ipv4 advertise_addr_ipv6 advertise_addr_wan_ipv4 "
                + "advertise_addr_wan_ipv6",
            IsFixedAddress,
            AddressReason,
            Effect.RefusalUnlessSingleServer
        ),
        new("serf_lan serf_wan", IsFixedAddress, AddressReason),
        new(
            "disable_host_node_id",
            static (value, _) => value == "false",
            "new servers on the same node can get the same ID",
            Effect.PlanNote
        ),
    ];

    private static readonly Rule[] GeneratedObjectRules =
    [
        new(
            "server data_dir bind_addr advertise_addr",
            IsSet,
            "the command line of the servers overrides it",
            Effect.PlanNote
        ),
        new("ports.server", static (value, _) => value is not (null or "8300"), PortReason),
        new("ports.serf_lan", static (value, _) => value is not (null or "8301"), PortReason),
        new("ports.serf_wan ports.dns", IsPortInUse, "the servers use this port for something else"),
        new(
            "ports.serf_wan ports.dns",
            IsPrivileged,
            "the servers do not run as root, so some nodes refuse a port below 1024",
            Effect.PlanNote
        ),
        new(
            "ports.http",
            static (value, change) => !change.HasTls && value is not (null or "8500"),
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
            HasExternalAddress,
            AddressReason
        ),
        new(
            "ca_file cert_file key_file",
            static (value, change) => change.HasTls && value is not null,
            "the set mounts its own certificates"
        ),
        new(
            string.Join(' ', VerifyIncomingPaths),
            NeedsClientCertificate,
            "the readiness probe has no client certificate. To require certificates only for Raft and RPC, "
                + "use 'verify_incoming_rpc'"
        ),
    ];

    private enum Effect
    {
        Refusal,
        RefusalUnlessSingleServer,
        PlanNote,
    }

    // In the order of precedence.
    private static string[] VerifyIncomingPaths =>
        ["tls.https.verify_incoming", "verify_incoming_https", "tls.defaults.verify_incoming", "verify_incoming"];

    /// <returns>Plan notes about settings that do no harm now.</returns>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid, with all refused settings.</exception>
    public static IReadOnlyList<string> Check(SettingsChange change)
    {
        List<string> planNotes = [];
        List<string> errors = [];
        List<string> refusedPaths = [];
        foreach ((string path, Rule rule) in FindViolations(change).DistinctBy(static violation => violation.Path))
        {
            bool isRefused =
                rule.Effect == Effect.Refusal
                || (rule.Effect == Effect.RefusalUnlessSingleServer && change.Servers != 1);
            if (isRefused)
            {
                errors.Add($"-ServerConfig cannot set '{path}' to this value: {rule.Reason}.");
                refusedPaths.Add($"'{path}'");
            }
            else
            {
                planNotes.Add($"-ServerConfig sets '{path}', but {rule.Reason}.");
            }
        }

        if (errors.Count > 0)
        {
            throw new ConsulPetsException(
                ErrorId.ServerConfigInvalid,
                string.Join('\n', errors),
                $"Remove {string.Join(", ", refusedPaths)} from -ServerConfig.",
                "ServerConfig"
            );
        }

        return planNotes;
    }

    private static IEnumerable<(string Path, Rule Rule)> FindViolations(SettingsChange change)
    {
        Rule[] rules = change.HasGeneratedObjects ? [.. Rules, .. GeneratedObjectRules] : Rules;
        foreach (Rule rule in rules)
        {
            foreach (string path in rule.Paths.Split(' '))
            {
                string? value = change.GetNewValue(path);
                if (value != change.GetOldValue(path) && rule.IsProblem(value, change))
                {
                    yield return (path, rule);
                }
            }
        }
    }

    private static bool IsTrue(string? value, SettingsChange change) => value == "true";

    private static bool IsSet(string? value, SettingsChange change) => value is not null;

    private static bool IsFixedAddress(string? value, SettingsChange change) =>
        IPAddress.TryParse(value, out IPAddress? address) && !IsWildcard(address);

    private static bool HasExternalAddress(string? value, SettingsChange change) =>
        ParseAddresses(value).Any(static address => !IsWildcard(address) && !IPAddress.IsLoopback(address));

    private static bool IsPortInUse(string? value, SettingsChange change)
    {
        IEnumerable<string?> portsInUse = DefaultPorts.Select(port =>
            change.GetNewValue($"ports.{port.Name}") ?? port.Number
        );
        return ParsePort(value) > 0 && portsInUse.Count(port => port == value) > 1;
    }

    private static bool IsPrivileged(string? value, SettingsChange change) => ParsePort(value) is > 0 and < 1024;

    private static int ParsePort(string? value) =>
        int.TryParse(value, CultureInfo.InvariantCulture, out int port) ? port : 0;

    private static bool LosesHttps(string? value, SettingsChange change) => change.HasTls && value != "8501";

    private static bool HidesApi(string? value, SettingsChange change)
    {
        string listeners = change.GetNewValue($"addresses.{change.Api}")
            ?? change.GetNewValue("client_addr")
            ?? "127.0.0.1";
        bool hasTemplate = listeners.Contains("{{", StringComparison.Ordinal);
        bool hasLoopback =
            ParseAddresses(listeners).Any(IPAddress.IsLoopback)
            || listeners.Contains("getallinterfaces", StringComparison.Ordinal);
        return !ParseAddresses(listeners).Any(IsWildcard) && !(hasTemplate && hasLoopback);
    }

    private static bool NeedsClientCertificate(string? value, SettingsChange change) =>
        change.HasTls
        && value == "true"
        && VerifyIncomingPaths.Select(change.GetNewValue).FirstOrDefault(static setting => setting is not null)
            == "true";

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static IEnumerable<IPAddress> ParseAddresses(string? list)
    {
        foreach (string word in (list ?? string.Empty).Split(' '))
        {
            if (word.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(word, out IPAddress? address))
            {
                yield return address;
            }
        }
    }

    private sealed record Rule(
        string Paths,
        Func<string?, SettingsChange, bool> IsProblem,
        string Reason,
        Effect Effect = Effect.Refusal
    );
}
