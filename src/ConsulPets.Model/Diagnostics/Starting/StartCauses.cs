using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Applies the rules for a cold start to a set that is down.</summary>
internal static partial class StartCauses
{
    /// <summary>
    /// Finds the deadlock of 'OrderedReady': a Pod needs a leader to become ready, and Kubernetes creates no further
    /// Pod until then. The state shows this, whatever the probe asks.
    /// </summary>
    public static Cause? FindOrderedStartDeadlock(Clues clues)
    {
        bool waitsForOthers =
            clues.Workload.StartsInOrder
            && clues.Set.Consul is { HasLeader: false }
            && clues.Set.Pods.Count < clues.Workload.Replicas
            && clues.PersistentlyUnhealthyPods.Any(static pod => !pod.Ready);
        if (!waitsForOthers)
        {
            return null;
        }

        StartProblem problem = StartRules.DescribeOrderedStartDeadlock(clues.Workload);
        return new Cause(CauseKind.OrderedStart, "Pods", problem.Detail, [])
        {
            Remedy = problem.Remedy,
            Occurrence = clues.Now,
        };
    }

    public static Cause? FindJoinFailure(Clues clues)
    {
        if (FindJoinProblem(clues) is not { } problem)
        {
            return null;
        }

        ObservedPod[] pods = FindUnjoinedPods(clues);
        Suggestion? fix = Remedies.SuggestReconnect(clues);
        string subject = Phrases.ListWithVerb(pods.GetNames(), "runs", "run");
        string detail = $"{subject}, but cannot join the other servers. {problem.Detail}";
        return new Cause(CauseKind.JoinFails, "Members", detail, clues.HasLeader ? pods.GetNames() : [])
        {
            Remedy = fix is null ? problem.Remedy : $"{problem.Remedy} {Remedies.ReconnectNote}",
            Fix = fix,
            CanFollowChange = true,
        };
    }

    /// <summary>Returns why servers have not found the others. Null if all have, or if that is not known.</summary>
    public static StartProblem? FindJoinProblem(Clues clues)
    {
        ObservedPod[] pods = FindUnjoinedPods(clues);
        return CheckJoinAddresses(clues, pods)
            ?? pods.Select(pod => FindFailedLookup(clues, pod)).FirstOrDefault(static problem => problem is not null);
    }

    /// <summary>Adds the file or the probe that keeps the servers of a cause from starting.</summary>
    public static Cause Explain(Clues clues, Cause cause)
    {
        if (clues.Evidence.Start is not { } start || !cause.CanFollowChange || cause.Fix is { MakesChanges: true })
        {
            return cause;
        }

        StartProblem? problem = null;
        if (cause.IsVague)
        {
            problem = StartRules.DescribeBrokenEntries(start).FirstOrDefault();
        }
        else if (cause.Kind == CauseKind.Crash && !clues.HasLeader)
        {
            problem = StartRules.CheckProbes(start);
        }
        if (problem is null)
        {
            return cause;
        }

        cause = cause with { Remedy = problem.Remedy, IsVague = false };
        if (cause.Kind == CauseKind.NotKnown)
        {
            return cause with { Kind = CauseKind.FileNotUsable, Detail = $"The set is not healthy. {problem.Detail}" };
        }

        return cause with
        {
            Facts = [problem.Detail],
        };
    }

    private static ObservedPod[] FindUnjoinedPods(Clues clues) =>
        [.. clues.PersistentlyUnhealthyPods.Where(pod => Causes.HasNotJoined(clues.Set, pod))];

    private static StartProblem? CheckJoinAddresses(Clues clues, ObservedPod[] pods)
    {
        string[] addresses = [.. pods.SelectMany(pod => clues.FindServer(pod)?.JoinAddresses ?? []).Distinct()];

        // A server that hangs reports no addresses, although it can have some.
        bool areAddressesKnown =
            addresses.Length > 0 || pods.Any(pod => clues.FindServer(pod) is { Settings.Count: > 0 });
        if (!areAddressesKnown || clues.Evidence.Start is not { } start)
        {
            return null;
        }

        string[] unresolvedNames =
        [
            .. from pod in pods
            from line in clues.GetLog(pod).Start.Concat(clues.GetLog(pod).Lines)
            from name in UnresolvedNamePattern().Matches(line.Text)
            select name.Value,
        ];
        return new JoinRules(clues.Set, start, unresolvedNames, isColdStart: false).FindProblem(addresses);
    }

    // A failed lookup explains nothing if the server has got the address of another server since.
    private static StartProblem? FindFailedLookup(Clues clues, ObservedPod pod)
    {
        LogTail log = clues.GetLog(pod);
        LogLine? lastAttempt = log.Start.Concat(log.Lines).LastOrDefault(IsAboutJoin);
        if (lastAttempt is null || lastAttempt.Text.Contains("failed to join", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        Match lookup = FailedLookupPattern().Match(lastAttempt.Text);
        if (!lookup.Success)
        {
            return null;
        }

        return new StartProblem(
            $"The name server {lookup.Groups["server"]} gave no answer for a name in 'retry_join': "
                + LogTail.Quote(lookup.Groups["error"].Value),
            JoinRules.RepairDns
        );

        bool IsAboutJoin(LogLine line)
        {
            bool hasMetOther =
                MemberJoinPattern().Match(line.Text) is { Success: true } member && member.Value != pod.PodIP;
            bool isFailure =
                JoinFailurePattern().IsMatch(line.Text)
                && !line.Text.Contains("WAN", StringComparison.Ordinal)
                && !line.Component.EndsWith(".wan", StringComparison.Ordinal);
            return hasMetOther || isFailure;
        }
    }

    // The first letter depends on the version of Consul.
    [GeneratedRegex("[Ff]ailed to (resolve|join) (?!token)", RegexOptions.ExplicitCapture)]
    private static partial Regex JoinFailurePattern();

    [GeneratedRegex(@"(?<=EventMemberJoin: \S+ )\S+")]
    private static partial Regex MemberJoinPattern();

    // lookup consul.shop.svc on 10.96.0.10:53: read udp 10.244.1.5:4711->10.96.0.10:53: i/o timeout
    [GeneratedRegex(
        @"lookup \S+ on (?<server>\S+):53: ((read|write|dial) \w+ \S+ )?"
            + @"(?<error>(\w+: )?(i/o timeout|connection refused|no route to host|network is unreachable|"
            + "operation not permitted|server misbehaving))",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex FailedLookupPattern();

    // After another error, such as a timeout, the name can be correct.
    [GeneratedRegex(
        @"(?<=failed to resolve )[^\s:]+(?=:[^*]*no such host)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex UnresolvedNamePattern();
}
