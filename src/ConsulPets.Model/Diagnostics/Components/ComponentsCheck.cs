namespace ConsulPets.Diagnostics;

/// <summary>Answers whether the parts of Consul besides its servers work.</summary>
internal static class ComponentsCheck
{
    public const string Name = "Components";

    public static CheckVerdict Run(CheckSubject subject)
    {
        Result<ObservedComponents> result = subject.Read(SetEvidence.Components);
        if (!result.TryGet(out ObservedComponents? components, out ObservedFailure? failure))
        {
            return failure.IsNotApplicable
                ? CheckVerdict.Skipped("Not checked: the components need servers with a leader.")
                : CapacityChecks.SkipAsUnreadable("Pods", failure);
        }

        bool hasAgents = components.Items.Any(static component => component.Role == ObservedComponent.Client);
        bool canMissAgents = hasAgents && !AgentPodRules.ShowsAllMembers(subject.Observation);
        return Evaluate(components, subject.Observation.ObservedAt, isDeep: subject.IsDeep)
            .NameUnread("whether the agents are members", canMissAgents);
    }

    /// <summary>Returns the components that this check reports, so that no other check explains them again.</summary>
    public static ObservedComponent[] FindReported(CheckSubject subject) =>
        subject.Find(SetEvidence.Components) is { } components
            ? new ComponentFaults(components, subject.Observation.ObservedAt).Lasting
            : [];

    public static CheckVerdict Evaluate(ObservedComponents components, DateTimeOffset now, bool isDeep)
    {
        var faults = new ComponentFaults(components, now);
        string? injectionFault = DescribeFailedInjection(components, isDeep);
        bool isInjectionDown = injectionFault is not null && !IsInjectorStarting(components, now);
        ObservedComponent[] otherFaults = [.. faults.Lasting.Where(static item => !IsStoppedInjector(item))];
        if (isInjectionDown && !otherFaults.Any(IsNeededForInjection))
        {
            WorkloadId injector = components.Injector!.Id;
            string? scale = components.Injector.Replicas == 0 ? $"The {injector} is scaled to zero. " : null;
            string detail = $"{scale}{injectionFault} {NameOthers(otherFaults)}".TrimEnd();
            string[] names = GetNames([components.Injector, .. faults.Lasting]);
            return CheckVerdict.Fault(fails: isDeep, detail, injector.SuggestDescribe(), names);
        }

        if (faults.Lasting is [var first, .. var others])
        {
            bool isOutage = isInjectionDown || faults.Find(ComponentHealth.Down).Length > 0;
            string otherNames = NameOthers([
                .. others.Where(other => !first.IsJob || faults.FindBlockingJob(other) is null),
            ]);
            var fault = CheckVerdict.Fault(fails: isOutage && isDeep, otherNames, null, GetNames(faults.Lasting));
            return faults.Describe(first, fault);
        }

        if (faults.Find(ComponentHealth.Restarted) is [var restarted, ..])
        {
            return faults.Describe(restarted, CheckVerdict.Skipped(ContainerCrash.TooEarly)) with { Fix = null };
        }

        if (faults.Find(ComponentHealth.Starting) is [var starting, ..])
        {
            const string TooEarly = "A rollout or a drain can explain that, so check again in two minutes.";
            return faults.Describe(starting, CheckVerdict.Skipped(TooEarly)) with { Fix = null };
        }

        PodState? agent = components
            .Items.SelectMany(static item => item.LivePods.Where(item.IsUnreachableAgent))
            .FirstOrDefault();
        if (agent is not null)
        {
            return CheckVerdict.Skipped(
                $"{agent.Describe()} Not checked: whether its node has stopped, because its log cannot be read. "
                    + "If the node stays ready, the agent has a fault."
            );
        }

        if (injectionFault is not null)
        {
            return CheckVerdict.Skipped(
                "A new Pod gets no sidecar yet, but the injector has just started, so check again."
            );
        }

        ComponentError[] errors = [.. components.Items.Select(static item => item.Error).OfType<ComponentError>()];
        if (Array.Find(errors, static error => error.Line.Meaning.IsHarmful) is { } newError)
        {
            string detail =
                $"The {newError.Pod.Owner} is ready, but logs an error. "
                + "A start, an upgrade, or an election can explain that, so check again in a few minutes.";
            return newError.AddTo(CheckVerdict.Skipped(detail), now);
        }

        CheckVerdict summary = Summarize(components, faults);
        return errors is [var note, ..] ? note.AddTo(summary with { IsNotable = true }, now) : summary;
    }

