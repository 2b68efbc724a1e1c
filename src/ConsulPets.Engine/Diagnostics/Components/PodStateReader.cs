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
        return new PodState(pod.Namespace(), pod.Name(), pod.Uid(), container)
        {
            Problem = problem,
            IsReady = ready.Text("status") == "True",
            HasEnded = pod.Text("status", "phase") is "Succeeded" or "Failed",
            IsDeleting = pod.IsDeleting(),
            Since = readyChanged ?? pod.Created() ?? now,
            Owner = GetOwner(pod),
        };
    }

    /// <summary>Returns why a container other than an init container does not run.</summary>
    public string? DescribeContainerProblem(JsonElement status) =>
        FindContainerProblem(status, blocksStart: false) is { } problem
            ? $"its container '{status.Text("name")}' {problem}"
            : null;

    public static JsonElement FindCondition(JsonElement item, string type) =>
        item.Items("status", "conditions").FirstOrDefault(condition => condition.Text("type") == type);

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
            if (FindContainerProblem(status, blocksStart: isPending) is { } problem)
            {
                return (status.Text("name"), $"its init container '{status.Text("name")}' {problem}");
            }
        }

        foreach (JsonElement status in pod.Items("status", "containerStatuses"))
        {
            if (DescribeContainerProblem(status) is { } problem)
            {
                return (status.Text("name"), problem);
            }
        }

        return (null, null);
    }

    private string? FindContainerProblem(JsonElement status, bool blocksStart)
    {
        if (status.Is("ready"))
        {
            return null;
        }

        DateTimeOffset? startTime = status.Time("state", "running", "startedAt");
        JsonElement termination = status.Find("state", "terminated")
            ?? status.Find("lastState", "terminated")
            ?? default;
        if (termination.Count("exitCode") != 0 && (startTime is null || blocksStart))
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
