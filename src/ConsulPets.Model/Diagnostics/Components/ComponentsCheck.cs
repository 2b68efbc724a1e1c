namespace ConsulPets.Diagnostics;

/// <summary>Answers whether the parts of Consul besides its servers work.</summary>
internal static class ComponentsCheck
{
    public const string Name = "Components";

    /// <summary>The most components that a result explains.</summary>
    public const int MaxExplained = 3;

    public static CheckVerdict Run(CheckSubject subject)
    {
        if (!subject.Surroundings.Components.TryGet(out ObservedComponents? components, out ObservedFailure? failure))
        {
            return failure.IsNotApplicable
                ? CheckVerdict.Skipped("Not checked: the components need servers with a leader.")
                : CapacityChecks.SkipAsUnreadable("Pods", failure);
        }

        bool hasAgents = components.Items.Any(static component => component.Role == ObservedComponent.Client);
        return Evaluate(components, subject.Observation.ObservedAt, isDeep: subject.Surroundings.Deep is not null)
            .NameUnread(
                "whether the agents are members",
                hasAgents && !AgentPodRules.ShowsAllMembers(subject.Observation)
            );
    }

    public static CheckVerdict Evaluate(ObservedComponents components, DateTimeOffset now, bool isDeep)
    {
        ObservedComponent[] faultyComponents = SortFaulty(components.Items, now);
        HashSet<string> workingRoles =
        [
            .. components.Items.Where(static item => item.WorkingCount > 0).Select(static item => item.Role),
        ];
        List<ObservedComponent> outages =
        [
            .. faultyComponents.Where(component => IsOutage(component, workingRoles, now)),
        ];
        List<string> sentences =
        [
            .. faultyComponents.Take(MaxExplained).Select(static component => component.Describe()),
        ];
        LogQuote[] logs = [.. faultyComponents.Take(MaxExplained).SelectMany(static component => component.QuoteLog())];
        if (DescribeFailedInjection(components, isDeep) is { } injectionFault)
        {
            sentences.Add(injectionFault);
            if (!IsInjectorStarting(components, now))
            {
                outages.Add(components.Injector!);
            }
        }

        if (outages.Count > 0)
        {
            string[] names = [.. outages.Select(static component => component.Id.Name).Distinct()];
            return new CheckVerdict(
                isDeep ? CheckResult.Failed : CheckResult.Warning,
                string.Join(' ', sentences),
                outages[0].Fix,
                names
            )
            {
                Logs = logs,
            };
        }

        bool hasNotes = sentences.Count > 0;
        if (!hasNotes)
        {
            sentences.Add(Summarize(components));
        }

        ObservedFailure? failure = components.ListFailure ?? components.Injection.Failure;
        if (failure is not null)
        {
            string part = components.ListFailure is null ? "the injection of a sidecar" : "some workloads";
            sentences.Add($"Not checked: {part}. {Phrases.EndWithPeriod(failure.Message)}");
        }

        string result = failure is null && components.Items.Count > 0 ? CheckResult.Passed : CheckResult.Skipped;
        var verdict = new CheckVerdict(result, string.Join(' ', sentences), null, [])
        {
            IsNotable = hasNotes,
            Logs = logs,
        };
        return verdict.NameUnread(
            "agents in the rest of this large namespace, which -Deep reads",
            components.HasUnreadPods
        );
    }

    /// <summary>Returns the components that are not healthy, starting with those that are down.</summary>
    public static ObservedComponent[] SortFaulty(IReadOnlyList<ObservedComponent> components, DateTimeOffset now) =>
        [
            .. components
                .Where(component => component.IsDown(now))
                .Union(components.Where(static component => !component.IsHealthy)),
        ];

    // An agent in a Pod without a workload is one of many if another agent works.
    private static bool IsOutage(ObservedComponent component, HashSet<string> workingRoles, DateTimeOffset now)
    {
        bool isOneOfMany = component.Id.Kind == "Pod" && workingRoles.Contains(component.Role);
        return component.IsDown(now) && !isOneOfMany;
    }

    private static string Summarize(ObservedComponents components)
    {
        if (components.Items.Count == 0)
        {
            return "Found no client agent, and no other part of a Helm release.";
        }

        string names = Phrases.List([.. components.Items.Select(static component => component.Id.Name)], maxNames: 6);
        bool hasSidecar = components.Injection.Shows(static result => result.HasSidecar);
        return hasSidecar ? $"These work: {names}. A new Pod gets a sidecar." : $"These work: {names}.";
    }

    private static string? DescribeFailedInjection(ObservedComponents components, bool isDeep)
    {
        if (!components.Injection.TryGet(out InjectionResult? result, out _) || result.HasSidecar)
        {
            return null;
        }

        if (result.WebhookError is { } error)
        {
            return $"Kubernetes rejects a new Pod in the namespace '{result.Namespace}': {LogExcerpt.Quote(error)}";
        }

        return isDeep
            ? $"A new Pod in the namespace '{result.Namespace}' gets no sidecar. "
                + "Check the injector, and the 'caBundle' of its MutatingWebhookConfiguration."
            : null;
    }

    // A new certificate manager issues a new certificate, which takes a while to reach the injector.
    private static bool IsInjectorStarting(ObservedComponents components, DateTimeOffset now) =>
        components.Injector!.Replicas != 0
        && components
            .Items.Where(static component =>
                component.Role is ObservedComponent.Injector or ObservedComponent.CertificateManager
            )
            .SelectMany(static component => component.Pods)
            .Any(pod => now - pod.Since < ObservedComponent.GracePeriod);
}
