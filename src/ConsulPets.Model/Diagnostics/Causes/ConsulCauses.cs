using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that the servers report themselves.</summary>
internal static class ConsulCauses
{
    // Just after a start, some servers have no data or no connection yet.
    public static Cause? Leaderless(Clues clues, LeaderLoss loss, CauseKind kind) =>
        LeaderDiagnosis.Of(clues.Set) is { } diagnosis
        && diagnosis.Loss == loss
        && (loss == LeaderLoss.TwoClusters || clues.Troubled.Length > 0)
            ? new(kind, "Leader", diagnosis.Detail, [])
            {
                Fix = diagnosis.Fix,
                Occurrence = loss == LeaderLoss.NotJoined ? null : clues.Now,
                IsVague = loss == LeaderLoss.NotJoined,
                CanFollowChange = loss == LeaderLoss.NotJoined,
            }
            : null;

    /// <summary>A server that has joined itself counts that as a success, and does not try again.</summary>
    public static Cause? NeverConnected(Clues clues) =>
        LeaderDiagnosis.HasLasted(clues.Set) && BootstrapRules.CanBeConnected(clues.Set)
            ? new(
                CauseKind.NotConnected,
                "Leader",
                "The first election has not taken place, because the servers have not found each other.",
                []
            )
            {
                Fix = new Suggestion.Repair(),
                IsVague = true,
            }
            : null;

    /// <summary>
    /// The first election needs as many servers as <c>bootstrap_expect</c> says, and all must have the same value.
    /// </summary>
    public static Cause? Bootstrap(Clues clues)
    {
        // Servers that are meant to join another cluster must not start their own.
        if (
            !LeaderDiagnosis.HasLasted(clues.Set)
            || !BootstrapRules.HasNothingToLose(clues.Set)
            || !BootstrapRules.JoinsOnlyItself(clues.Set)
        )
        {
            return null;
        }

        ObservedMember[] joined =
        [
            .. clues.Set.Consul!.Members.Where(static member =>
                member is { IsServer: true, Status: ConsulMemberStatus.Alive }
            ),
        ];
        int?[] expected = [.. joined.Select(static member => member.BootstrapExpect).Distinct().Order()];
        if (joined.Length < clues.Workload.Replicas || (expected is [var same] && same <= joined.Length))
        {
            return null;
        }

        string values = string.Join(" or ", expected.Select(static value => value is null ? "not set" : $"{value}"));
        string detail =
            $"The first election cannot take place: the set has {Phrases.Count(joined.Length, "server")}, "
            + $"and 'bootstrap_expect' is {values}.";
        return new(CauseKind.BootstrapIncomplete, "Leader", detail, [])
        {
            Remedy = "Set 'bootstrap_expect' on each server to the number of servers, and restart the servers.",
            Occurrence = clues.Now,
            CanFollowChange = true,
        };
    }

    /// <summary>Finds why no server responds, although all run.</summary>
    public static Cause? Api(Clues clues)
    {
        if (clues.Set is not { Consul: null, ConsulRefusal: null } || clues.Troubled is not [var first, ..] pods)
        {
            return null;
        }

        if (clues.Evidence.InsideAnswers.GetValueOrDefault(first.Name) is ['"', ..])
        {
            return Found(
                "responds inside the Pod, but not from outside",
                "Set 'client_addr' to 0.0.0.0. Also check that no NetworkPolicy or firewall blocks the API server."
            );
        }

        return clues.Evidence.Certificates.Any(certificate =>
            certificate.Owner == first.Name && certificate.AsksForClient
        )
            ? Found(
                "requires a client certificate",
                "Limit 'verify_incoming' to RPC, or give the probes and your session a client certificate."
            )
            : null;

        Cause Found(string problem, string remedy) =>
            new(CauseKind.ApiNotReachable, "Consul", $"The API of {Clues.List(pods)} {problem}.", Clues.Names(pods))
            {
                Remedy = remedy,

                // While the Pods are ready, only the route to them can have failed for a moment.
                Occurrence = first.Ready ? null : clues.Now,
                CanFollowChange = true,
            };
    }

    public static Cause? Alone(Clues clues) =>
        MemberChecks.NotConnected(clues.Set) is { } alone
            ? new(CauseKind.NotConnected, "Members", alone.Detail, alone.Target)
            {
                Fix = alone.Fix,
                IsVague = true,
                CanFollowChange = true,
            }
            : null;

