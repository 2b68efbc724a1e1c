using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <param name="IsHarmful">
/// Whether the line shows that something is broken. Otherwise, it belongs in the detail of a check that passes.
/// </param>
/// <param name="Text">
/// What it means and what helps, in full sentences. Null if the finding only quotes the line.
/// </param>
/// <param name="IsRoutine">Whether normal work causes the line, so that no finding quotes it.</param>
internal sealed record LineMeaning(bool IsHarmful, string? Text = null, bool IsRoutine = false);

/// <summary>
/// Decides whether a line that keeps repeating shows that something is broken. Any client can make a server log errors,
/// so those count only if they are listed here. An error in a server's own work counts unless it is listed.
/// </summary>
internal static class LineMeanings
{
    private const string NameConflict =
        "is reserved by node|conflicting node ID|duplicate node ID|Conflicting address for";
    private const string WrongGossipKey =
        "No installed keys could decrypt|encryption is not configured|remote state is not encrypted";
    private const string WrongDatacenter = "part of wrong datacenter";

    // The first row that matches decides.
    private static readonly (string Pattern, LineMeaning Meaning)[] Rows =
    [
        CreateHarmfulRow(
            "too many open files",
            "The servers refuse new connections. Raise the limit for open files, "
                + "or find the client that leaks connections."
        ),
        CreateHarmfulRow(
            "recurse failed|all resolvers failed",
            "DNS queries for names outside of Consul fail. Correct the setting 'recursors'."
        ),
        CreateHarmfulRow(
            NameConflict,
            "An agent cannot register, because another node has its name or its ID. "
                + "If both are in use, give each its own. Otherwise, deregister the old node, "
                + "which removes its services, checks, and sessions, and let the agent keep its ID."
        ),
        CreateHarmfulRow(
            "(Get|Post|Put) .{0,2}https://.*x509: ",
            "The server rejects the certificate of an address that it calls, such as the Kubernetes API for a login."
        ),
        CreateHarmfulRow(
            "x509: |tls: (bad|expired|unknown) certificate|tls: client didn't provide a certificate",
            "A client cannot connect with TLS. Give the client the servers' CA, "
                + "and a valid certificate if the servers require one."
        ),
        CreateHarmfulRow(
            "Non-TLS connection attempted",
            "An agent connects without TLS, which the servers require. "
                + "Give it the CA, and a certificate or 'auto_encrypt'."
        ),
        CreateHarmfulRow(
            "url=/v1/acl/login .*(Unauthorized|tokenreviews)",
            "Pods cannot log in, because Kubernetes rejects the auth method. Correct its 'ServiceAccountJWT', "
                + "and the permission to create TokenReviews."
        ),
        CreateHarmfulRow(
            "too large|exceeds .* byte limit|too many operations",
            "An application cannot write. "
                + "Split its data, or raise 'limits.kv_max_value_size' or 'limits.txn_max_req_len'."
        ),
        CreateHarmfulRow(
            "url=/v1/agent/check/.*(Unknown check|does not have associated TTL)",
            "An application sends heartbeats to a server that lacks its check. "
                + "A Service spreads requests over all servers, so use a client agent."
        ),
        CreateHarmfulRow(
            "method=(PUT|DELETE) .*token with AccessorID '(?!00000000-)[0-9a-f-]{36}' lacks permission",
            "An application cannot write. If you intend to allow this write, "
                + "add the permission to a policy of its token."
        ),
        // The injector looks for optional entries, and each reload repeats Consul's remarks on the settings.
        (
            @"method=GET url=/v1/config/.*Config entry not found|^agent\.auto_config:",
            new LineMeaning(IsHarmful: false, IsRoutine: true)
        ),
        // The members of another cluster cause these lines too, if one of them had the address of a server.
        (
            WrongGossipKey,
            new LineMeaning(
                IsHarmful: false,
                "If the sender is an agent of this cluster, it cannot join until it has the servers' gossip key."
            )
        ),
        (
            WrongDatacenter,
            new LineMeaning(
                IsHarmful: false,
                "If the sender is an agent of this cluster, it cannot join until you correct its setting 'datacenter'."
            )
        ),
        (
            @"^(agent\.)?(http|dns|grpc|envoy|cache|proxycfg|leaf-certs|rpcclient|hcp)"
                + @"|^agent\.server\.(rpc|memberlist|serf|grpc|cert-manager)",
            new LineMeaning(IsHarmful: false)
        ),
        ("yamux|memberlist:|serf:|check for updates|statsd|statsite", new LineMeaning(IsHarmful: false)),
        // Other checks report these.
        (
            @"ACL not found|blocked by ACLs|^connect\.ca|^agent\.server\.(connect|replication)",
            new LineMeaning(IsHarmful: false)
        ),
    ];

    /// <summary>Returns what helps if an agent that is not a member logs the line. Null if that is not known.</summary>
    public static string? FindCureForAgent(LogLine line, string? datacenter)
    {
        (string Pattern, string Cure)[] cures =
        [
            (WrongDatacenter, $"Set its 'datacenter' to '{datacenter}'."),
            (WrongGossipKey, "Give it the servers' gossip key, or none if they have none, and delete its old keyring."),
            (NameConflict, "Give it a node name and an ID that no other member has."),
        ];
        return cures.FirstOrDefault(row => Matches(line.Text, row.Pattern)).Cure;
    }

    public static LineMeaning Classify(RepeatedLine line)
    {
        foreach ((string pattern, LineMeaning meaning) in Rows)
        {
            if (Matches(line.Text, pattern))
            {
                return meaning;
            }
        }

        return line.Last.Level >= ConsulLogLevel.Error
            ? new LineMeaning(IsHarmful: true, "Consul keeps failing at a part of its own work.")
            : new LineMeaning(IsHarmful: false);
    }

    private static bool Matches(string text, string pattern) =>
        Regex.IsMatch(text, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    private static (string, LineMeaning) CreateHarmfulRow(string pattern, string text) =>
        (pattern, new LineMeaning(IsHarmful: true, text));
}
