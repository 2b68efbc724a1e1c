using System.Text.Json;
using static System.FormattableString;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds the status that <c>kubectl get pods</c> shows. Unlike the phase, it covers evictions, init containers, and
/// sidecars.
/// </summary>
internal static class PodProblemReader
{
    /// <summary>Returns null if neither the Pod nor a container reports a problem.</summary>
    public static PodProblem? Read(JsonElement pod)
    {
        if (pod.TextOrNull("status", "reason") is { } reason)
        {
            return new(reason, pod.TextOrNull("status", "message"));
        }

        // A sidecar is an init container that keeps running.
        ContainerStatus[] statuses = ContainerStatus.ReadAll(pod);
        ContainerStatus[] initStatuses = [.. statuses.Where(static status => status.IsInit)];
        int pendingIndex = Array.FindIndex(initStatuses, static status =>
            status is { IsReady: false, End: not { Code: 0 } }
        );
        if (pendingIndex < 0)
        {
            return statuses.Except(initStatuses).Select(FindContainerProblem).OfType<PodProblem>().FirstOrDefault();
        }

        if (FindContainerProblem(initStatuses[pendingIndex]) is { Status: not "PodInitializing" } initProblem)
        {
            return new PodProblem($"Init:{initProblem.Status}", initProblem.Message);
        }

        return new PodProblem(
            Invariant($"Init:{pendingIndex}/{initStatuses.Length}"),
            $"The init container '{initStatuses[pendingIndex].Name}' has not finished."
        );
    }

    public static IEnumerable<ObservedContainer> ParseContainers(JsonElement pod)
    {
        DateTimeOffset podStarted = FindStartTime(pod);
        return from container in pod.AllContainers()
            let status = ContainerStatus.Read(pod, container.Text("name"))
            select ParseContainer(container, status) with
            {
                PodStarted = podStarted,
            };
    }

    // The first condition exists since Kubernetes 1.29.
    private static DateTimeOffset FindStartTime(JsonElement pod)
    {
        string[] conditions = ["PodReadyToStartContainers", "Initialized"];
        return conditions.Max(type => pod.Condition(type).Time("lastTransitionTime")) ?? pod.Created() ?? default;
    }

    private static ObservedContainer ParseContainer(JsonElement container, ContainerStatus status)
    {
        ContainerTermination? end = ParseTermination(status.LastEnd);

        // Parsing a quantity loads the client library, which would slow down the first command.
        long? memoryLimit = end is { IsOutOfMemory: true }
            ? Quantity.ParseBytes(container.TextOrNull("resources", "limits", "memory"))
            : null;
        return new ObservedContainer(
            container.Text("name"),
            status.IsReady,
            status.RunningSince,
            status.Restarts,
            memoryLimit,
            end
        );
    }

    private static ContainerTermination? ParseTermination(ContainerEnd? end)
    {
        if (end?.Finished is not { } finishedAt)
        {
            return null;
        }

        TimeSpan runTime = finishedAt - (end.Started ?? finishedAt);
        bool hasStartError = end is { Reason: "StartError" or "ContainerCannotRun", Message.Length: > 0 };
        return new ContainerTermination(end.Code, end.Reason, finishedAt, runTime, hasStartError ? end.Message : null);
    }

    private static PodProblem? FindContainerProblem(ContainerStatus status)
    {
        if (status is { End: null, IsWaiting: false })
        {
            return null;
        }

        string history = status.LastEnd is { } exit
            ? Invariant($"exited with code {exit.Code} ({GetReason(exit)})")
            : "has not started";
        if (status.End is { } end)
        {
            return new(GetReason(end), $"The container '{status.Name}' {history}.");
        }

        string detail = status.WaitingMessage is { } message ? $": {message}" : ".";
        return new(status.WaitingReason ?? "Waiting", $"The container '{status.Name}' {history}{detail}");

        static string GetReason(ContainerEnd end) => end.Reason.Length > 0 ? end.Reason : "Error";
    }
}
