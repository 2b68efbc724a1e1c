namespace ConsulPets.Diagnostics;

/// <summary>How a component is doing, starting with the worst.</summary>
internal enum ComponentHealth
{
    /// <summary>No Pod works, and that has lasted.</summary>
    Down,

    /// <summary>Some Pods work, and another one has a lasting fault.</summary>
    Degraded,

    /// <summary>Its Pods are ready, but keep logging an error in their own work.</summary>
    Failing,

    /// <summary>A container has exited, and it is too early to say whether that repeats.</summary>
    Restarted,

    /// <summary>No Pod works, which a rollout or a drain can still explain.</summary>
    Starting,

    /// <summary>Only a single application is affected.</summary>
    ApplicationFault,

    /// <summary>A Job has not completed.</summary>
    Incomplete,
    ScaledToZero,
    Working,
}

/// <summary>Finds the first broken component of a release.</summary>
internal sealed class ComponentFaults(ObservedComponents components, DateTimeOffset now)
{
    // A component can need those before it. All others come last.
    private static readonly string[] DependencyOrder =
    [
        ObservedComponent.AclJob,
        ObservedComponent.CertificateManager,
        ObservedComponent.Client,
        ObservedComponent.Injector,
    ];

    // Where HashiCorp's chart has the resources of each component.
    private static readonly Dictionary<string, string> ChartValues = new(StringComparer.Ordinal)
    {
        [ObservedComponent.AclJob] = "global.acls",
        [ObservedComponent.CertificateManager] = "webhookCertManager",
        [ObservedComponent.Injector] = "connectInject",
        [ObservedComponent.Sync] = "syncCatalog",
        ["cni"] = "connectInject.cni",
        ["mesh-gateway"] = "meshGateway",
        ["ingress-gateway"] = "ingressGateways.defaults",
        ["terminating-gateway"] = "terminatingGateways.defaults",
    };

    /// <summary>The components with a lasting fault. The first one can be the cause of the others.</summary>
    public ObservedComponent[] Lasting
    {
        get
        {
            ComponentHealth[] faults = [ComponentHealth.Down, ComponentHealth.Degraded, ComponentHealth.Failing];
            ObservedComponent[] broken = [.. faults.SelectMany(Find)];
            return broken is [var first, ..] && FindBlockingJob(first) is { } job ? [job, .. broken] : broken;
        }
    }

    /// <summary>Returns the advice for a container that has run out of memory.</summary>
    public static string SuggestMoreMemory(MemoryKill kill, string? role = null)
    {
        if (kill.Limit is null)
        {
            return Remedies.FreeNodeMemory;
        }

        if (role is not null && ChartValues.TryGetValue(role, out string? values))
        {
            return $"Raise '{values}.resources.limits.memory' in the values of the chart.";
        }

        return kill.Container.StartsWith("consul-dataplane", StringComparison.Ordinal)
            ? "Raise the annotation 'consul.hashicorp.com/sidecar-proxy-memory-limit' in the Pod template."
            : "Raise the limit in the Pod template.";
    }

    /// <summary>Returns the components in the order in which they need each other.</summary>
    public ObservedComponent[] Find(ComponentHealth health) =>
        [.. components.Items.Where(component => GetHealth(component) == health).OrderBy(GetDependencyPosition)];

    /// <summary>Returns the finding for a component, or for the Job that it waits for.</summary>
    /// <param name="pod">The Pod to explain. Null for the one that shows most.</param>
    public CheckVerdict Describe(ObservedComponent component, CheckVerdict verdict, PodState? pod = null)
    {
        ObservedComponent subject = FindBlockingJob(component) ?? component;
        if (pod is null && GetHealth(subject) == ComponentHealth.Failing)
        {
            string summary = $"The {subject.Id} is ready, but keeps failing. {verdict.Detail}".TrimEnd();
            return subject.Error!.AddTo(verdict with { Detail = summary }, now);
        }

        pod = subject.IsJob || pod is null ? subject.FindFaultyPod(now) : pod;
        string?[] sentences = subject.IsJob ? DescribeJob(subject, pod!) : DescribeWorkload(subject, pod);
        string detail = string.Join(' ', sentences.OfType<string>().Append(verdict.Detail)).TrimEnd();
        verdict = verdict with { Detail = detail, Fix = subject.Id.SuggestDescribe() };
        if (pod is null || subject.CreationFailure is not null || subject.Replicas == 0)
        {
            return verdict;
        }

        PodExplanation explanation = subject.Explanation?.Pod == pod ? subject.Explanation : new(pod, [], []);
        return explanation.AddTo(verdict);
    }

