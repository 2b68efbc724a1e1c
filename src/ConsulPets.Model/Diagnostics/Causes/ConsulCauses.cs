using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that the servers report themselves.</summary>
internal static class ConsulCauses
{
    // Just after a start, some servers have no data or no connection yet.
    public static Cause? FindLeaderLoss(Clues clues, LeaderLoss loss, CauseKind kind)
    {
        if (LeaderDiagnosis.Diagnose(clues.Set) is not { } diagnosis || diagnosis.Loss != loss)
        {
            return null;
        }

        if (loss != LeaderLoss.TwoClusters && clues.PersistentlyUnhealthyPods.Length == 0)
        {
            return null;
        }

        bool isJoinProblem = loss == LeaderLoss.NotJoined;
        return new Cause(kind, "Leader", diagnosis.Detail, [])
        {
            Remedy = loss == LeaderLoss.TwoClusters ? LeaderDiagnosis.TwoClustersRemedy : string.Empty,
            Fix = diagnosis.Fix,
            Occurrence = isJoinProblem ? null : clues.Now,
            IsVague = isJoinProblem,
            CanFollowChange = isJoinProblem,
        };
    }

    /// <summary>A server that has joined itself counts that as a success, and does not try again.</summary>
    public static Cause? FindNeverConnectedServers(Clues clues)
    {
        if (!LeaderDiagnosis.IsElectionOverdue(clues.Set) || !BootstrapRules.CanBeConnected(clues.Set))
        {
            return null;
        }

        const string Detail = "The first election has not taken place, because the servers have not found each other.";
        return new Cause(CauseKind.NotConnected, "Leader", Detail, [])
        {
            Fix = new Suggestion.Repair(),
            IsVague = true,
        };
    }

    /// <summary>
    /// The first election needs as many servers as <c>bootstrap_expect</c> says, and all must have the same value.
    /// </summary>
    public static Cause? FindIncompleteBootstrap(Clues clues)
    {
        // Servers that are meant to join another cluster must not start their own.
        if (
            !LeaderDiagnosis.IsElectionOverdue(clues.Set)
            || !BootstrapRules.HasNothingToLose(clues.Set)
            || !BootstrapRules.JoinsOnlyItself(clues.Set)
        )
        {
            return null;
        }

        IReadOnlyList<ObservedMember> joinedServers = clues.Set.Consul!.LiveServers;
        int?[] expectedCounts = [.. joinedServers.Select(static member => member.BootstrapExpect).Distinct().Order()];
        bool canBootstrap = expectedCounts is [int commonValue] && commonValue <= joinedServers.Count;
        if (joinedServers.Count < clues.Workload.Replicas || canBootstrap)
        {
            return null;
        }

        string values = string.Join(
            " or ",
            expectedCounts.Select(static count => count is null ? "not set" : $"{count}")
        );
        string detail =
            $"The first election cannot take place: the set has {Phrases.Count(joinedServers.Count, "server")}, "
            + $"and 'bootstrap_expect' is {values}.";
        return new Cause(CauseKind.BootstrapIncomplete, "Leader", detail, [])
        {
            Remedy = "Set 'bootstrap_expect' on each server to the number of servers, and restart the servers.",
            Occurrence = clues.Now,
            CanFollowChange = true,
        };
    }

    /// <summary>Finds why no server responds, although all run.</summary>
    public static Cause? FindUnreachableApi(Clues clues)
    {
        if (
            clues.Set is not { Consul: null, ConsulRefusal: null }
            || clues.PersistentlyUnhealthyPods is not [var firstPod, ..] pods
        )
        {
            return null;
        }

        // A successful response is a JSON string.
        if (clues.Evidence.LocalApiResponses.GetValueOrDefault(firstPod.Name) is ['"', ..])
        {
            const string Problem = "responds inside the Pod, but not from outside";
            bool listensOnLoopback = clues.FindListeners(firstPod)?.Split('[', ']') is [_, "127.0.0.1" or "::1", ..];
            return listensOnLoopback
                ? CreateCause($"{Problem}, because it listens only on loopback", "Set 'client_addr' to 0.0.0.0.")
                : CreateCause(Problem, "The reason is not known.") with
                {
                    Fix = Suggestion.ShowFacts(clues.Workload.Name),
                };
        }

        bool requiresCertificate = clues.Evidence.Certificates.Any(certificate =>
            certificate.Owner == firstPod.Name && certificate.AsksForClient
        );
        bool probeLacksCertificate = !firstPod.Ready && clues.Evidence.Start is { } start && HasPlainHttpsProbe(start);
        string? probeNote = probeLacksCertificate ? ", which the readiness probe lacks" : null;
        return requiresCertificate
            ? CreateCause(
                $"requires a client certificate{probeNote}",
                "Limit 'verify_incoming' to RPC, or give the probes and your session a client certificate."
            )
            : null;

        Cause CreateCause(string problem, string remedy) =>
            new(CauseKind.ApiNotReachable, "Consul", $"The API of {pods.FormatNames()} {problem}.", pods.GetNames())
            {
                Remedy = remedy,

                // While the Pods are ready, only the route to them can have failed for a moment.
                Occurrence = firstPod.Ready ? null : clues.Now,
                CanFollowChange = true,
            };
    }

    private static bool HasPlainHttpsProbe(ObservedStart start) =>
        start.Probes.Any(static probe =>
            probe.Kind == "readiness"
            && probe.Text.Contains("https://", StringComparison.Ordinal)
            && !probe.Text.Contains("--cert", StringComparison.Ordinal)
        );

