using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the status of any Pod says about it.</summary>
internal sealed class PodStateReader(DateTimeOffset now)
{
    private static readonly TimeSpan MaxInitDuration = TimeSpan.FromMinutes(1);

    public PodState Read(JsonElement pod)
    {
        ContainerStatus[] statuses = ContainerStatus.ReadAll(pod);
        (string? container, string? problem) = FindProblem(pod, statuses);
        string? unreadyContainer = statuses.FirstOrDefault(static status => !status.IsReady)?.Name;
        ContainerCrash? crash = FindCrash(pod);
        container ??= unreadyContainer ?? crash?.Container;
        container ??= pod.Items("spec", "containers").FirstOrDefault().Text("name");
        ContainerStatus containerStatus = ContainerStatus.Read(pod, container);
        JsonElement ready = pod.Condition("Ready");
        bool isReady = ready.Text("status") == "True";
        MemoryKill[] kills = [.. statuses.Select(status => FindKill(pod, status)).OfType<MemoryKill>()];

        string? node = pod.TextOrNull("spec", "nodeName");
        bool isOnUnreadyNode = node is not null && pod.IsOnLostNode();
        string? unreadyReason = null;
        if (isOnUnreadyNode)
        {
            unreadyReason = $"Kubernetes has lost contact with its node {node}";
        }
        else if (!isReady && statuses.Length > 0 && unreadyContainer is null)
        {
            unreadyReason = DescribeReadiness(pod, ready);
        }

        DateTimeOffset since = PodHealth.FindStartOfState(
            ready.Time("lastTransitionTime") ?? pod.Created() ?? now,
            containerStatus.RunningSince,
            containerStatus.Restarts
        );
        return new PodState(pod.Namespace(), pod.Name(), pod.Uid(), container)
        {
            Problem = problem,
            Kill = kills.FirstOrDefault(kill => kill.Container == container) ?? kills.FirstOrDefault(),
            Crash = crash,
            HasRestarted = containerStatus.IsRunning && HasCrashed(pod, containerStatus),
            HasStarted = containerStatus.IsRunning || containerStatus.LastEnd is not null,
            IsReady = isReady,
            IsUnschedulable = pod.Condition("PodScheduled").Text("status") == "False",
            IsOnUnreadyNode = isOnUnreadyNode,
            HasUnreadyContainer = unreadyContainer is not null,
            FailsOnlyReadinessProbe = problem is null && FailsOnlyReadinessProbe(pod, statuses),
            UnreadyReason = unreadyReason,
            HasAgent = ComponentDetector.FindAgents(pod).Any(),
            Node = node,
            Address = pod.TextOrNull("status", "podIP"),
            NodeAddress = pod.TextOrNull("status", "hostIP"),
            Created = pod.Created() ?? now,
            HasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed",
            DeletionDeadline = pod.Time("metadata", "deletionTimestamp"),
            Since = since,
            Owner = GetOwner(pod),
        };
    }

    /// <summary>Returns why a container does not run.</summary>
    public string? DescribeContainerProblem(JsonElement pod, ContainerStatus status, bool blocksStart = false) =>
        FindContainerProblem(pod, status, blocksStart) is { } problem
            ? $"its {(status.IsInit ? "init container" : "container")} '{status.Name}' {problem}"
            : null;

    /// <param name="container">Null for any container of the Pod.</param>
    public ContainerCrash? FindCrash(JsonElement pod, string? container = null)
    {
        IEnumerable<ObservedContainer> containers = PodProblemReader
            .ParseContainers(pod)
            .Where(item => container is null || item.Name == container);
        return ContainerCrash.Find(containers, now);
    }

    /// <summary>Returns the last end of a container if it was for lack of memory, and still matters.</summary>
    public MemoryKill? FindKill(JsonElement pod, ContainerStatus status)
    {
        if (status.LastEnd is not { IsOutOfMemory: true } end)
        {
            return null;
        }

        bool isCurrent = !status.IsReady && (!status.IsRunning || HasEndedWithin(end, ContainerCauses.MaxBackOff));
        if (!isCurrent && !HasEndedWithin(end, ContainerCauses.OomKillWindow))
        {
            return null;
        }

        long? limit = Quantity.ParseBytes(pod.Container(status.Name).TextOrNull("resources", "limits", "memory"));
        return new MemoryKill(status.Name, limit, isCurrent);
    }

