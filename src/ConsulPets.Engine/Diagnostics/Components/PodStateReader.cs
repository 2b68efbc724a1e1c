using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the status of any Pod says about it.</summary>
internal sealed class PodStateReader(DateTimeOffset now)
{
    private static readonly TimeSpan MaxInitDuration = TimeSpan.FromMinutes(1);

    public PodState Read(JsonElement pod)
    {
        (string? container, string? problem) = FindProblem(pod);
        JsonElement[] statuses =
        [
            .. pod.Items("status", "initContainerStatuses"),
            .. pod.Items("status", "containerStatuses"),
        ];
        string? unreadyContainer = statuses.FirstOrDefault(static status => !status.Is("ready")).TextOrNull("name");
        ContainerCrash? crash = FindCrash(pod);
        container ??= unreadyContainer ?? crash?.Container;
        container ??= pod.Items("spec", "containers").FirstOrDefault().Text("name");
        JsonElement containerStatus = statuses.FirstOrDefault(status => status.Text("name") == container);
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
            containerStatus.Time("state", "running", "startedAt"),
            containerStatus.Count("restartCount")
        );
        return new PodState(pod.Namespace(), pod.Name(), pod.Uid(), container)
        {
            Problem = problem,
            Kill = kills.FirstOrDefault(kill => kill.Container == container) ?? kills.FirstOrDefault(),
            Crash = crash,
            HasRestarted = containerStatus.Find("state", "running") is not null && HasCrashed(pod, containerStatus),
            HasStarted =
                containerStatus.Find("state", "running") is not null
                || FindTermination(containerStatus).ValueKind == JsonValueKind.Object,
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

    /// <summary>Returns why a container other than an init container does not run.</summary>
    public string? DescribeContainerProblem(JsonElement pod, JsonElement status) =>
        FindContainerProblem(pod, status, blocksStart: false) is { } problem
            ? $"its container '{status.Text("name")}' {problem}"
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
    public MemoryKill? FindKill(JsonElement pod, JsonElement status)
    {
        JsonElement termination = FindTermination(status);
        if (termination.Text("reason") != "OOMKilled")
        {
            return null;
        }

        bool isRunning = status.Find("state", "running") is not null;
        bool isCurrent = !status.Is("ready") && (!isRunning || HasEndedWithin(status, ContainerCauses.MaxBackOff));
        if (!isCurrent && !HasEndedWithin(status, ContainerCauses.OomKillWindow))
        {
            return null;
        }

        string name = status.Text("name");
        JsonElement container = pod.Items("spec", "containers")
            .Concat(pod.Items("spec", "initContainers"))
            .FirstOrDefault(item => item.Text("name") == name);
        long? limit = Quantity.ParseBytes(container.TextOrNull("resources", "limits", "memory"));
        return new MemoryKill(name, limit, isCurrent);
    }

    private static bool FailsOnlyReadinessProbe(JsonElement pod, JsonElement[] statuses)
    {
        JsonElement[] unready = [.. statuses.Where(static status => !status.Is("ready"))];
        return unready.Length > 0 && unready.All(IsStartedApplication);

        // The field 'started' is false until the startup probe passes.
        bool IsStartedApplication(JsonElement status) =>
            status.Find("state", "running") is not null
            && status.Find("started") is not { ValueKind: JsonValueKind.False }
            && !Sidecars.IsProxy(status)
            && !ComponentDetector.FindAgents(pod).Any(agent => agent.Text("name") == status.Text("name"));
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

    private static JsonElement FindTermination(JsonElement status) =>
        status.Find("state", "terminated") ?? status.Find("lastState", "terminated") ?? default;

    private bool HasEndedWithin(JsonElement status, TimeSpan window) =>
        FindTermination(status).Time("finishedAt") is { } endTime && now - endTime < window;

    // After one exit, a container that runs and is not ready is only starting.
    private bool HasCrashed(JsonElement pod, JsonElement status) =>
        FindCrash(pod, status.Text("name")) is { } crash && (status.Is("ready") || crash.Exits > 1);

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

    private (string? Container, string? Problem) FindProblem(JsonElement pod)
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
        foreach (JsonElement status in pod.Items("status", "initContainerStatuses"))
        {
            if (FindContainerProblem(pod, status, blocksStart: isPending) is { } problem)
            {
                return (status.Text("name"), $"its init container '{status.Text("name")}' {problem}");
            }
        }

        foreach (JsonElement status in pod.Items("status", "containerStatuses"))
        {
            if (DescribeContainerProblem(pod, status) is { } problem)
            {
                return (status.Text("name"), problem);
            }
        }

        return (null, null);
    }

    private string? FindContainerProblem(JsonElement pod, JsonElement status, bool blocksStart)
    {
        if (status.Is("ready"))
        {
            return null;
        }

        if (FindKill(pod, status) is { IsCurrent: true } kill)
        {
            return $"{kill}";
        }

        DateTimeOffset? startTime = status.Time("state", "running", "startedAt");
        JsonElement termination = FindTermination(status);
        if (termination.Count("exitCode") != 0 && (startTime is null || blocksStart || HasCrashed(pod, status)))
        {
            return $"fails with exit code {termination.Count("exitCode")} ({termination.Text("reason")})";
        }

        string reason = status.Text("state", "waiting", "reason");
        if (reason is not ("" or "PodInitializing" or "ContainerCreating"))
        {
            return $"waits with {reason}";
        }

        bool isOverdue = startTime is not null && now - startTime.Value > MaxInitDuration;
        return blocksStart && isOverdue ? "has not finished after a minute" : null;
    }
}
