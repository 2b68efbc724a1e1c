using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

internal static partial class WanChecks
{
    private const string Requirements =
        "All servers need the same gossip key, and must reach each other with TCP and UDP on the WAN port "
        + "(8302, unless 'ports.serf_wan' sets another port).";

    private const string ReplicationCure =
        "Check 'retry_join_wan' or the mesh gateways, and the token in 'acl.tokens.replication'.";

    /// <summary>
    /// Returns whether the servers can be a secondary datacenter with ACLs. Without a valid token, their settings are
    /// unknown.
    /// </summary>
    public static bool CanReplicate(PetSetObservation set) =>
        set.Consul is { HasLeader: true } consul
        && (
            consul.FilteredByAcls
            || consul.IsDenied
            || set.Servers.Any(server =>
                server.Settings.GetValueOrDefault("ACLsEnabled") == "true"
                && server.Settings.GetValueOrDefault("PrimaryDatacenter") is { Length: > 0 } primary
                && primary != consul.Datacenter
            )
        );

    /// <summary>
    /// Consul 1.8 starts the replication only after it has reached the primary, so until then only the log shows the
    /// problem.
    /// </summary>
    public static ObservedReplication? Replication(CheckSubject subject)
    {
        IEnumerable<ObservedReplication> logged =
            from line in subject.Surroundings.Serving.Logs.SelectMany(RepeatedLine.Current)
            where
                subject.Observation.Taken - line.Time < LogEnd.Recent
                && subject.Observation.Consul is { FilteredByAcls: true } or { IsDenied: true }
            let match = NoPath().Match(line.Text)
            where match.Success
            select new ObservedReplication(match.Groups["primary"].Value, "No path to datacenter");
        return subject.Surroundings.Replication ?? logged.FirstOrDefault();
    }

    public static CheckVerdict Wan(CheckSubject subject)
    {
        CheckVerdict gossip = Gossip(subject);
        if (
            gossip.Result == CheckResult.Failed
            || Replication(subject) is not { Error: { } error, Primary: var primary }
        )
        {
            return gossip;
        }

        string reason = error.Length > 0 ? $" The error is: {LogEnd.Quote(error)}" : string.Empty;
        return subject.Observation.Consul is { FilteredByAcls: true } or { IsDenied: true }
            ? CheckVerdict.Failed(
                $"The servers cannot get the ACLs of the primary datacenter {primary}, "
                    + $"so they cannot verify tokens.{reason} {ReplicationCure}",
                null
            )
            : CheckVerdict.Warning(
                $"New tokens and policies of the primary datacenter {primary} do not arrive "
                    + $"here.{reason} {ReplicationCure}",
                null
            );
    }

    private static CheckVerdict Gossip(CheckSubject subject)
    {
        if (subject.ConsulUnknown(needsRaft: false) is { } unknown)
        {
            return unknown;
        }

        if (subject.Surroundings.Wan.Failure is { } failure)
        {
            return subject.Unreadable("the WAN pool", failure);
        }

        if (subject.Surroundings.Wan.Value is not { } wan || wan is { Others: [], Joins: [] })
        {
            return CheckVerdict.Skipped("The datacenter is not federated.");
        }

        var show = new Suggestion.Show($"Get-ConsulMember -Wan -PetSet {subject.Name}");
        string[] lost =
        [
            .. With(WanStatus.Disconnected),
            .. With(WanStatus.NotJoined),
            .. With(WanStatus.Left).Where(name => name == wan.Primary),
        ];
        if (lost.Length > 0)
        {
            return CheckVerdict.Failed(
                $"No server of {Phrases.List(lost)} is alive in the WAN pool. {Requirements}",
                show,
                lost
            );
        }

        if (wan.Others.Where(wan.Failures.ContainsKey).ToArray() is [var first, ..] silent)
        {
            return CheckVerdict.Failed(
                $"Gossip reaches {Phrases.List(silent)}, but requests fail: {Phrases.Sentence(wan.Failures[first])} "
                    + "All servers must trust each other's certificates, and reach each other on port 8300.",
                new Suggestion.Show($"Get-ConsulDatacenter {subject.Name}"),
                silent
            );
        }

        if (With(WanStatus.Degraded) is [_, ..] degraded)
        {
            return CheckVerdict.Warning(
                $"Some servers of {Phrases.List(degraded)} have failed in the WAN pool.",
                show,
                degraded
            );
        }

        if (With(WanStatus.Left) is [_, ..] left)
        {
            return CheckVerdict.Warning(
                $"All servers of {Phrases.List(left)} have left the WAN pool. Consul forgets them after 24 hours.",
                show,
                left
            );
        }

        // The other datacenter may not exist yet.
        return wan.Others is []
            ? CheckVerdict.Warning(
                $"The servers have not joined another datacenter through {Phrases.List(wan.Joins)}. {Requirements}",
                show
            )
            : CheckVerdict.Passed($"Connected to {Phrases.List(wan.Others)}.");

        string[] With(WanStatus status) => [.. wan.Others.Where(name => wan.StatusOf(name) == status)];
    }

    [GeneratedRegex(
        @"no path was found: datacenter=(?<primary>[\w-]+) method=ACL\.(GetPolicy|TokenRead)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex NoPath();
}
