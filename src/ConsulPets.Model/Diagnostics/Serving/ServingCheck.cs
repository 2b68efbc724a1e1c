namespace ConsulPets.Diagnostics;

/// <summary>Decides whether the servers answer applications, and whether the Services lead to them.</summary>
internal static class ServingCheck
{
    public const string Name = "Serving";

    public const int MaxQuotations = 2;

    // A request that was sent to a lost server fails only after its timeout.
    private static readonly TimeSpan LateErrorWindow = TimeSpan.FromSeconds(15);

    public static CheckVerdict Run(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        ObservedServing serving = subject.Get(SetEvidence.Serving);
        IReadOnlyList<RepeatedLine> lines = FindRepeatedLines(subject);
        var routes = new RouteRules(set, serving);
        CheckVerdict?[] problems =
        [
            routes.CheckSelectorOutage(),
            CheckCpu(subject),
            CheckReads(subject),
            CheckBlockedEndpoints(set, serving),
            PreferUnfinishedRollout(subject, routes.CheckAbandonedSelector()),
            routes.FindProblem(),
            LimitRules.CheckRateLimits(set, subject.Get(SetEvidence.Loads).Items),
            LimitRules.CheckConnections(set, serving),
            FailedSnapshotRule.Check(serving.SnapshotLogs, set.ObservedAt),
            CheckRepeatedErrors(set, serving, lines),
        ];
        return Array.Find(problems, static problem => problem?.Result == CheckResult.Failed)
            ?? Array.Find(problems, static problem => problem is not null)
            ?? NameUnreadParts(subject, Summarize(set, serving, lines));
    }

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

    // The check 'Components' explains its own Pod. The servers' view of that Pod matters only if it shows harm.
    private static RepeatedLine[] FindRepeatedLines(CheckSubject subject)
    {
        ObservedComponent? component = ComponentsCheck.FindReported(subject).FirstOrDefault();
        string? reportedAddress = component?.FindFaultyPod(subject.Observation.ObservedAt)?.Address;
        return
        [
            .. RepeatedLine
                .FindAll(subject.Get(SetEvidence.Serving).Logs.Items, subject.Observation.ObservedAt)
                .Where(line => line.Meaning.IsHarmful || reportedAddress is null || line.Sender != reportedAddress),
        ];
    }

    // A rollout that continues restores the selector. The patch remains the fix if the check 'Operation' does not
    // suggest a rollout.
    private static CheckVerdict? PreferUnfinishedRollout(CheckSubject subject, CheckVerdict? selectorProblem)
    {
        if (selectorProblem is null || subject.Workload.Operation is not { PausedAfter: null })
        {
            return selectorProblem;
        }

        CheckVerdict operation = OperationChecks.CheckOperation(subject);
        Suggestion? fix = new FixFilter(subject).Apply("Operation", isSymptom: false, operation).Fix;
        if (fix is not (Suggestion.Update or Suggestion.Undo or Suggestion.Restart or Suggestion.Protect))
        {
            return selectorProblem;
        }

        return selectorProblem with
        {
            Detail = $"{selectorProblem.Detail} The command that the check 'Operation' suggests restores the selector.",
            Fix = fix,
        };
    }

    private static CheckVerdict? CheckCpu(CheckSubject subject)
    {
        Cause? cause = LimitRules.FindCpuThrottling(
            subject.Observation,
            subject.Get(SetEvidence.Serving).Throttling,
            subject.Get(SetEvidence.Limits)
        );
        CheckResult result = Causes.HasSymptoms(subject.Observation) ? CheckResult.Failed : CheckResult.Warning;
        return cause is null ? null : CheckVerdict.FromCause(cause) with { Result = result };
    }

    private static CheckVerdict? CheckReads(CheckSubject subject)
    {
        KeyValuePair<string, ObservedReads>[] failingServers =
        [
            .. subject
                .Get(SetEvidence.Serving)
                .Reads.Where(static server => server.Value.Result != ReadResult.Answered),
        ];
        if (failingServers.Length == 0)
        {
            return null;
        }

        ObservedReads reads = failingServers.Select(static server => server.Value).MinBy(static reads => reads.Result)!;
        string[] servers =
        [
            .. failingServers.Where(server => server.Value.Result == reads.Result).Select(static server => server.Key),
        ];
        string problem = $"Ordinary reads fail on {Phrases.List(servers)}: {LogTail.Quote(reads.Message)}";
        return reads.Result switch
        {
            ReadResult.Throttled => CheckVerdict.Failed(
                $"{problem} Applications get the same error. {LimitRules.DescribeRateLimitRemedy(subject.Observation)}",
                null,
                servers
            ),
            ReadResult.Failed => CheckVerdict.Failed(
                $"{problem} Applications get the same error.",
                SuggestLogs(subject.Observation),
                servers
            ),

            // The reason can also be this machine's connection to the Pod.
            _ => CheckVerdict.Warning(
                $"{problem} The Pods are ready, so the Services send applications there.",
                SuggestLogs(subject.Observation),
                servers
            ),
        };
    }

