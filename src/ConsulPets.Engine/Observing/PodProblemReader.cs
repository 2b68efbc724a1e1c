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
        JsonElement[] init = [.. pod.Items("status", "initContainerStatuses")];
        int pending = Array.FindIndex(init, static status =>
            status.Number("state", "terminated", "exitCode") != 0 && !status.Is("ready")
        );
        if (pending < 0)
        {
            return pod.Items("status", "containerStatuses")
                .Select(Of)
                .FirstOrDefault(static found => found is not null);
        }

        return Of(init[pending]) is { Status: not "PodInitializing" } problem
            ? new($"Init:{problem.Status}", problem.Message)
            : new(
                Invariant($"Init:{pending}/{init.Length}"),
                $"The init container '{init[pending].Text("name")}' has not finished."
            );
    }

    public static IEnumerable<ObservedContainer> Containers(JsonElement pod) =>
        from kind in (string[])["initContainer", "container"]
        from container in pod.Items("spec", $"{kind}s")
        let status = pod.Items("status", $"{kind}Statuses")
            .FirstOrDefault(status => status.Text("name") == container.Text("name"))
        let end = End(status.Find("state", "terminated") ?? status.Find("lastState", "terminated") ?? default)
        select new ObservedContainer(
            container.Text("name"),
            status.Is("ready"),
            status.Time("state", "running", "startedAt"),
            status.Count("restartCount"),
            // Parsing a quantity loads the client library, which would slow down the first command.
            end is { IsOutOfMemory: true }
                ? Quantity.Bytes(container.TextOrNull("resources", "limits", "memory"))
                : null,
            end
        );

    private static ContainerEnd? End(JsonElement end) =>
        end.Time("finishedAt") is { } finished
            ? new(
                end.Count("exitCode"),
                end.Text("reason"),
                finished,
                finished - end.Time("startedAt") ?? TimeSpan.Zero,
                end.Text("reason") is "StartError" or "ContainerCannotRun" ? end.TextOrNull("message") : null
            )
            : null;

    private static PodProblem? Of(JsonElement status)
    {
        JsonElement? ended = status.Find("state", "terminated");
        if ((ended ?? status.Find("state", "waiting")) is not { } state)
        {
            return null;
        }

        string history = (ended ?? status.Find("lastState", "terminated")) is { } exit
            ? Invariant($"exited with code {exit.Count("exitCode")} ({exit.TextOrNull("reason") ?? "Error"})")
            : "has not started";

        // The message of an ended container can be the end of its log, which can contain secrets.
        string detail = ended is null && state.TextOrNull("message") is { } message ? $": {message}" : ".";
        return new(
            state.TextOrNull("reason") ?? (ended is null ? "Waiting" : "Error"),
            $"The container '{status.Text("name")}' {history}{detail}"
        );
    }
}
