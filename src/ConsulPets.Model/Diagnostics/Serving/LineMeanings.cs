using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides whether a line that keeps repeating shows that something is broken. Any client can make a server log errors, so those count only if they are
/// listed here. An error in a server's own work counts unless it is listed.
/// </summary>
internal static class LineMeanings
{
    private const string OwnWork = "Consul keeps failing at a part of its own work.";

    // The first row that matches decides. It has the harm and the cure, or null for a line that is harmless or that another check reports.
    private static readonly (string Pattern, string? Meaning)[] Rows =
    [
        ("too many open files", "The servers refuse new connections. Raise the container's limit for open files, or find the client that leaks connections."),
        ("recurse failed|all resolvers failed", "DNS queries for names outside of Consul fail. Correct the setting 'recursors'."),
        (
            "is reserved by node|conflicting node ID|duplicate node ID|Conflicting address for",
            "An agent cannot register, because another node has its name or its ID. Give the agent its own, or deregister the old node."
        ),
        (
            "x509: |tls: (bad|expired|unknown) certificate|tls: client didn't provide a certificate",
            "A client cannot connect with TLS. Give the client the servers' CA, and a valid certificate if the servers require one."
        ),
        (@"^(agent\.)?(http|dns|grpc|envoy|cache|proxycfg|leaf-certs|rpcclient|hcp)|^agent\.server\.(rpc|memberlist|serf|grpc|cert-manager)", null),
        (@"yamux|memberlist:|serf:|check for updates|statsd|statsite|ACL not found|blocked by ACLs|^connect\.ca|\.connect\b|\.replication\b", null),
    ];

    /// <returns>The harm and the cure. Null if the line belongs in the detail of a check that passes.</returns>
    public static string? Of(RepeatedLine line)
    {
        foreach ((string pattern, string? meaning) in Rows)
        {
            if (Regex.IsMatch(line.Text, pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant))
            {
                return meaning;
            }
        }

        return line.Last.Level >= ConsulLogLevel.Error ? OwnWork : null;
    }
}
