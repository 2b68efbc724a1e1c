using System.Globalization;

namespace ConsulPets.Diagnostics;

internal static class BudgetChecks
{
    public const string MissingToken =
        "ACLs prevent the readiness probe from seeing whether its server votes, so the probe only waits for a leader. "
        + "Add the setting 'acl.tokens.agent_recovery' to a JSON file in /consul/config or /consul/userconfig/*.";

    public static CheckVerdict CheckBudget(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict.Skipped("A DaemonSet needs no disruption budget, because a drain ignores its Pods.");
        }

        IReadOnlyList<ObservedBudget> allBudgets = subject.Get(SetEvidence.Budgets).Items;
        ObservedBudget[] budgets = [.. allBudgets.Where(budget => Selects(budget, workload))];
        if (budgets.Length == 0)
        {
            return CheckVerdict.Warning(
                "There is no disruption budget, so a drain can stop several servers at once.",
                SuggestSharedBudget(subject) ?? SuggestNewBudget(subject)
            );
        }

        if (budgets.Length == 1)
        {
            CheckVerdict verdict = CheckNeighborsAreProtected(subject, budgets[0])
                ?? CheckAllowedEvictions(subject, budgets[0]);
            return AdviseOnInjector(subject, verdict, allBudgets);
        }

        // kubernetes, pkg/registry/core/pod/storage/eviction.go
        string[] names = [.. budgets.Select(static budget => budget.Name)];
        string budgetToKeep = ChooseBudgetToKeep(budgets, subject);
        IEnumerable<ShellCommand> budgetsToDelete = names.Except([budgetToKeep]).Select(ToArgument);
        return CheckVerdict.Failed(
            $"{Phrases.List(names)} select the same Pods, so Kubernetes rejects every eviction. "
                + "Other Pods lose the protection of a budget that you delete. "
                + "If it selects any, narrow its selector instead.",
            new Suggestion.Configure($"kubectl delete poddisruptionbudget{budgetsToDelete}"),
            names
        );

