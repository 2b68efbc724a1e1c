using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>A line of Consul's log that names a cause.</summary>
/// <param name="SeenIn">The versions that are known to write it.</param>
/// <param name="Problem">Completes a sentence that starts with the servers.</param>
/// <param name="SuggestRemedy">Returns what helps. The command is null if a person must act.</param>
internal sealed record KnownLine(
    CauseKind Kind,
    string Check,
    string Pattern,
    string SeenIn,
    string Problem,
    Func<Clues, ObservedPod[], (string Remedy, Suggestion? Fix)> SuggestRemedy
)
{
    /// <summary>
    /// Whether a server that is just starting can write it too. Then it counts only after a minute of trouble.
    /// </summary>
    public bool CanBeTransient { get; init; }

    /// <summary>
    /// What the servers report themselves. A difference in it proves the cause, whatever the log says.
    /// </summary>
    public SetupKey? ComparedSetting { get; init; }

    public bool CanFollowChange { get; init; } = true;

    /// <summary>Returns whether the line has another reason on this server.</summary>
    public Func<Clues, ObservedPod, bool> IsRuledOut { get; init; } = static (_, _) => false;

    /// <summary>
    /// Returns the last line that matches. A problem with another datacenter stops no server, and neither does a
    /// request to a URL, because servers do not use HTTP with each other.
    /// </summary>
    public LogLine? FindLastMatch(LogTail log)
    {
        const RegexOptions Options =
            RegexOptions.NonBacktracking | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;
        IEnumerable<LogLine> lines = CanBeTransient ? log.Lines : log.Start.Concat(log.Lines);
        return lines.LastOrDefault(line =>
            line.Level >= ConsulLogLevel.Warning
            && !line.Text.Contains("WAN", StringComparison.Ordinal)
            && !(CanBeTransient && line.Text.Contains("https://", StringComparison.Ordinal))
            && Regex.IsMatch(line.Text, Pattern, Options)
        );
    }
}

/// <summary>
/// The first row that matches decides. A pattern for gossip matches the side that joins, because any client can cause
/// the other line.
/// </summary>
internal static class KnownLines
{
    public static readonly IReadOnlyList<KnownLine> All =
    [
        new(
            CauseKind.VolumeFull,
            "Disk",
            @"(node-id|raft|serf|server_metadata)\S*: no space left on device",
            "1.8.7, 2.1",
            "cannot write, because the volume is full",
            Remedies.SuggestMoreSpace
        )
        {
            CanFollowChange = false,
        },
        new(
            CauseKind.VolumeNotWritable,
            "Pods",
            @"(node-id|raft|serf|server_metadata)\S*: permission denied",
            "1.8.7, 2.1",
            "cannot write to the data folder",
            CreateManualRemedy(
                "Make the volume writable for the user of the Pod. "
                    + "Some kinds of volumes, such as hostPath and NFS, ignore fsGroup."
            )
        ),
        new(
            CauseKind.VolumeNotWritable,
            "Pods",
            @"chown: /consul/\S+: Read-only file system",
            "1.19",
            "cannot start, because the entry point of the image changes the owner of a read-only mount",
            CreateManualRemedy(
                "Mount that volume in another folder, or set the variable CONSUL_DISABLE_PERM_MGMT to 'true'."
            )
        ),
        new(
            CauseKind.EntryPointNeedsRoot,
            "Pods",
            @"(chown: /consul/\w+|su-exec: setgroups\S*): Operation not permitted",
            "1.11, 1.19",
            "cannot start, because the entry point of the image changes users, and the container is not root",
            CreateManualRemedy("Set the variable CONSUL_DISABLE_PERM_MGMT to 'true' in the Pod template.")
        ),
        new(
            CauseKind.PeersFileInvalid,
            "Pods",
            "failed to parse peers.json",
            "1.8.7, 2.1",
            "cannot start, because the file raft/peers.json is invalid",
            static (clues, _) => ("Remove the file.", clues.HasLeader ? null : new Suggestion.Repair())
        )
        {
            CanFollowChange = false,
        },
        new(
            CauseKind.DataDamaged,
            "Pods",
            @"Failed to start Raft|^(panic|fatal error): .*\.setupRaft\(|NodeID in .* is invalid|"
                + "fatal error: fault .*bolt|panic: [^/]*(freelist|page)[^/]* goroutine .*bolt",
            "1.8.7, 1.22, 2.1",
            "cannot start, because files on the volume are damaged",
            Remedies.SuggestReplacingData
        )
        {
            IsRuledOut = DataDamage.HasOtherExplanation,
        },
        new(
            CauseKind.GossipKeyDiffers,
            "Members",
            "Failed to join .*(No installed keys could decrypt|encryption is not configured|remote "
                + "state is not encrypted)",
            "1.8.7, 2.1",
            "cannot join, because the gossip key differs from that of the other servers",
            Remedies.SuggestKeyringReset
        )
        {
            ComparedSetting = ServerComparison.GossipKey,
        },
        new(
            CauseKind.DatacenterDiffers,
            "Members",
            "Failed to join .*part of wrong datacenter",
            "1.8.7, 2.1",
            "cannot join, because the name of the datacenter differs",
            CreateManualRemedy("Correct the setting 'datacenter', then restart the server.")
        )
        {
            ComparedSetting = ServerComparison.Datacenter,
        },
        new(
            CauseKind.CertificateNotTrusted,
            "Certificates",
            "x509: certificate signed by unknown authority",
            "1.8.7, 2.1",
            "cannot verify the certificate of another server",
            CreateManualRemedy(
                "All servers need a certificate for server.<datacenter>.consul from a CA that all of them "
                    + "trust. Correct the Secrets, then restart the server."
            )
        )
        {
            CanBeTransient = true,
        },
        new(
            CauseKind.JoinFails,
            "Members",
            @"\(LAN\) couldn't join.*Failed to (resolve|join)",
            "1.8.7, 2.1",
            "cannot reach the address in 'retry_join'",
            static (clues, _) =>
                Remedies.SuggestReconnect(clues) is { } repair
                    ? ("Repair-ConsulQuorum tries their present addresses, which needs the gossip port.", repair)
                    : (string.Empty, Suggestion.ShowFacts(clues.Workload.Name))
        )
        {
            CanBeTransient = true,
        },
    ];

    private static Func<Clues, ObservedPod[], (string, Suggestion?)> CreateManualRemedy(string remedy) =>
        (_, _) => (remedy, null);
}