    public static Cause? FindIsolatedServers(Clues clues)
    {
        Cause? cause = MemberChecks.CheckIsolatedServers(clues.Set)?.ToCause(CauseKind.NotConnected, "Members");
        return cause is null ? null : cause with { IsVague = true, CanFollowChange = true };
    }

    /// <summary>
    /// Finds servers that Autopilot counts as unhealthy because of a wrong status in gossip, which can last forever.
    /// </summary>
    public static Cause? FindServersReportedAsLeaving(Clues clues)
    {
        var matcher = new ServerMatcher(clues.Set);
        ObservedPod[] pods =
        [
            .. clues.PersistentlyUnhealthyPods.Where(pod => PetSetHealth.IsReportedAsLeaving(pod, clues.Set, matcher)),
        ];
        if (!clues.HasLeader || pods.Length == 0)
        {
            return null;
        }

        string detail = $"Gossip reports {pods.FormatNames()} as leaving, although Consul still runs.";
        return new Cause(CauseKind.ReportedAsLeaving, "Members", detail, pods.GetNames())
        {
            Remedy = "A repair corrects this status without a restart.",
            Fix = new Suggestion.Repair(),
        };
    }

    public static Cause? FindHangingShutdown(Clues clues)
    {
        ObservedPod? pod = clues.Set.Pods.FirstOrDefault(pod =>
            pod.HasNotStopped(clues.Now) && !pod.Ready && !pod.Deleting
        );
        if (pod is null)
        {
            return null;
        }

        string detail = $"Consul in {pod.Name} got SIGINT for a restart more than a minute ago, and has not ended.";
        Suggestion fix =
            clues.Workload.Operation is { } state && state.Run == pod.LastInPlaceRestart!.Run
                ? OperationContinuation.SuggestCommand(clues.Workload, state)
                : new Suggestion.Restart([pod.Name]);
        return new Cause(CauseKind.ShutdownHangs, "Pods", detail, [pod.Name])
        {
            Remedy = "The server needs a new Pod.",
            Fix = fix,
        };
    }

    public static Cause? FindDuplicateName(Clues clues)
    {
        Cause? cause = MemberChecks.FindDuplicateName(clues.Set)?.ToCause(CauseKind.DuplicateNodeName, "NodeNames");
        return cause is null ? null : cause with { Occurrence = clues.Now };
    }

    public static Cause? FindDuplicateId(Clues clues)
    {
        IGrouping<string?, ObservedServer>? duplicates = clues
            .Set.Servers.Where(static server => server.NodeId is not null)
            .GroupBy(static server => server.NodeId)
            .FirstOrDefault(static group => group.Count() > 1);
        if (duplicates is null)
        {
            return null;
        }

        ObservedPod[] copies = clues.Set.FindPods(pod => ServerMatcher.HasCopiedId(clues.Set, pod.Name));
        (string remedy, Suggestion? fix) = copies switch
        {
            [] when !duplicates.Any(static server => server.HasData) => (
                "Remove 'node_id' and 'disable_host_node_id' from the settings. "
                    + "Then delete the file node-id on the volumes of these servers, and restart them.",
                null
            ),
            [] => ("Find out which server has a copy of the other's data, and replace its volume.", null),
            [{ DataClaim: null } copy, ..] => ($"Specify a separate data folder and node ID for {copy.Name}.", null),
            _ => Remedies.SuggestEmptyVolume(
                clues,
                copies,
                $"{copies[0].Name} has a copy of another server's data, and needs an empty volume."
            ),
        };
        string[] names = [.. duplicates.Select(static server => server.Pod)];
        string detail =
            $"{string.Join(" and ", names)} have the same node ID {duplicates.Key}, so only one of them can join.";
        return new Cause(CauseKind.DuplicateNodeId, "NodeIds", detail, names)
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.Now,
        };
    }

    public static Cause? FindExpiredCertificate(Clues clues)
    {
        if (!clues.Evidence.Certificates.Any(certificate => certificate.NotAfter <= clues.Set.ObservedAt))
        {
            return null;
        }

        CheckVerdict verdict = CertificateChecks.CheckServerCertificates(clues.Set, clues.Evidence.Certificates);
        string detail = $"The servers refuse new connections to each other. {verdict.Detail}";
        return new Cause(CauseKind.CertificateExpired, "Certificates", detail, [])
        {
            Fix = verdict.Fix,
            Occurrence = clues.Now,
        };
    }

    /// <summary>Only a server that tries to write logs an error, and without a leader, that is rare.</summary>
    public static Cause? FindFullDisk(Clues clues)
    {
        ObservedPod[] pods = clues.Set.FindPods(pod =>
            clues.Evidence.Disks.Any(disk => disk.Pod == pod.Name && disk.IsFull)
        );
        if (pods.Length == 0)
        {
            return null;
        }

        (string remedy, Suggestion? fix) = Remedies.SuggestMoreSpace(clues, pods);
        string detail = $"{pods.FormatNames()} cannot write, because the volume is full: no space left on device.";
        return new Cause(CauseKind.VolumeFull, "Disk", detail, pods.GetNames())
        {
            Remedy = remedy,
            Fix = fix,
            Occurrence = clues.IsVolumeExpanding ? null : clues.Now,
        };
    }
}