    /// <summary>
    /// Finds servers that Autopilot counts as unhealthy because of a wrong status in gossip, which can last forever.
    /// </summary>
    public static Cause? Leaving(Clues clues)
    {
        var matcher = new ServerMatcher(clues.Set);
        ObservedPod[] pods =
        [
            .. clues.Troubled.Where(pod => PetSetHealth.IsReportedAsLeaving(pod, clues.Set, matcher)),
        ];
        return clues.HasLeader && pods.Length > 0
            ? new(
                CauseKind.ReportedAsLeaving,
                "Members",
                $"Gossip reports {Clues.List(pods)} as leaving, although Consul still runs.",
                Clues.Names(pods)
            )
            {
                Remedy = "A repair corrects this status without a restart.",
                Fix = new Suggestion.Repair(),
            }
            : null;
    }

    public static Cause? Shutdown(Clues clues) =>
        clues.Set.Pods.FirstOrDefault(pod => pod.HasNotStopped(clues.Now) && !pod.Ready && !pod.Deleting) is { } pod
            ? new(
                CauseKind.ShutdownHangs,
                "Pods",
                $"Consul in {pod.Name} got SIGINT for a restart more than a minute ago, and has not ended.",
                [pod.Name]
            )
            {
                Remedy = "The server needs a new Pod.",
                Fix =
                    clues.Workload.Operation is { } state && state.Run == pod.Restarted!.Run
                        ? OperationContinuation.Continuation(clues.Workload, state)
                        : new Suggestion.Restart([pod.Name]),
            }
            : null;

    public static Cause? SameName(Clues clues) =>
        MemberChecks.SameName(clues.Set) is { } same
            ? new(CauseKind.DuplicateNodeName, "NodeNames", same.Detail, same.Target) { Occurrence = clues.Now }
            : null;

    public static Cause? SameId(Clues clues)
    {
        if (
            clues
                .Set.Servers.Where(static server => server.NodeId is not null)
                .GroupBy(static server => server.NodeId)
                .FirstOrDefault(static same => same.Count() > 1)
            is not { } same
        )
        {
            return null;
        }

        ObservedPod[] copies = [.. clues.Set.Pods.Where(pod => ServerMatcher.HasCopiedId(clues.Set, pod.Name))];
        (string remedy, Suggestion? fix) = copies switch
        {
            [] when !same.Any(static server => server.HasData) => (
                "Remove 'node_id' and 'disable_host_node_id' from the settings. "
                    + "Then delete the file node-id on the volumes of these servers, and restart them.",
                null
            ),
            [] => ("Find out which server has a copy of the other's data, and replace its volume.", null),
            [{ DataClaim: null } copy, ..] => ($"Specify a separate data folder and node ID for {copy.Name}.", null),
            _ => Cures.EmptyVolume(
                clues,
                copies,
                $"{copies[0].Name} has a copy of another server's data, and needs an empty volume."
            ),
        };
        string[] names = [.. same.Select(static server => server.Pod)];
        return new(
            CauseKind.DuplicateNodeId,
            "NodeIds",
            $"{string.Join(" and ", names)} have the same node ID {same.Key}, so only one of them can join.",
            names
        )
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.Now,
        };
    }

    public static Cause? ExpiredCertificate(Clues clues) =>
        clues.Evidence.Certificates.Any(certificate => certificate.NotAfter <= clues.Set.Taken)
        && CertificateChecks.Servers(clues.Set, clues.Evidence.Certificates) is var expired
            ? new(
                CauseKind.CertificateExpired,
                "Certificates",
                $"The servers refuse new connections to each other. {expired.Detail}",
                []
            )
            {
                Fix = expired.Fix,
                Occurrence = clues.Now,
            }
            : null;

    /// <summary>Only a server that tries to write logs an error, and without a leader, that is rare.</summary>
    public static Cause? FullDisk(Clues clues)
    {
        ObservedPod[] pods =
        [
            .. clues.Set.Pods.Where(pod => clues.Evidence.Disks.Any(disk => disk.Pod == pod.Name && disk.IsFull)),
        ];
        if (pods.Length == 0)
        {
            return null;
        }

        (string remedy, Suggestion? fix) = Cures.MoreSpace(clues, pods);
        return new(
            CauseKind.VolumeFull,
            "Disk",
            $"{Clues.List(pods)} cannot write, because the volume is full: no space left on device.",
            Clues.Names(pods)
        )
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.IsGrowing ? null : clues.Now,
        };
    }
}