        static ShellCommand ToArgument(string? name) => $" {name}";
    }

    private static Suggestion.Configure SuggestNewBudget(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (!subject.Get(SetEvidence.Budgets).AreBeta)
        {
            return new Suggestion.Configure(
                $"kubectl create poddisruptionbudget {workload.Name} --max-unavailable=1 --selector={workload.Selector}"
            );
        }

        IEnumerable<string> labelProperties = workload
            .TemplateLabels.OrderBy(static label => label.Key, StringComparer.Ordinal)
            .Select(static label => $"\"{label.Key}\":\"{label.Value}\"");
        string labels = string.Join(',', labelProperties);
        string budget =
            "{\"apiVersion\":\"policy/v1beta1\",\"kind\":\"PodDisruptionBudget\",\"metadata\":{\"name\":\""
            + workload.Name
            + "\"},\"spec\":{\"maxUnavailable\":1,\"selector\":{\"matchLabels\":{"
            + labels
            + "}}}}";
        return new Suggestion.Configure($"kubectl create --filename=-", budget);
    }

    // With one or two servers, a drain either hangs or stops Consul. The user decides.
    private static CheckVerdict CheckAllowedEvictions(CheckSubject subject, ObservedBudget budget)
    {
        int size = subject.Observation.SetsInNamespace.Sum(static set => set.Replicas);
        int? allowedEvictions = CountAllowedEvictions(budget, size);
        string title = $"The disruption budget '{budget.Name}'";
        if (size < 3)
        {
            const string Protection =
                " It allows no eviction, which is right for fewer than three servers, because each eviction would stop "
                + "Consul.";
            string effect = allowedEvictions is <= 0 ? Protection : string.Empty;
            return CheckVerdict.Passed($"{title} selects the Pods.{effect}");
        }

        var fix = new Suggestion.Configure(
            $"kubectl patch poddisruptionbudget {budget.Name} --type=merge --patch "
                + $"'{{\"spec\":{{\"maxUnavailable\":1,\"minAvailable\":null}}}}'"
        );

        // Each eviction can hit a voter. A budget must allow at least one.
        int voters = Math.Clamp(subject.Observation.ExpectedVotersWithNeighbors, 3, size);
        int tolerance = new RaftQuorum(voters, voters).Tolerance;
        return allowedEvictions switch
        {
            null => CheckVerdict.Unknown($"{title} specifies neither a number nor a percentage of Pods."),
            <= 0 => CheckVerdict.Warning($"{title} allows no eviction, so a drain never ends.", fix, budget.Name),
            int count when count > tolerance => CheckVerdict.Warning(
                $"{title} allows {count} evictions at a time, but Consul tolerates the loss of only {tolerance}.",
                fix,
                budget.Name
            ),
            _ when subject.Read(SetEvidence.Probe).IfRead()?.Access == ProbeAccess.Denied => ReportMissingToken(
                subject,
                budget
            ),
            int count => AddDrainSafety(
                subject,
                CheckVerdict.Passed($"{title} allows {Phrases.Count(count, "eviction")} at a time.")
            ),
        };
    }

    private static CheckVerdict ReportMissingToken(CheckSubject subject, ObservedBudget budget)
    {
        const string Detail = $"Before each drain, wait until all servers vote. {MissingToken}";
        var verdict = CheckVerdict.Warning(Detail, null, budget.Name);
        return subject.Workload.IsPlainChartRelease
            ? PodAdvice.Advise(subject, verdict, "If the servers have no such token yet, to create one")
            : verdict;
    }

    // By default, the chart's budget for the injector allows no eviction.
    private static CheckVerdict AdviseOnInjector(
        CheckSubject subject,
        CheckVerdict verdict,
        IReadOnlyList<ObservedBudget> budgets
    )
    {
        ObservedWorkload workload = subject.Workload;
        ObservedBudget? budget = budgets.FirstOrDefault(budget =>
            budget.Selector?.Labels is { } labels
            && labels.GetValueOrDefault("component") == ObservedComponent.Injector
            && labels.GetValueOrDefault("release") == workload.ChartRelease
        );
        if (budget is null)
        {
            return verdict;
        }

        bool blocksDrain = subject.Find(SetEvidence.Components)?.Injector?.Replicas is { } count
            ? count > 0 && CountAllowedEvictions(budget, count) <= 0
            : budget.MaxUnavailable == "0";

        // This advice comes first, because the detail can end with a command.
        string advice =
            $"The budget '{budget.Name}' allows no eviction, so a drain of the injector's node never ends. "
            + "Upgrade the release with the values 'connectInject.replicas=2' and "
            + "'connectInject.disruptionBudget.maxUnavailable=1'.";
        return blocksDrain ? verdict.Advise(string.Empty) with { Detail = $"{advice} {verdict.Detail}" } : verdict;
    }

    // A budget counts ready Pods. A returning server knows the leader 10 to 20 s before it votes.
    private static CheckVerdict AddDrainSafety(CheckSubject subject, CheckVerdict verdict)
    {
        ObservedWorkload? set = subject.Observation.SetsInNamespace.FirstOrDefault(static set =>
            !set.IsReadyWhenVoting
        );
        if (set is not null)
        {
            const string Risk =
                "That protects one drain. Before each drain, wait until all servers vote, because the budget counts a "
                + "Pod that is ready before its server votes.";
            if (set.StartsInOrder)
            {
                return verdict.Advise(Risk);
            }

            var change = new Suggestion.Change($" -ReadyWhenVoting");
            return set.Name == subject.Name
                ? PodAdvice.Advise(subject, verdict, $"{Risk} To change that")
                : verdict.Advise($"{Risk} To change that, run: {change.ToCommandText(set)}");
        }

        if (UpdateChecks.FindOutdatedPods(subject.Observation).Count > 0)
        {
            return verdict.Advise("Before a drain, complete the rollout.");
        }

        bool isUnread = subject.Read(SetEvidence.Probe).IfRead()?.Access == ProbeAccess.Unknown;
        string safety = (isUnread, subject.HasLeader) switch
        {
            (true, _) => "Not checked: whether the readiness probe has the token that it needs.",
            (_, false) => "Before a drain, make sure that Consul has a leader.",
            _ => "A drain is safe: a Pod is ready only when its server votes.",
        };
        return verdict.Append(safety) with { IsUnread = isUnread };
    }

    private static int? CountAllowedEvictions(ObservedBudget budget, int size)
    {
        if (budget.MaxUnavailable is { } maxUnavailable)
        {
            return ParsePodCount(maxUnavailable, size);
        }

        return budget.MinAvailable is { } minAvailable ? size - ParsePodCount(minAvailable, size) : 0;
    }

    // Percentages are rounded up in both fields (Kubernetes documentation, "Specifying a Disruption Budget").
    private static int? ParsePodCount(string text, int size)
    {
        bool isPercentage = text.EndsWith('%');
        string digits = isPercentage ? text[..^1] : text;
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            return null;
        }

        return isPercentage ? ((size * number) + 99) / 100 : number;
    }

    // A budget with fewer conditions can protect other Pods too.
    private static string ChooseBudgetToKeep(ObservedBudget[] budgets, CheckSubject subject)
    {
        return budgets.OrderBy(CountUnprotectedNeighbors).ThenBy(CountConditions).ThenBy(RankSetNameFirst).First().Name;

        int CountUnprotectedNeighbors(ObservedBudget budget) =>
            subject.Observation.Neighbors.Count(neighbor => !Selects(budget, neighbor.Workload));

        static int CountConditions(ObservedBudget budget) =>
            budget.Selector!.Labels.Count + budget.Selector.Requirements.Count;

        int RankSetNameFirst(ObservedBudget budget) => budget.Name == subject.Name ? 0 : 1;
    }

    private static bool Selects(ObservedBudget budget, ObservedWorkload set) =>
        budget.Selector is not null && budget.Selector.Matches(set.TemplateLabels);

    // With a budget for each set, a drain can stop a server of each at the same time.
    private static CheckVerdict? CheckNeighborsAreProtected(CheckSubject subject, ObservedBudget budget) =>
        subject.Observation.SetsInNamespace.All(set => Selects(budget, set))
            ? null
            : CheckVerdict.Warning(
                $"'{budget.Name}' does not protect the other servers of the Consul cluster, "
                    + "so a drain can stop a server of each set at the same time.",
                SuggestSharedBudget(subject),
                budget.Name
            );

    private static Suggestion.Configure? SuggestSharedBudget(CheckSubject subject)
    {
        IReadOnlyList<ObservedWorkload> sets = subject.Observation.SetsInNamespace;
        if (sets.Count == 1 || subject.Get(SetEvidence.Budgets).AreBeta)
        {
            return null;
        }

        var commonSelector = LabelSelector.FindCommonSelector([.. sets.Select(static set => set.SelectedLabels)]);
        if (commonSelector is not { Requirements: [var requirement] })
        {
            return null;
        }

        string commonLabels = string.Concat(
            commonSelector.Labels.Select(static label => $"{label.Key}={label.Value},")
        );
        string selector = $"{commonLabels}{requirement.Key} in ({string.Join(',', requirement.Values)})";
        return new Suggestion.Configure(
            $"kubectl create poddisruptionbudget {sets[0].Name}-cluster --max-unavailable=1 --selector={selector}"
        );
    }
}
