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
        JsonElement[] initStatuses = [.. pod.Items("status", "initContainerStatuses")];
        int pendingIndex = Array.FindIndex(initStatuses, static status =>
            status.Number("state", "terminated", "exitCode") is not 0 && !status.Is("ready")
        );
        if (pendingIndex < 0)
        {
            return pod.Items("status", "containerStatuses")
                .Select(FindContainerProblem)
                .FirstOrDefault(static problem => problem is not null);
        }

        if (FindContainerProblem(initStatuses[pendingIndex]) is { Status: not "PodInitializing" } initProblem)
        {
            return new PodProblem($"Init:{initProblem.Status}", initProblem.Message);
        }

        return new PodProblem(
            Invariant($"Init:{pendingIndex}/{initStatuses.Length}"),
            $"The init container '{initStatuses[pendingIndex].Text("name")}' has not finished."
        );
    }

    public static IEnumerable<ObservedContainer> ParseContainers(JsonElement pod)
    {
        DateTimeOffset podStarted = FindStartTime(pod);
        string[] kinds = ["initContainer", "container"];
        foreach (string kind in kinds)
        {
            foreach (JsonElement container in pod.Items("spec", $"{kind}s"))
            {
                JsonElement status = pod.Items("status", $"{kind}Statuses")
                    .FirstOrDefault(candidate => candidate.Text("name") == container.Text("name"));
                yield return ParseContainer(container, status) with
                {
                    PodStarted = podStarted,
                };
            }
        }
    }

    // The first condition exists since Kubernetes 1.29.
    private static DateTimeOffset FindStartTime(JsonElement pod)
    {
        string[] conditions = ["PodReadyToStartContainers", "Initialized"];
        return conditions.Max(type => pod.Condition(type).Time("lastTransitionTime")) ?? pod.Created() ?? default;
    }

    private static ObservedContainer ParseContainer(JsonElement container, JsonElement status)
    {
        JsonElement? termination = status.Find("state", "terminated") ?? status.Find("lastState", "terminated");
        ContainerTermination? end = ParseTermination(termination ?? default);

        // Parsing a quantity loads the client library, which would slow down the first command.
        long? memoryLimit = end is { IsOutOfMemory: true }
            ? Quantity.ParseBytes(container.TextOrNull("resources", "limits", "memory"))
            : null;
        return new ObservedContainer(
            container.Text("name"),
            status.Is("ready"),
            status.Time("state", "running", "startedAt"),
            status.Count("restartCount"),
            memoryLimit,
            end
        );
    }

    private static ContainerTermination? ParseTermination(JsonElement termination)
    {
        if (termination.Time("finishedAt") is not { } finishedAt)
        {
            return null;
        }

        DateTimeOffset startedAt = termination.Time("startedAt") ?? finishedAt;
        string reason = termination.Text("reason");
        string? message = reason is "StartError" or "ContainerCannotRun" ? termination.TextOrNull("message") : null;
        return new ContainerTermination(
            termination.Count("exitCode"),
            reason,
            finishedAt,
            finishedAt - startedAt,
            message
        );
    }

    private static PodProblem? FindContainerProblem(JsonElement status)
    {
        JsonElement? termination = status.Find("state", "terminated");
        if ((termination ?? status.Find("state", "waiting")) is not { } state)
        {
            return null;
        }

        string history = (termination ?? status.Find("lastState", "terminated")) is { } exit
            ? Invariant($"exited with code {exit.Count("exitCode")} ({exit.TextOrNull("reason") ?? "Error"})")
            : "has not started";

        // The message of an ended container can be the end of its log, which can contain secrets.
        string detail = termination is null && state.TextOrNull("message") is { } message ? $": {message}" : ".";
        return new(
            state.TextOrNull("reason") ?? (termination is null ? "Waiting" : "Error"),
            $"The container '{status.Text("name")}' {history}{detail}"
        );
    }
}
