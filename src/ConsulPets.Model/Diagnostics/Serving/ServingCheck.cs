namespace ConsulPets.Diagnostics;

/// <summary>Decides whether the servers answer applications, and whether the Services lead to them.</summary>
internal static class ServingCheck
{
    public const string Name = "Serving";

    public const int MostQuotations = 2;

    // A request that was sent to a lost server fails only after its timeout.
    private static readonly TimeSpan LastErrors = TimeSpan.FromSeconds(15);

    public static CheckVerdict Run(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        ObservedServing serving = subject.Surroundings.Serving;
        IReadOnlyList<RepeatedLine> lines = RepeatedLine.In(serving.Logs, set.Taken);
        var routes = new RouteRules(set, serving);
        CheckVerdict?[] problems =
        [
            Cpu(subject),
            Refusals(subject),
            Blocks(set, serving),
            routes.AbandonedSelector(),
            routes.Problem(),
            LimitRules.Rates(set, subject.Surroundings.Loads.Value ?? []),
            LimitRules.Connections(set, serving),
            Broken(set, serving, lines),
        ];
        return Array.Find(problems, static problem => problem?.Result == CheckResult.Failed)
            ?? Array.Find(problems, static problem => problem is not null)
            ?? Summary(serving, lines);
    }

    /// <summary>Returns the servers that must answer. Other checks report those that are not healthy.</summary>
    public static IEnumerable<ObservedPod> Expected(PetSetObservation set) =>
        set.Pods.Where(pod =>
            set.Consul is { HasLeader: true }
            && pod is { Running: true, Ready: true, Deleting: false, IsOutsideService: false }
            && !new Clues(set, new()).IsUnhealthy(pod)
        );

    private static CheckVerdict? Cpu(CheckSubject subject)
    {
        Cause? cause = LimitRules.Cpu(
            subject.Observation,
            subject.Surroundings.Serving.Throttling,
            subject.Surroundings.Limits
        );
        string result = Causes.NeedsEvidence(subject.Observation) ? CheckResult.Failed : CheckResult.Warning;
        return cause is null ? null : CheckVerdict.Of(cause) with { Result = result };
    }

    private static CheckVerdict? Refusals(CheckSubject subject)
    {
        KeyValuePair<string, ObservedReads>[] all =
        [
            .. subject.Surroundings.Serving.Reads.Where(static one => one.Value.Result != ReadResult.Answered),
        ];
        if (all.Length == 0)
        {
            return null;
        }

        ObservedReads reads = all.Select(static one => one.Value).MinBy(static one => one.Result)!;
        string[] servers = [.. all.Where(one => one.Value.Result == reads.Result).Select(static one => one.Key)];
        string problem = $"Ordinary reads fail on {Phrases.List(servers)}: {LogEnd.Quote(reads.Message)}";
        return reads.Result switch
        {
            ReadResult.Throttled => CheckVerdict.Failed(
                $"{problem} Applications get the same error. {LimitRules.RateCure(subject.Observation)}",
                null,
                servers
            ),
            ReadResult.Failed => CheckVerdict.Failed(
                $"{problem} Applications get the same error.",
                Logs(subject.Observation),
                servers
            ),

            // The reason can also be this machine's connection to the Pod.
            _ => CheckVerdict.Warning(
                $"{problem} The Pods are ready, so the Services send applications there.",
                Logs(subject.Observation),
                servers
            ),
        };
    }

    // If all servers block the same endpoints and answer the others, the user has probably chosen that. The setting
    // does not affect client agents.
    private static CheckVerdict? Blocks(PetSetObservation set, ObservedServing serving)
    {
        bool hasClients = set.Consul?.Members.Any(static member => !member.IsServer) == true;
        ObservedReads[] answers = [.. serving.Reads.Values.Where(static reads => reads.Result == ReadResult.Answered)];
        return answers.Any(reads =>
            (reads.BlocksAll && !hasClients) || !reads.Blocked.SequenceEqual(answers[0].Blocked)
        )
            ? CheckVerdict.Warning(
                $"{string.Join(' ', DescribeBlocks(serving))} Applications get status 403 there with any token. "
                    + "Unless you intend this, correct the setting.",
                null,
                [.. serving.Reads.Where(static one => one.Value.Blocked.Count > 0).Select(static one => one.Key)]
            )
            : null;
    }

    private static IEnumerable<string> DescribeBlocks(ObservedServing serving) =>
        from one in serving.Reads
        where one.Value.Blocked.Count > 0
        group one.Key by Phrases.List([.. one.Value.Blocked]) into servers
        select $"The setting 'http_config.block_endpoints' blocks {servers.Key} on {Phrases.List([.. servers])}.";

    // While a server is not healthy, the others log errors about it. So a line counts only if it has appeared since all
    // of them have recovered.
    private static CheckVerdict? Broken(
        PetSetObservation set,
        ObservedServing serving,
        IReadOnlyList<RepeatedLine> lines
    )
    {
        DateTimeOffset? recovered = set
            .Pods.Select(static pod => pod.ReadyChanged)
            .Concat((set.Consul?.Health ?? []).Select(static health => health.StableSince))
            .Max();
        return
            !Causes.NeedsEvidence(set)
            && lines.FirstOrDefault(line => line.Meaning.IsHarm && !(line.Last.Time < recovered + LastErrors))
                is { } found
            ? CheckVerdict.Warning(found.Describe(serving.Pods), Logs(set), [.. found.Servers])
            : null;
    }

    private static CheckVerdict Summary(ObservedServing serving, IReadOnlyList<RepeatedLine> lines)
    {
        if (serving.Reads.Count == 0)
        {
            return CheckVerdict.Skipped("No server is healthy and can be asked.");
        }

        string answers =
            $"{Phrases.Count(serving.Reads.Count, "server")} "
            + $"{(serving.Reads.Count == 1 ? "answers" : "answer")} ordinary reads.";
        string services = serving switch
        {
            { Services: null } => "The Services cannot be read.",
            { Selector: { } selector } =>
                $"Until the operation continues, the Service '{selector.Service}' has the temporary "
                    + $"selector {selector}.",
            _ => "The Services have no fault.",
        };
        string?[] sentences =
        [
            answers,
            .. DescribeBlocks(serving),
            services,
            serving.LacksUsage ? "The connections and the CPU inside the Pods cannot be read." : null,
            .. lines.Take(MostQuotations).Select(line => line.Describe(serving.Pods)),
            lines.Count > MostQuotations ? "Get-ConsulPetLog shows further lines that repeat." : null,
        ];
        return CheckVerdict.Passed(string.Join(' ', sentences.OfType<string>())) with { IsNotable = lines.Count > 0 };
    }

    private static Suggestion Logs(PetSetObservation set) => Suggestion.ShowWarnings(set.Workload.Name);
}
