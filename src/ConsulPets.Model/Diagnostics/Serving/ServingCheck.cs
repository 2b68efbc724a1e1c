namespace ConsulPets.Diagnostics;

/// <summary>Decides whether the servers answer applications, and whether the Services lead to them.</summary>
internal sealed class ServingCheck(CheckSubject subject)
{
    public const string Name = "Serving";

    public const int MaxQuotations = 2;

    // A request that was sent to a lost server fails only after its timeout.
    private static readonly TimeSpan LateErrorWindow = TimeSpan.FromSeconds(15);

    private readonly PetSetObservation set = subject.Observation;
    private readonly ObservedServing serving = subject.Get(SetEvidence.Serving);

    private Suggestion ShowWarnings => Suggestion.ShowWarnings(subject.Name);

    public static CheckVerdict Run(CheckSubject subject) => new ServingCheck(subject).Evaluate();

    /// <summary>Returns the servers that must answer. Other checks report those that are not healthy.</summary>
    public static IEnumerable<ObservedPod> GetServingPods(PetSetObservation set) =>
        set.Pods.Where(pod =>
            set.Consul is { HasLeader: true }
            && pod is { Running: true, Ready: true, Deleting: false, IsOutsideService: false }
            && !new Clues(set, new()).IsUnhealthy(pod)
        );

    /// <summary>Returns the time from which the absence of a server no longer explains an error.</summary>
    public static DateTimeOffset FindRecoveryTime(PetSetObservation set)
    {
        IEnumerable<DateTimeOffset?> readinessChanges = set.Pods.Select(static pod => pod.ReadyChanged);
        IEnumerable<DateTimeOffset?> healthChanges = (set.Consul?.Health ?? []).Select(static health =>
            health.StableSince
        );
        DateTimeOffset lastChange = readinessChanges.Concat(healthChanges).Max() ?? DateTimeOffset.MinValue;
        return lastChange + LateErrorWindow;
    }

    private CheckVerdict Evaluate()
    {
        RepeatedLine[] lines = FindRepeatedLines();
        var routes = new RouteRules(set, serving);
        CheckVerdict?[] problems =
        [
            routes.CheckSelectorOutage(),
            CheckCpu(),
            CheckReads(),
            CheckBlockedEndpoints(),
            PreferUnfinishedRollout(routes.CheckAbandonedSelector()),
            routes.FindProblem(),
            LimitRules.CheckRateLimits(set, subject.Get(SetEvidence.Loads).Items),
            LimitRules.CheckConnections(set, serving),
            FailedSnapshotRule.Check(serving.SnapshotLogs, set.ObservedAt),
            CheckRepeatedErrors(lines),
        ];

        return Array.Find(problems, static problem => problem?.Result == CheckResult.Failed)
            ?? Array.Find(problems, static problem => problem is not null)
            ?? Summarize(lines);
    }

    // The check 'Components' explains its own Pod. The servers' view of that Pod matters only if it shows harm.
    private RepeatedLine[] FindRepeatedLines()
    {
        ObservedComponent? component = ComponentsCheck.FindReported(subject).FirstOrDefault();
        string? reported = component?.FindFaultyPod(set.ObservedAt)?.Address;
        IReadOnlyList<RepeatedLine> lines = RepeatedLine.FindAll(serving.Logs.Items, set.ObservedAt);
        return [.. lines.Where(line => line.Meaning.IsHarmful || reported is null || line.Sender != reported)];
    }

    // A rollout that continues restores the selector. The patch remains the fix if the check 'Operation' does not
    // suggest a rollout.
    private CheckVerdict? PreferUnfinishedRollout(CheckVerdict? selectorProblem)
    {
        if (selectorProblem is null || subject.Workload.Operation is not { PausedAfter: null })
        {
            return selectorProblem;
        }

        CheckVerdict operation = OperationChecks.CheckOperation(subject);
        Suggestion? fix = new FixFilter(subject).Apply("Operation", isSymptom: false, operation).Fix;
        const string Note = "The command that the check 'Operation' suggests restores the selector.";
        bool isRollout = fix is Suggestion.Update or Suggestion.Undo or Suggestion.Restart or Suggestion.Protect;
        return isRollout ? selectorProblem.Append(Note) with { Fix = fix } : selectorProblem;
    }

    private CheckVerdict? CheckCpu() =>
        LimitRules.FindCpuThrottling(subject) is { } cause
            ? CheckVerdict.Fault(fails: Causes.HasSymptoms(set), cause.Text, cause.Fix, cause.Servers)
            : null;

    private CheckVerdict? CheckReads()
    {
        ObservedReads? reads = serving
            .Reads.Values.Where(static reads => reads.Result != ReadResult.Answered)
            .MinBy(static reads => reads.Result);
        if (reads is null)
        {
            return null;
        }

        string[] servers = FindServers(other => other.Result == reads.Result);
        string problem = $"Ordinary reads fail on {Phrases.List(servers)}: {LogTail.Quote(reads.Message)}";
        string outage = $"{problem} Applications get the same error.";
        return reads.Result switch
        {
            ReadResult.Throttled => CheckVerdict.Failed(
                $"{outage} {LimitRules.DescribeRateLimitRemedy(set)}",
                null,
                servers
            ),
            ReadResult.Failed => CheckVerdict.Failed(outage, ShowWarnings, servers),

            // The reason can also be this machine's connection to the Pod.
            _ => CheckVerdict.Warning(
                $"{problem} The Pods are ready, so the Services send applications there.",
                ShowWarnings,
                servers
            ),
        };
    }

