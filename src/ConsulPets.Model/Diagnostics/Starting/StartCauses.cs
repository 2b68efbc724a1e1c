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
        ObservedPod[] pods = [.. clues.PersistentlyUnhealthyPods.Where(pod => Causes.HasNotJoined(clues.Set, pod))];
        if (pods.Length == 0 || clues.Evidence.Start is not { } start)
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
        var rules = new JoinRules(clues.Set, start, unresolvedNames, isColdStart: false);
        string[] addresses = [.. pods.SelectMany(pod => clues.FindServer(pod)?.JoinAddresses ?? []).Distinct()];

        // A server that hangs reports no addresses, although it can have some.
        bool areAddressesKnown =
            addresses.Length > 0 || pods.Any(pod => clues.FindServer(pod) is { Settings.Count: > 0 });
        if (!areAddressesKnown || rules.FindProblem(addresses) is not { } problem)
        {
            return null;
        }

        Suggestion? fix = Remedies.SuggestReconnect(clues);
        string verb = pods.Length == 1 ? "runs" : "run";
        string detail = $"{Clues.FormatNames(pods)} {verb}, but cannot join the other servers. {problem.Detail}";
        string? repairNote = fix is null
            ? null
            : " Repair-ConsulQuorum connects the servers now, but each new Pod has the same problem.";
        return new Cause(CauseKind.JoinFails, "Members", detail, clues.HasLeader ? Clues.GetNames(pods) : [])
        {
            Remedy = problem.Remedy + repairNote,
            Fix = fix,
            CanFollowChange = true,
        };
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

    // After another error, such as a timeout, the name can be correct.
    [GeneratedRegex(
        @"(?<=failed to resolve )[^\s:]+(?=:[^*]*no such host)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex UnresolvedNamePattern();
}
