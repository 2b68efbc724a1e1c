using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>The kind of program that has written a log.</summary>
internal enum LogOrigin
{
    Server,
    ClientAgent,

    /// <summary>Any other program of the release, such as the injector or catalog sync.</summary>
    Controller,
}

/// <param name="IsHarmful">
/// Whether the line shows that something is broken. Otherwise, it belongs in the detail of a check that passes.
/// </param>
/// <param name="Text">
/// What it means and what helps, in full sentences. Null unless the line itself shows that the text applies.
/// </param>
/// <param name="IsRoutine">Whether normal work causes the line, so that no finding quotes it.</param>
internal sealed record LineMeaning(bool IsHarmful, string? Text = null, bool IsRoutine = false);

/// <summary>
/// Decides whether a line that keeps repeating shows that something is broken. Any application can make a part of
/// Consul log errors, so those count only if they are listed here. An error in its own work counts unless it is listed.
/// </summary>
internal static class LineMeanings
{
    private const string NameConflict =
        "is reserved by node|conflicting node ID|duplicate node ID|Conflicting address for";
    private const string WrongGossipKey =
        "No installed keys could decrypt|encryption is not configured|remote state is not encrypted";
    private const string WrongDatacenter = "part of wrong datacenter";

    private static readonly LineMeaning Harm = new(IsHarmful: true);
    private static readonly LineMeaning Note = new(IsHarmful: false);
    private static readonly LineMeaning Routine = new(IsHarmful: false, IsRoutine: true);

    // In each table, the first row that matches decides. The rows of this one apply to servers and to client agents.
    private static readonly (string Pattern, LineMeaning Meaning)[] AgentRows =
    [
        CreateHarmfulRow(
            "too many open files",
            "Raise the limit for open files, or find the client that leaks connections."
        ),
        ("read-only file system|no space left on device|input/output error", Harm),
        CreateHarmfulRow(
            "recurse failed|all resolvers failed",
            "DNS queries for names outside of Consul fail at the servers in the setting 'recursors'."
        ),
        CreateHarmfulRow(
            NameConflict,
            "An agent cannot register, because another node has its name or its ID. "
                + "If both are in use, give each its own. Otherwise, deregister the old node, "
                + "which removes its services, checks, and sessions, and let the agent keep its ID."
        ),
        ("check for updates|statsd|statsite", Note),
    ];

    private static readonly (string Pattern, LineMeaning Meaning)[] ServerRows =
    [
        .. AgentRows,
        CreateHarmfulRow(
            "(Get|Post|Put) .{0,2}https://.*x509: ",
            "The server rejects the certificate of an address that it calls, such as the Kubernetes API for a login."
        ),
        CreateHarmfulRow(
            "Non-TLS connection attempted",
            "An agent connects without TLS, which the servers require. "
                + "Give it the CA, and a certificate or 'auto_encrypt'."
        ),
        CreateHarmfulRow(
            "url=/v1/acl/login .*(Unauthorized|tokenreviews.* is forbidden)",
            "Pods cannot log in, because Kubernetes rejects the auth method. Correct its 'ServiceAccountJWT', "
                + "and the permission to create TokenReviews."
        ),
        ("x509: |tls: (bad|expired|unknown) certificate|tls: client didn't provide a certificate|tokenreviews", Harm),
        CreateHarmfulRow("too many operations", "An application cannot write. Split its transactions."),
        CreateHarmfulRow(
            "url=/v1/(kv|txn).*(too large|exceeds .* byte limit)",
            "An application cannot write. "
                + "Split its data, or raise 'limits.kv_max_value_size' or 'limits.txn_max_req_len'."
        ),
        CreateHarmfulRow(
            "url=/v1/agent/check/.*(Unknown check|does not have associated TTL)",
            "An application sends heartbeats to a server that lacks its check. "
                + "Only the agent at which it has registered the check accepts them."
        ),
        CreateHarmfulRow(
            "method=(PUT|DELETE) .*token with AccessorID '(?!00000000-)[0-9a-f-]{36}' lacks permission",
            "An application cannot write. If you intend to allow this write, "
                + "add the permission to a policy of its token."
        ),
        // The injector looks for optional entries, and each reload repeats Consul's remarks on the settings.
        (@"method=GET url=/v1/config/.*Config entry not found|^agent\.auto_config:", Routine),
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
        (@"^(agent\.)?(http|dns|grpc|envoy|cache|proxycfg|leaf-certs|rpcclient|hcp)", Note),
        (@"^agent\.server\.(rpc|memberlist|serf|grpc|cert-manager)|yamux|memberlist:|serf:", Note),
        // Other checks report these.
        (@"ACL not found|blocked by ACLs|^connect\.ca|^agent\.server\.(connect|replication)", Note),
    ];

    // A client forwards the requests of applications. If it cannot reach the servers, its own updates fail too.
    private static readonly (string Pattern, LineMeaning Meaning)[] ClientAgentRows =
    [
        .. AgentRows,
        ("^agent: (Coordinate|Node info) update", Harm),
        (@"^(agent\.)?(http|dns|grpc|envoy|cache|proxycfg|leaf-certs|rpcclient|client)|yamux| (check|service)=", Note),
    ];

    private static readonly (string Pattern, LineMeaning Meaning)[] ControllerRows =
    [
        // A controller loses a race with another writer, or with a sidecar that logs out.
        ("the object has been modified|failed to delete token", Routine),
        // The checks of the servers report these.
        ("No cluster leader|leadership lost", Note),
        // Its own credentials or connections fail, whichever application it works on.
        ("is forbidden: User|Unauthorized|ACL not found|Permission denied|x509: certificate", Harm),
        ("tls: (bad|expired|unknown) certificate|dial tcp", Harm),
        // The line names the object of an application.
        ("""[ "](name|key|id|pod|svc|svcName|svcID|service|service-name|service-id|serviceName)(=|":)""", Note),
        // The webhook and this step of the injector work on one Pod, without naming it.
        (@"^handler\.connect|annotation unable to be applied", Note),
        // Catalog sync logs each error that it retries as a warning.
        (" err(or)?=", Harm),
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

    public static LineMeaning Classify(LogLine line, LogOrigin origin)
    {
        (string Pattern, LineMeaning Meaning)[] rows = origin switch
        {
            LogOrigin.Server => ServerRows,
            LogOrigin.ClientAgent => ClientAgentRows,
            _ => ControllerRows,
        };
        LineMeaning unlisted = line.Level >= ConsulLogLevel.Error ? Harm : Note;
        return rows.FirstOrDefault(row => Matches(line.FullText, row.Pattern)).Meaning ?? unlisted;
    }

    private static bool Matches(string text, string pattern) =>
        Regex.IsMatch(text, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    private static (string, LineMeaning) CreateHarmfulRow(string pattern, string text) =>
        (pattern, new LineMeaning(IsHarmful: true, text));
}
