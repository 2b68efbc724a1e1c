using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Applies the rules for a cold start to a set that is down.</summary>
internal static partial class StartCauses
{
    /// <summary>The state shows this deadlock, whatever the probe asks.</summary>
    public static Cause? Order(Clues clues)
    {
        bool waitsForOthers =
            clues.Workload.StartsInOrder
            && clues.Set.Consul is { HasLeader: false }
            && clues.Set.Pods.Count < clues.Workload.Replicas
            && clues.Troubled.Any(static pod => !pod.Ready);
        if (!waitsForOthers)
        {
            return null;
        }

        StartProblem problem = StartRules.Order(clues.Workload);
        return new(CauseKind.OrderedStart, "Pods", problem.Detail, [])
        {
            Remedy = problem.Remedy,
            Occurrence = clues.Now,
        };
    }

    public static Cause? Join(Clues clues)
    {
        ObservedPod[] pods = [.. clues.Troubled.Where(pod => Causes.HasNotJoined(clues.Set, pod))];
        if (pods.Length == 0 || clues.Evidence.Start is not { } start)
        {
            return null;
        }

        string[] unresolved =
        [
            .. from pod in pods
            from line in clues.LogOf(pod).Start.Concat(clues.LogOf(pod).Lines)
            from name in Unresolved().Matches(line.Text)
            select name.Value,
        ];
        var rules = new JoinRules(clues.Set, start, unresolved, isColdStart: false);
        string[] addresses = [.. pods.SelectMany(pod => clues.ServerOf(pod)?.Joins ?? []).Distinct()];

        // A server that hangs reports no addresses, although it can have some.
        bool isKnown = addresses.Length > 0 || pods.Any(pod => clues.ServerOf(pod) is { Settings.Count: > 0 });
        if (!isKnown || rules.Problem(addresses) is not { } problem)
        {
            return null;
        }

        Suggestion? connect = Cures.Connect(clues);
        string detail =
            $"{Clues.List(pods)} {(pods.Length == 1 ? "runs" : "run")}, but cannot join the other servers. "
            + $"{problem.Detail}";
        return new(CauseKind.JoinFails, "Members", detail, clues.HasLeader ? Clues.Names(pods) : [])
        {
            Remedy =
                problem.Remedy
                + (
                    connect is null
                        ? null
                        : " Repair-ConsulQuorum connects the servers now, but each new Pod has the same problem."
                ),
            Fix = connect,
            CanFollowChange = true,
        };
    }

    /// <summary>Adds the file or the probe that keeps the servers of a cause from starting.</summary>
    public static Cause Explain(Clues clues, Cause cause)
    {
        if (clues.Evidence.Start is not { } start || !cause.CanFollowChange || cause.Fix is { IsCure: true })
        {
            return cause;
        }

        bool isProbed = cause is { Kind: CauseKind.Crash, IsVague: false } && !clues.HasLeader;
        StartProblem? problem = cause.IsVague ? StartRules.Entries(start).FirstOrDefault() : null;
        problem ??= isProbed ? StartRules.Probe(start) : null;
        if (problem is null)
        {
            return cause;
        }

        cause = cause with { Remedy = problem.Remedy, IsVague = false };
        return cause.Kind == CauseKind.NotKnown
            ? cause with
            {
                Kind = CauseKind.FileNotUsable,
                Detail = $"The set is not healthy. {problem.Detail}",
            }
            : cause with
            {
                Facts = [problem.Detail],
            };
    }

    // After another error, such as a timeout, the name can be correct.
    [GeneratedRegex(
        @"(?<=failed to resolve )[^\s:]+(?=:[^*]*no such host)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Unresolved();
}