    /// <summary>Returns the unfinished ACL Job if it explains why a component cannot log in.</summary>
    public ObservedComponent? FindBlockingJob(ObservedComponent component)
    {
        ObservedComponent? job = Find(ComponentHealth.Incomplete)
            .FirstOrDefault(static job => job.Role == ObservedComponent.AclJob);
        bool logsIn = !component.IsJob && component.Role is not (ObservedComponent.CertificateManager or "cni");
        if (job is null || !logsIn || component.FindFaultyPod(now) is not { } pod)
        {
            return null;
        }

        // While other Pods have a token, a later Job cannot explain an old fault.
        bool isOlderThanJob = job.Pods.All(attempt => attempt.Created - pod.Since > PodHealth.GracePeriod);
        bool hasOwnCause =
            pod.IsWorking || pod.Kill is not null || !pod.HasStarted || (isOlderThanJob && IsRoleWorking(component));
        bool isOverdue = job.Pods.Any(attempt => now - attempt.Created >= PodHealth.GracePeriod);

        // A Pod that has worked after the last attempt does not need the Job.
        bool hasNeverWorked = job.LivePods.Any() || job.Pods.Any(attempt => attempt.Since >= pod.Since);
        return isOverdue && hasNeverWorked && !hasOwnCause ? job : null;
    }

    private static int GetDependencyPosition(ObservedComponent component) =>
        DependencyOrder.Contains(component.Role)
            ? Array.IndexOf(DependencyOrder, component.Role)
            : DependencyOrder.Length;

    private bool IsRoleWorking(ObservedComponent component) =>
        components.Items.Any(other => other.Role == component.Role && other.WorkingCount > 0);

    private ComponentHealth GetHealth(ObservedComponent component)
    {
        if (component.IsJob)
        {
            return ComponentHealth.Incomplete;
        }

        if (component.Replicas == 0)
        {
            return component.IsStoppedByAccident ? ComponentHealth.Degraded : ComponentHealth.ScaledToZero;
        }

        PodState[] pods = [.. component.LivePods];
        if (!component.LacksPods(now) && !pods.Any(pod => component.HasLastingFault(pod, now)))
        {
            if (component.Error is { IsLasting: true })
            {
                return ComponentHealth.Failing;
            }

            if (pods.Any(static pod => pod.IsApplication && (!pod.IsWorking || pod.HasRecentFault)))
            {
                return ComponentHealth.ApplicationFault;
            }

            if (pods.Any(static pod => pod is { IsApplication: false, Crash: not null }))
            {
                return ComponentHealth.Restarted;
            }

            return component.WorkingCount > 0 ? ComponentHealth.Working : ComponentHealth.Starting;
        }

        if (component.WorkingCount > 0)
        {
            return ComponentHealth.Degraded;
        }

        // An agent in a Pod without a workload is one of many if another agent works.
        bool isOneOfMany = component.Id.Kind == "Pod" && IsRoleWorking(component);
        if (!isOneOfMany)
        {
            return ComponentHealth.Down;
        }

        return pods[0].IsApplication || component.IsOnLostNode(pods[0])
            ? ComponentHealth.ApplicationFault
            : ComponentHealth.Degraded;
    }

    private string?[] DescribeJob(ObservedComponent job, PodState attempt)
    {
        string[] victims =
        [
            .. components
                .Items.Where(item => item.WorkingCount < item.Pods.Count && FindBlockingJob(item) is not null)
                .Select(static item => item.Id.Name),
        ];
        return
        [
            $"The {job.Id} has not completed, so {Phrases.List(victims)} cannot log in.",
            attempt.Problem is null || attempt.HasEnded ? null : attempt.Describe(),
            attempt.Kill is { } kill ? SuggestMoreMemory(kill, job.Role) : null,
            "Correct the cause, delete the Job, and run 'helm upgrade'.",
        ];
    }

    private string?[] DescribeWorkload(ObservedComponent component, PodState? pod)
    {
        if (component.Replicas == 0)
        {
            return component.Id.Kind == "DaemonSet"
                ? [$"The {component.Id} has no Pod, because no node matches its selector and its tolerations."]
                : [$"The {component.Id} is scaled to zero."];
        }

        if (component.CreationFailure is { } failure)
        {
            return [$"The {component.Id} cannot create a Pod: {LogExcerpt.Quote(failure.Message)}"];
        }

        int podCount = Math.Max(component.Replicas ?? 0, component.LivePods.Count());
        string summary =
            $"The {component.Id} has {component.WorkingCount} of {Phrases.Count(podCount, "Pod")} working.";
        if (pod is null)
        {
            return component.Pods.FirstOrDefault(static other => other.IsDeleting) is { } deletedPod
                ? [summary, $"The Pod {deletedPod.Name} is being deleted, and has no replacement."]
                : [summary, "Kubernetes has not created all its Pods."];
        }

        string? exclusion = component.Role.EndsWith("gateway", StringComparison.Ordinal)
            ? components.Injector?.InjectorSettings?.DescribeExclusion(component.Id.Namespace)
            : null;
        return
        [
            summary,
            exclusion is null ? pod.Describe() : $"The injector does not register it. {exclusion}",
            pod.Kill is { } kill && (kill.IsCurrent || pod.IsWorking) ? SuggestMoreMemory(kill, component.Role) : null,
        ];
    }
}