    private static bool FailsOnlyReadinessProbe(JsonElement pod, ContainerStatus[] statuses)
    {
        ContainerStatus[] unready = [.. statuses.Where(static status => !status.IsReady)];
        return unready.Length > 0 && unready.All(IsStartedApplication);

        bool IsStartedApplication(ContainerStatus status) =>
            status is { IsRunning: true, WaitsForStartupProbe: false }
            && !Sidecars.IsProxy(status.Name)
            && !ComponentDetector.FindAgents(pod).Any(agent => agent.Text("name") == status.Name);
    }

    private static string DescribeReadiness(JsonElement pod, JsonElement ready)
    {
        string? unmetGate = pod.Items("spec", "readinessGates")
            .Select(static gate => gate.Text("conditionType"))
            .FirstOrDefault(type => pod.Condition(type).Text("status") != "True");
        if (unmetGate is not null)
        {
            return $"its readiness gate '{unmetGate}' is not satisfied";
        }

        string? reason = ready.TextOrNull("reason") is { } word ? $" ({PlainText.Sanitize(word)})" : null;
        return $"its condition 'Ready' is {PlainText.Sanitize(ready.TextOrNull("status") ?? "missing")}{reason}";
    }

    private bool HasEndedWithin(ContainerEnd end, TimeSpan window) => end.Finished is { } time && now - time < window;

    // After one exit, a container that runs and is not ready is only starting.
    private bool HasCrashed(JsonElement pod, ContainerStatus status) =>
        FindCrash(pod, status.Name) is { } crash && (status.IsReady || crash.Exits > 1);

    private static WorkloadId GetOwner(JsonElement pod)
    {
        JsonElement owner = pod.Owners().FirstOrDefault();
        string name = owner.TextOrNull("name") ?? pod.Name();
        string? argoHash = pod.TextOrNull("metadata", "labels", "rollouts-pod-template-hash");
        string suffix = "-" + (argoHash ?? pod.Text("metadata", "labels", "pod-template-hash"));
        if (owner.Text("kind") == "ReplicaSet" && name.EndsWith(suffix, StringComparison.Ordinal))
        {
            return new WorkloadId(argoHash is null ? "Deployment" : "Rollout", pod.Namespace(), name[..^suffix.Length]);
        }

        return new WorkloadId(owner.TextOrNull("kind") ?? "Pod", pod.Namespace(), name);
    }

    private (string? Container, string? Problem) FindProblem(JsonElement pod, ContainerStatus[] statuses)
    {
        JsonElement scheduledCondition = pod.Condition("PodScheduled");
        if (scheduledCondition.Text("status") == "False")
        {
            // The rest says that evicting other Pods would not help.
            string[] parts = scheduledCondition
                .Text("message")
                .Split([" no new claims", " preemption:"], StringSplitOptions.None);
            return (null, $"no node accepts it: {parts[0]}");
        }

        bool isPending = pod.Text("status", "phase") == "Pending";
        foreach (ContainerStatus status in statuses)
        {
            if (DescribeContainerProblem(pod, status, blocksStart: isPending && status.IsInit) is { } problem)
            {
                return (status.Name, problem);
            }
        }

        return (null, null);
    }

    private string? FindContainerProblem(JsonElement pod, ContainerStatus status, bool blocksStart)
    {
        if (status.IsReady)
        {
            return null;
        }

        if (FindKill(pod, status) is { IsCurrent: true } kill)
        {
            return $"{kill}";
        }

        DateTimeOffset? startTime = status.RunningSince;
        if (status.LastEnd is { Code: not 0 } end && (startTime is null || blocksStart || HasCrashed(pod, status)))
        {
            return $"fails with exit code {end.Code} ({end.Reason})";
        }

        if (status.WaitingReason is not (null or "PodInitializing" or "ContainerCreating"))
        {
            return $"waits with {status.WaitingReason}";
        }

        bool isOverdue = startTime is not null && now - startTime.Value > MaxInitDuration;
        return blocksStart && isOverdue ? "has not finished after a minute" : null;
    }
}
