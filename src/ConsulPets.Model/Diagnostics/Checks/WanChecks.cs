using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

internal static partial class WanChecks
{
    /// <summary>
    /// Returns whether the servers can be a secondary datacenter with ACLs. Without a valid token, their settings are
    /// unknown.
    /// </summary>
    public static bool CanReplicate(PetSetObservation set)
    {
        return set.Consul is { HasLeader: true } && (set.IsRestrictedByAcls || set.Servers.Any(IsSecondaryWithAcls));

        bool IsSecondaryWithAcls(ObservedServer server)
        {
            bool hasAcls = server.Settings.GetValueOrDefault("ACLsEnabled") == "true";
            string? primary = server.Settings.GetValueOrDefault("PrimaryDatacenter");
            return hasAcls && !string.IsNullOrEmpty(primary) && primary != set.Consul.Datacenter;
        }
    }

    /// <summary>
    /// Consul 1.8 starts the replication only after it has reached the primary, so until then only the log shows the
    /// problem.
    /// </summary>
    public static ObservedReplication? FindReplicationStatus(CheckSubject subject)
    {
        IEnumerable<ObservedReplication> loggedFailures =
            from line in subject.Get(SetEvidence.Serving).Logs.Items.SelectMany(RepeatedLine.GetCurrentWarnings)
            where subject.Observation.IsRestrictedByAcls
            where subject.Observation.ObservedAt - line.Time < LogTail.RecentWindow
            let match = NoPathPattern().Match(line.Text)
            where match.Success
            select new ObservedReplication(match.Groups["primary"].Value, "No path to datacenter");
        return subject.Find(SetEvidence.Replication) ?? loggedFailures.FirstOrDefault();
    }

    public static CheckVerdict CheckWan(CheckSubject subject)
    {
        CheckVerdict gossipVerdict = CheckWanGossip(subject);
        if (gossipVerdict.Result == CheckResult.Passed && FindReplicationStatus(subject) is { HasNeverTried: true })
        {
            return gossipVerdict.AddNote(
                "The servers have not copied the ACLs, so they need the primary datacenter to verify tokens. "
                    + "Copying needs the setting 'acl.tokens.replication'."
            );
        }

        if (
            gossipVerdict.Result == CheckResult.Failed
            || FindReplicationStatus(subject) is not { Primary: var primary } replication
            || replication.IsHealthy(subject.Observation)
        )
        {
            return gossipVerdict.NameUnread("the replication of ACLs", subject.Read(SetEvidence.Replication));
        }

        string? reason = replication.Error switch
        {
            null => " Consul reports no recent attempt to copy them.",
            "" => null,
            var error => $" The error is: {LogTail.Quote(error)}",
        };
        string? remedy = SuggestReplicationRemedy(replication.Error ?? string.Empty);
        Suggestion? fix = remedy is null ? Suggestion.ShowFacts(subject.Name) : null;
        bool fails = subject.Observation.IsRestrictedByAcls && replication.Error is not null;
        string problem = fails
            ? $"The servers cannot get the ACLs of the primary datacenter {primary}, so they cannot verify tokens."
            : $"New tokens and policies of the primary datacenter {primary} do not arrive here.";
        return CheckVerdict.Fault(fails, problem + reason + remedy, fix);
    }

    private static string? SuggestReplicationRemedy(string error)
    {
        if (error.Contains("No path to datacenter", StringComparison.Ordinal))
        {
            return " Check 'retry_join_wan' or the mesh gateways.";
        }

        bool isTokenRejected =
            error.Contains("ACL not found", StringComparison.Ordinal)
            || error.Contains("Permission denied", StringComparison.Ordinal);
        return isTokenRejected ? " Correct the token in 'acl.tokens.replication'." : null;
    }

    private static CheckVerdict CheckWanGossip(CheckSubject subject)
    {
        if (subject.CheckConsulIsReadable(needsRaft: false) is { } unreadVerdict)
        {
            return unreadVerdict;
        }

        if (subject.Read(SetEvidence.Wan).Failure is { } failure)
        {
            return subject.ReportUnreadable("the WAN pool", failure);
        }

        ObservedWan? wan = subject.Find(SetEvidence.Wan);
        if (wan is null or { OtherDatacenters: [], JoinAddresses: [] })
        {
            return CheckVerdict
                .Skipped("The datacenter is not federated.")
                .NameUnread("the setting 'retry_join_wan'", wan is { Primary: null });
        }

        var showMembers = new Suggestion.Show($"Get-ConsulMember -Wan -PetSet {subject.Name}");
        Suggestion showFacts = Suggestion.ShowFacts(subject.Name);
        string[] lostDatacenters =
        [
            .. FindDatacenters(WanStatus.Disconnected),
            .. FindDatacenters(WanStatus.NotJoined),
            .. FindDatacenters(WanStatus.Left).Where(name => name == wan.Primary),
        ];
        if (lostDatacenters.Length > 0)
        {
            return CheckVerdict.Failed(
                $"No server of {Phrases.List(lostDatacenters)} is alive in the WAN pool. The cause is not known.",
                showFacts,
                lostDatacenters
            );
        }

        string[] failingDatacenters = [.. wan.OtherDatacenters.Where(wan.Failures.ContainsKey)];
        if (failingDatacenters is [var firstDatacenter, ..])
        {
            return CheckVerdict.Failed(
                $"Gossip reaches {Phrases.List(failingDatacenters)}, but requests fail: "
                    + Phrases.EndWithPeriod(wan.Failures[firstDatacenter]),
                showFacts,
                failingDatacenters
            );
        }

        if (wan.Leaderless is [_, ..] leaderless)
        {
            return CheckVerdict.Warning(
                $"Gossip reaches {Phrases.List(leaderless)}, but its servers have no leader, so requests there fail. "
                    + "Run Test-ConsulPetSet in that datacenter.",
                new Suggestion.Show($"Get-ConsulDatacenter {subject.Name}"),
                leaderless
            );
        }

        if (FindDatacenters(WanStatus.Degraded) is [_, ..] degradedDatacenters)
        {
            return CheckVerdict.Warning(
                $"Some servers of {Phrases.List(degradedDatacenters)} have failed in the WAN pool.",
                showMembers,
                degradedDatacenters
            );
        }

        if (FindDatacenters(WanStatus.Left) is [_, ..] departedDatacenters)
        {
            return CheckVerdict.Warning(
                $"All servers of {Phrases.List(departedDatacenters)} have left the WAN pool. "
                    + "Consul forgets them after 24 hours.",
                showMembers,
                departedDatacenters
            );
        }

        // The other datacenter may not exist yet.
        return wan.OtherDatacenters is []
            ? CheckVerdict.Warning(
                $"The servers have not joined another datacenter through {Phrases.List(wan.JoinAddresses)}.",
                showFacts
            )
            : CheckVerdict.Passed($"Connected to {Phrases.List(wan.OtherDatacenters)}.");

        string[] FindDatacenters(WanStatus status) =>
            [.. wan.OtherDatacenters.Where(name => wan.GetStatus(name) == status)];
    }

    [GeneratedRegex(@"no path was found: datacenter=(?<primary>[\w-]+) method=ACL\.(GetPolicy|TokenRead)")]
    private static partial Regex NoPathPattern();
}
