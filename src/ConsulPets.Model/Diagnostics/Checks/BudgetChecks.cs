using System.Globalization;

namespace ConsulPets.Diagnostics;

internal static class BudgetChecks
{
    public const string MissingToken =
        "ACLs prevent the readiness probe from seeing whether its server votes, so the probe only waits for a leader. "
        + "Add the setting 'acl.tokens.agent_recovery' to a JSON file in /consul/config or /consul/userconfig/*.";

    public static CheckVerdict Budget(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict.Skipped("A DaemonSet needs no disruption budget, because a drain ignores its Pods.");
        }

        if (subject.Surroundings.Budgets.Value is not { } all)
        {
            return subject.Unreadable("the disruption budgets", subject.Surroundings.Budgets.Failure);
        }

        ObservedBudget[] budgets = [.. all.Where(budget => budget.Selector?.Fits(workload.TemplateLabels) == true)];
        string[] names = [.. budgets.Select(static budget => budget.Name)];
        return budgets.Length switch
        {
            0 => CheckVerdict.Warning(
                "There is no disruption budget, so a drain can stop several servers at once.",
                ForCluster(subject) ?? Creation(subject)
            ),

            // kubernetes, pkg/registry/core/pod/storage/eviction.go
            > 1 => CheckVerdict.Failed(
                $"{Phrases.List(names)} select the same Pods, so Kubernetes rejects every eviction.",
                new Suggestion.Configure(
                    $"kubectl delete poddisruptionbudget{names.Except([Kept(budgets, subject)]).Select(Word)}"
                ),
                names
            ),
            _ => OfNeighbors(subject, budgets[0]) ?? Allowance(subject, budgets[0]),
        };

