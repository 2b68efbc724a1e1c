using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the status of any Pod says about it.</summary>
internal sealed class PodStateReader(DateTimeOffset now)
{
    // The kubelet's pauses before this many restarts add up to more than two minutes.
    private const int CrashLoopRestarts = 5;

    private static readonly TimeSpan MaxInitDuration = TimeSpan.FromMinutes(1);

    public PodState Read(JsonElement pod)
    {
        (string? container, string? problem) = FindProblem(pod);
        JsonElement[] statuses =
        [
            .. pod.Items("status", "initContainerStatuses"),
            .. pod.Items("status", "containerStatuses"),
        ];
        container ??= statuses.FirstOrDefault(static status => !status.Is("ready")).TextOrNull("name");
        container ??= pod.Items("spec", "containers").FirstOrDefault().Text("name");
        JsonElement containerStatus = statuses.FirstOrDefault(status => status.Text("name") == container);
        JsonElement ready = FindCondition(pod, "Ready");

        // Without a readiness probe, a container that keeps crashing is ready for a moment after each start.
        bool keepsCrashing =
            problem is not null
            && containerStatus.Count("restartCount") >= CrashLoopRestarts
            && WasLastRunShort(containerStatus);
        DateTimeOffset? readyChanged = keepsCrashing ? null : ready.Time("lastTransitionTime");
        bool isReady = ready.Text("status") == "True";
        MemoryKill[] kills = [.. statuses.Select(status => FindKill(pod, status)).OfType<MemoryKill>()];

        // The control plane marks the Pods of a lost node as not ready, and leaves the status of their containers.
        string? node = pod.TextOrNull("spec", "nodeName");
        bool hasStaleStatus = !isReady && pod.Items("status", "containerStatuses").All(static item => item.Is("ready"));
        return new PodState(pod.Namespace(), pod.Name(), pod.Uid(), container)
        {
            Problem = problem,
            Kill = kills.FirstOrDefault(kill => kill.Container == container) ?? kills.FirstOrDefault(),
            HasRestarted = IsBetweenCrashes(containerStatus),
            HasStarted =
                containerStatus.Find("state", "running") is not null
                || FindTermination(containerStatus).ValueKind == JsonValueKind.Object,
            IsReady = isReady,
            IsUnschedulable = FindCondition(pod, "PodScheduled").Text("status") == "False",
            IsOnUnreadyNode = node is not null && hasStaleStatus,
            HasAgent = ComponentDetector.HasAgent(pod),
            Node = node,
            Address = pod.TextOrNull("status", "podIP"),
            NodeAddress = pod.TextOrNull("status", "hostIP"),
            Created = pod.Created() ?? now,
            HasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed",
            IsDeleting = pod.IsDeleting(),
            Since = readyChanged ?? pod.Created() ?? now,
            Owner = GetOwner(pod),
        };
    }

    /// <summary>Returns why a container other than an init container does not run.</summary>
    public string? DescribeContainerProblem(JsonElement pod, JsonElement status) =>
        FindContainerProblem(pod, status, blocksStart: false) is { } problem
            ? $"its container '{status.Text("name")}' {problem}"
            : null;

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

    public static JsonElement FindCondition(JsonElement item, string type) =>
        item.Items("status", "conditions").FirstOrDefault(condition => condition.Text("type") == type);

    private static JsonElement FindTermination(JsonElement status) =>
        status.Find("state", "terminated") ?? status.Find("lastState", "terminated") ?? default;

    private bool HasEndedWithin(JsonElement status, TimeSpan window) =>
        FindTermination(status).Time("finishedAt") is { } endTime && now - endTime < window;

    private bool IsBetweenCrashes(JsonElement status) =>
        !status.Is("ready")
        && status.Find("state", "running") is not null
        && status.Count("restartCount") >= 2
        && FindTermination(status).Count("exitCode") != 0
        && HasEndedWithin(status, ContainerCauses.MaxBackOff);

    private static bool WasLastRunShort(JsonElement status) =>
        status.Time("lastState", "terminated", "startedAt") is { } startTime
        && status.Time("lastState", "terminated", "finishedAt") is { } endTime
        && endTime - startTime < ObservedComponent.GracePeriod;

    private static WorkloadId GetOwner(JsonElement pod)
    {
        JsonElement owner = pod.Owners().FirstOrDefault();
        string name = owner.TextOrNull("name") ?? pod.Name();
        string suffix = "-" + pod.Text("metadata", "labels", "pod-template-hash");
        if (owner.Text("kind") == "ReplicaSet" && name.EndsWith(suffix, StringComparison.Ordinal))
        {
            return new WorkloadId("Deployment", pod.Namespace(), name[..^suffix.Length]);
        }

        return new WorkloadId(owner.TextOrNull("kind") ?? "Pod", pod.Namespace(), name);
    }

    private (string? Container, string? Problem) FindProblem(JsonElement pod)
    {
        JsonElement scheduledCondition = FindCondition(pod, "PodScheduled");
        if (scheduledCondition.Text("status") == "False")
        {
            return (null, $"no node accepts it: {scheduledCondition.Text("message")}");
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
        if (termination.Count("exitCode") != 0 && (startTime is null || blocksStart || IsBetweenCrashes(status)))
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