    private string[] FindServers(Func<ObservedReads, bool> condition) =>
        [.. serving.Reads.Where(server => condition(server.Value)).Select(static server => server.Key)];

    // If all servers block the same endpoints and answer the others, the user has probably chosen that. The setting
    // does not affect client agents.
    private CheckVerdict? CheckBlockedEndpoints()
    {
        ObservedReads[] answers = [.. serving.Reads.Values.Where(static reads => reads.Result == ReadResult.Answered)];
        bool blocksAllAccess = !set.HasClientAgents && answers.Any(static reads => reads.BlocksAll);
        bool serversDiffer = answers.Any(reads => !reads.BlockedEndpoints.SequenceEqual(answers[0].BlockedEndpoints));
        if (!blocksAllAccess && !serversDiffer)
        {
            return null;
        }

        return CheckVerdict.Warning(
            $"{string.Join(' ', DescribeBlocks())} Applications get status 403 there with any token. "
                + "Unless you intend this, correct the setting.",
            null,
            FindServers(static reads => reads.BlockedEndpoints.Count > 0)
        );
    }

    private IEnumerable<string> DescribeBlocks() =>
        from server in serving.Reads
        where server.Value.BlockedEndpoints.Count > 0
        group server.Key by Phrases.List(server.Value.BlockedEndpoints) into servers
        select $"The setting 'http_config.block_endpoints' blocks {servers.Key} on {Phrases.List(servers)}.";

    // While a server is not healthy, the others log errors about it. So a line counts only if it has appeared since all
    // of them have recovered.
    private CheckVerdict? CheckRepeatedErrors(RepeatedLine[] lines)
    {
        DateTimeOffset recoveryTime = FindRecoveryTime(set);
        RepeatedLine? error = lines.FirstOrDefault(line => line.Meaning.IsHarmful && line.Last.Time >= recoveryTime);

        // A server repeats some of its own work only once a minute.
        error ??= RepeatedLine
            .FindLasting(serving.Logs.Items, _ => recoveryTime, set.ObservedAt, LogOrigin.Server)
            .FirstOrDefault(static line => line is { Sender: null, Meaning.Text: null });
        if (error is null || Causes.HasSymptoms(set))
        {
            return null;
        }

        var verdict = CheckVerdict.Warning(error.Describe(serving.Pods, set.ObservedAt), ShowWarnings, error.Pods);
        return verdict with { LacksCause = error.Meaning.Text is null };
    }

    private CheckVerdict Summarize(RepeatedLine[] lines)
    {
        if (serving.Reads.Count == 0)
        {
            return CheckVerdict.Skipped("No server is healthy and can be asked.");
        }

        string verb = serving.Reads.Count == 1 ? "answers" : "answer";
        string answers = $"{Phrases.Count(serving.Reads.Count, "server")} {verb} ordinary reads.";
        string? services = serving switch
        {
            _ when !serving.Services.TryGet(out _, out _) => null,
            { Selector: { } selector } =>
                $"Until the operation continues, the Service '{selector.Service}' has the temporary "
                    + $"selector {selector}.",
            _ when !PinnedServiceRule.CanCheck(set) => null,
            _ => "The Services have no fault.",
        };
        string[] blocks = [.. DescribeBlocks()];
        bool hasHarmfulLine = lines.Any(static line => line.Meaning.IsHarmful);
        string?[] sentences =
        [
            answers,
            .. blocks,
            blocks.Length > 0 ? "All servers agree on that, so it counts as your choice." : null,
            services,
            lines.Length > 0 && !hasHarmfulLine ? "These repeated lines show no fault of the servers:" : null,
            .. lines.Take(MaxQuotations).Select(line => line.Describe(serving.Pods, set.ObservedAt)),
            lines.Length > MaxQuotations ? "Get-ConsulPetLog shows further lines that repeat." : null,
        ];
        string detail = string.Join(' ', sentences.OfType<string>());

        // Another check reports the fault that such a line follows, or the servers have just recovered from it.
        if (hasHarmfulLine)
        {
            return CheckVerdict.Skipped(detail);
        }

        return subject
            .RecentLogs.NameGaps(CheckVerdict.Passed(detail) with { IsNotable = lines.Length > 0 })
            .NameUnread("the Services", serving.Services)
            .NameUnread("whether the Services select all servers during this change", !PinnedServiceRule.CanCheck(set))
            .NameUnread("the refused requests", subject.Get(SetEvidence.Loads).UnreadPods)
            .NameUnread("the connections and the CPU", serving.ServersWithoutUsage);
    }
}