        static ShellCommand Word(string? name) => $" {name}";
    }

    private static Suggestion.Configure Creation(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (!subject.Surroundings.BudgetsAreBeta)
        {
            return new Suggestion.Configure(
                $"kubectl create poddisruptionbudget {workload.Name} --max-unavailable=1 --selector={workload.Selector}"
            );
        }

        string labels = string.Join(
            ',',
            workload
                .TemplateLabels.OrderBy(static label => label.Key, StringComparer.Ordinal)
                .Select(static label => $"\"{label.Key}\":\"{label.Value}\"")
        );
        string budget =
            "{\"apiVersion\":\"policy/v1beta1\",\"kind\":\"PodDisruptionBudget\",\"metadata\":{\"name\":\""
            + workload.Name
            + "\"},\"spec\":{\"maxUnavailable\":1,\"selector\":{\"matchLabels\":{"
            + labels
            + "}}}}";
        return new Suggestion.Configure($"kubectl create --filename=-", budget);
    }

    // With one or two servers, a drain either hangs or stops Consul. The user decides.
    private static CheckVerdict Allowance(CheckSubject subject, ObservedBudget budget)
    {
        int size = subject.Observation.SetsInNamespace.Sum(static set => set.Replicas);
        int? allowed = Allowed(budget, size);
        if (size < 3)
        {
            return CheckVerdict.Passed($"The disruption budget '{budget.Name}' selects the Pods.");
        }

        var fix = new Suggestion.Configure(
            $"kubectl patch poddisruptionbudget {budget.Name} --type=merge --patch "
                + $"'{{\"spec\":{{\"maxUnavailable\":1,\"minAvailable\":null}}}}'"
        );

        // Each eviction can hit a voter. A budget must allow at least one.
        int voters = Math.Clamp(subject.Observation.ExpectedVotersWithNeighbors, 3, size);
        int tolerance = new RaftQuorum(voters, voters).Tolerance;
        return allowed switch
        {
            null => CheckVerdict.Unknown(
                $"The disruption budget '{budget.Name}' specifies neither a number nor a percentage of Pods."
            ),
            <= 0 => CheckVerdict.Warning(
                $"The disruption budget '{budget.Name}' allows no eviction, so a drain never ends.",
                fix,
                budget.Name
            ),
            _ when allowed > tolerance => CheckVerdict.Warning(
                $"The disruption budget '{budget.Name}' allows {allowed} evictions at a time, "
                    + $"but Consul tolerates the loss of only {tolerance}.",
                fix,
                budget.Name
            ),
            _ => CheckVerdict.Passed(
                $"The disruption budget '{budget.Name}' allows {Phrases.Count(allowed.Value, "eviction")} at a "
                    + $"time. {Drain(subject)}"
            ),
        };
    }

    // A budget counts ready Pods. A returning server knows the leader 10 to 20 s before it votes.
    private static string Drain(CheckSubject subject)
    {
        if (subject.Observation.SetsInNamespace.FirstOrDefault(static set => !set.IsReadyWhenVoting) is { } set)
        {
            return "Before each drain, wait until all servers vote, because the budget counts a Pod that is ready "
                + "before its server votes."
                + (
                    set.StartsInOrder
                        ? null
                        : $" To change that, run: {new Suggestion.Change($" -ReadyWhenVoting").Text(set)}"
                );
        }

        if (UpdateChecks.Outdated(subject.Observation).Count > 0)
        {
            return "Before a drain, complete the rollout.";
        }

        return subject.Surroundings.ProbeAccess switch
        {
            ProbeAccess.Denied => $"Before each drain, wait until all servers vote. {MissingToken}",
            ProbeAccess.Unknown =>
                "Whether a drain can lose quorum is unknown, because this account cannot check that the "
                    + "readiness probe has the token it needs.",
            _ => "A drain is safe: a Pod is ready only when its server votes.",
        };
    }

    private static int? Allowed(ObservedBudget budget, int size) =>
        budget.MaxUnavailable is { } away ? Amount(away, size)
        : budget.MinAvailable is { } stay ? size - Amount(stay, size)
        : 0;

    // Percentages are rounded up in both fields (Kubernetes documentation, "Specifying a Disruption Budget").
    private static int? Amount(string text, int size) =>
        text.EndsWith('%')
            ? int.TryParse(
                text.AsSpan(0, text.Length - 1),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int percent
            )
                ? ((size * percent) + 99) / 100
                : null
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                ? number
                : null;

    // A budget with fewer conditions can protect other Pods too.
    private static string Kept(ObservedBudget[] budgets, CheckSubject subject) =>
        budgets
            .OrderBy(budget => subject.Observation.Neighbors.Count(neighbor => !Protects(budget, neighbor)))
            .ThenBy(static budget => budget.Selector!.Labels.Count + budget.Selector.Requirements.Count)
            .ThenBy(budget => budget.Name != subject.Name)
            .First()
            .Name;

    private static bool Protects(ObservedBudget budget, ObservedNeighbor neighbor) =>
        budget.Selector!.Fits(neighbor.Workload.TemplateLabels);

    // With a budget for each set, a drain can stop a server of each at the same time.
    private static CheckVerdict? OfNeighbors(CheckSubject subject, ObservedBudget budget) =>
        subject.Observation.SetsInNamespace.All(set => budget.Selector!.Fits(set.TemplateLabels))
            ? null
            : CheckVerdict.Warning(
                $"'{budget.Name}' does not protect the other servers of the Consul cluster, "
                    + "so a drain can stop a server of each set at the same time.",
                ForCluster(subject),
                budget.Name
            );

    private static Suggestion.Configure? ForCluster(CheckSubject subject)
    {
        IReadOnlyList<ObservedWorkload> sets = subject.Observation.SetsInNamespace;
        if (
            sets.Count == 1
            || subject.Surroundings.BudgetsAreBeta
            || LabelSelector.ForAll([.. sets.Select(static set => set.SelectedLabels)])
                is not { Requirements: [var distinct] } all
        )
        {
            return null;
        }

        string selector =
            string.Concat(all.Labels.Select(static label => $"{label.Key}={label.Value},"))
            + $"{distinct.Key} in ({string.Join(',', distinct.Values)})";
        return new(
            $"kubectl create poddisruptionbudget {sets[0].Name}-cluster --max-unavailable=1 --selector={selector}"
        );
    }
}
