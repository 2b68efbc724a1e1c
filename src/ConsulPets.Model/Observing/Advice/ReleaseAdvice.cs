using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>Advice for a set that a Helm release has installed.</summary>
internal static class ReleaseAdvice
{
    public const string ChartVariables =
        "Set $chart to the chart of the release, and $version to its installed version.";

    /// <summary>
    /// Returns the release for Update-ConsulRelease and Undo-ConsulRelease. Null if there is none, or if Argo CD or
    /// Flux manages it, because these commands then refuse it.
    /// </summary>
    public static string? FindRelease(ObservedWorkload workload) =>
        workload.GitOpsController is null ? workload.Release : null;

    /// <summary>
    /// Returns the command that takes back a template that is not rolled out yet. Without an operation of this module,
    /// the template of a release is from Helm.
    /// </summary>
    public static Suggestion SuggestRollback(ObservedWorkload workload)
    {
        bool isFromHelm = workload.Operation is null || workload.ReleaseChange is not null;
        return isFromHelm && FindRelease(workload) is { } release
            ? new Suggestion.UndoRelease(release)
            : new Suggestion.Undo();
    }

    /// <summary>Returns the command that runs the chart's Jobs again. It needs <see cref="ChartVariables"/>.</summary>
    public static ShellCommand CreateJobCommand(ObservedWorkload workload, string release)
    {
        // Without a version, Helm would install the newest chart.
        ShellCommand command = $"Update-ConsulRelease {release} -Chart $chart -Version ($version ?? 'unset')";
        if (workload.Partition == 0)
        {
            return command;
        }

        // The release keeps its values, and the chart has no Jobs while they pause the rollout.
        JsonNode values = new JsonObject { ["server.updatePartition"] = 0 };
        return $"{command} -Set {values}";
    }
}