    // If all servers block the same endpoints and answer the others, the user has probably chosen that. The setting
    // does not affect client agents.
    private static CheckVerdict? CheckBlockedEndpoints(PetSetObservation set, ObservedServing serving)
    {
        ObservedReads[] answers = [.. serving.Reads.Values.Where(static reads => reads.Result == ReadResult.Answered)];
        bool blocksAllAccess = !set.HasClientAgents && answers.Any(static reads => reads.BlocksAll);
        bool serversDiffer = answers.Any(reads => !reads.BlockedEndpoints.SequenceEqual(answers[0].BlockedEndpoints));
        if (!blocksAllAccess && !serversDiffer)
        {
            return null;
        }

        string blocks = string.Join(' ', DescribeBlocks(serving));
        string[] servers =
        [
            .. serving
                .Reads.Where(static server => server.Value.BlockedEndpoints.Count > 0)
                .Select(static server => server.Key),
        ];
        return CheckVerdict.Warning(
            $"{blocks} Applications get status 403 there with any token. "
                + "Unless you intend this, correct the setting.",
            null,
            servers
        );
    }

    private static IEnumerable<string> DescribeBlocks(ObservedServing serving) =>
        from server in serving.Reads
        where server.Value.BlockedEndpoints.Count > 0
        group server.Key by Phrases.List([.. server.Value.BlockedEndpoints]) into servers
        select $"The setting 'http_config.block_endpoints' blocks {servers.Key} on {Phrases.List([.. servers])}.";

    // While a server is not healthy, the others log errors about it. So a line counts only if it has appeared since all
    // of them have recovered.
    private static CheckVerdict? CheckRepeatedErrors(
        PetSetObservation set,
        ObservedServing serving,
        IReadOnlyList<RepeatedLine> lines
    )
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

        var verdict = CheckVerdict.Warning(
            error.Describe(serving.Pods, set.ObservedAt),
            SuggestLogs(set),
            [.. error.Pods]
        );
        return verdict with { LacksCause = error.Meaning.Text is null };
    }

    private static CheckVerdict Summarize(
        PetSetObservation set,
        ObservedServing serving,
        IReadOnlyList<RepeatedLine> lines
    )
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
        string[] blocks = [.. DescribeBlocks(serving)];
        bool hasHarmfulLine = lines.Any(static line => line.Meaning.IsHarmful);
        string?[] sentences =
        [
            answers,
            .. blocks,
            blocks.Length > 0 ? "All servers agree on that, so it counts as your choice." : null,
            services,
            lines.Count > 0 && !hasHarmfulLine ? "These repeated lines show no fault of the servers:" : null,
            .. lines.Take(MaxQuotations).Select(line => line.Describe(serving.Pods, set.ObservedAt)),
            lines.Count > MaxQuotations ? "Get-ConsulPetLog shows further lines that repeat." : null,
        ];
        string detail = string.Join(' ', sentences.OfType<string>());

        // Another check reports the fault that such a line follows, or the servers have just recovered from it.
        return hasHarmfulLine
            ? CheckVerdict.Skipped(detail)
            : CheckVerdict.Passed(detail) with
            {
                IsNotable = lines.Count > 0,
            };
    }

    private static CheckVerdict NameUnreadParts(CheckSubject subject, CheckVerdict verdict) =>
        verdict.Result == CheckResult.Skipped
            ? verdict
            : subject
                .RecentLogs.NameGaps(verdict)
                .NameUnread("the Services", subject.Get(SetEvidence.Serving).Services)
                .NameUnread(
                    "whether the Services select all servers during this change",
                    !PinnedServiceRule.CanCheck(subject.Observation)
                )
                .NameUnread("the refused requests", subject.Get(SetEvidence.Loads).UnreadPods)
                .NameUnread("the connections and the CPU", subject.Get(SetEvidence.Serving).ServersWithoutUsage);

    private static Suggestion SuggestLogs(PetSetObservation set) => Suggestion.ShowWarnings(set.Workload.Name);
}