    private static bool IsNeededForInjection(ObservedComponent component) =>
        component.Role is ObservedComponent.Injector or ObservedComponent.CertificateManager;

    private static bool IsStoppedInjector(ObservedComponent component) =>
        component is { Role: ObservedComponent.Injector, Replicas: 0 };

    private static string[] GetNames(IEnumerable<ObservedComponent> components) =>
        [.. components.Select(static component => component.Id.Name).Distinct()];

    private static string NameOthers(ObservedComponent[] others) =>
        others.Length == 0 ? string.Empty : $"Also broken: {Phrases.List(GetNames(others), maxNames: 2)}.";

    private static CheckVerdict Summarize(ObservedComponents components, ComponentFaults faults)
    {
        string[] incomplete = GetNames(
            faults.Find(ComponentHealth.Working).Where(static item => item.LivePods.Any(static pod => !pod.IsWorking))
        );
        string?[] notes =
        [
            List(ComponentHealth.ScaledToZero, "These are scaled to zero, as their manifests specify"),
            List(ComponentHealth.Incomplete, "These Jobs have not completed, and no Pod waits for them"),
            List(
                ComponentHealth.ApplicationFault,
                "A faulty Pod of these applications affects no other. For the cause, use Test-ConsulService -Pod"
            ),
            incomplete.Length == 0
                ? null
                : $"These have a Pod that is not ready yet, while another Pod works: {Phrases.List(incomplete)}.",
        ];
        ObservedFailure? failure = components.ListFailure ?? components.Injection.Failure;
        string unreadPart = components.ListFailure is null ? "the injection of a sidecar" : "some workloads";
        string?[] sentences =
        [
            components.Items.Count == 0 ? "Found no client agent, and no other part of a Helm release." : null,
            List(ComponentHealth.Working, "These work"),
            components.Injection.Shows(static result => result.HasSidecar) ? "A new Pod gets a sidecar." : null,
            .. notes,
            failure is null ? null : $"Not checked: {unreadPart}. {Phrases.EndWithPeriod(failure.Message)}",
        ];

        // Helm can wait for a Job, which only the check 'Release' knows.
        bool isComplete = failure is null && faults.Find(ComponentHealth.Incomplete).Length == 0;
        CheckResult result = isComplete && components.Items.Count > 0 ? CheckResult.Passed : CheckResult.Skipped;
        var verdict = new CheckVerdict(result, string.Join(' ', sentences.OfType<string>()), null, [])
        {
            IsNotable = notes.Any(static note => note is not null),
        };
        return verdict
            .NameUnread("agents in the rest of this large namespace, which -Deep reads", components.HasUnreadPods)
            .NameUnread(
                $"the logs of {Phrases.Count(components.UnreadLogCount, "Pod")}",
                components.UnreadLogCount > 0
            );

        string? List(ComponentHealth health, string heading) =>
            GetNames(faults.Find(health)) is [_, ..] names ? $"{heading}: {Phrases.List(names, maxNames: 6)}." : null;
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

        string? reason = components.Injector!.Replicas == 0 ? null : $" {result.Scope.ExplainMissingSidecar()}";
        return isDeep ? $"A new Pod in the namespace '{result.Namespace}' gets no sidecar.{reason}" : null;
    }

    // A new certificate manager issues a new certificate, which takes a while to reach the injector.
    private static bool IsInjectorStarting(ObservedComponents components, DateTimeOffset now) =>
        components.Injector!.Replicas != 0
        && components
            .Items.Where(IsNeededForInjection)
            .SelectMany(static component => component.Pods)
            .Any(pod => now - pod.Since < PodHealth.GracePeriod);
}
