using System.Text.Json;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Waits until the Pods of a release that were ready are ready again. Unlike <c>helm --wait</c>, it does not wait for
/// what was broken before, and does not delay the hooks.
/// </summary>
/// <param name="timeout">The longest time in which no further Pod is updated.</param>
internal sealed class ComponentWaiter(ClusterConnection cluster, ReleasePlan plan, TimeSpan timeout)
{
    private readonly ClusterWaiter waiter = new(cluster.Clock, timeout)
    {
        OnWaiting = cluster.OnWaiting,
        PollInterval = static () => TimeSpan.FromMilliseconds(500),
    };

    /// <inheritdoc cref="ReleaseChange.Unready"/>
    public static IReadOnlyDictionary<string, int> FindUnready(ReleasePlan plan)
    {
        if (plan.Release.UnfinishedChange is { } earlierRun)
        {
            return earlierRun.Unready;
        }

        // Without servers, there is no record. What is broken after a failed revision can be its fault.
        bool isAfterFailure = plan.Servers is null && !plan.History.Newest.IsDeployed;
        IEnumerable<KeyValuePair<string, int>> unready =
            from item in plan.Objects
            where IsComponent(item, plan) && item.Live is not null && !isAfterFailure
            let counts = PodCounts.Read(item.Live!.Value)
            where counts.Ready < counts.Desired
            select KeyValuePair.Create(GetKey(item), counts.Ready);
        return unready.ToDictionary();
    }

    /// <exception cref="ConsulPetsException">WaitTimedOut, HelmFailed.</exception>
    public async Task WaitAsync(ReleaseObstacles obstacles, CancellationToken cancellationToken)
    {
        foreach (PlannedObject item in plan.Objects.Where(static item => item is { Target: not null, Hook: null }))
        {
            if (IsComponent(item, plan))
            {
                await WaitForWorkloadAsync(item, cancellationToken);
            }

            // A rollback runs no hook that deletes the chart's Job, and the next upgrade could not change that Job.
            if (item is { Kind: "Job", IsFromChart: true } && plan.Target.RollbackTo is not null)
            {
                await WaitForJobAsync(item, cancellationToken);
                await obstacles.DeleteAsync(item, cancellationToken);
            }
        }
    }

    /// <summary>Returns what a workload still lacks. Null if it is as ready as it was.</summary>
    /// <param name="readyBefore">How many Pods were ready. Null if all were, or if the workload is new.</param>
    internal static string? FindProblem(int? readyBefore, JsonElement workload)
    {
        if (workload.Count("status", "observedGeneration") < workload.Count("metadata", "generation"))
        {
            return "its controller has not seen the change";
        }

        PodCounts now = PodCounts.Read(workload);
        bool wasReady = readyBefore is null;
        int requiredCount = Math.Min(readyBefore ?? now.Desired, now.Desired);
        if (now.Ready < requiredCount)
        {
            return $"{now.Ready} of {now.Desired} Pods are ready";
        }

        bool isPaused =
            PlacementReader.ParseUpdateStrategy(workload).IsOnDelete
            || workload.Count("spec", "updateStrategy", "rollingUpdate", "partition") > 0
            || workload.Is("spec", "paused");
        bool hasOldPods = now.Updated < now.Desired || now.Updated < now.Total;
        return wasReady && hasOldPods && !isPaused ? "its new Pods are not ready yet" : null;
    }

    private static bool IsComponent(PlannedObject item, ReleasePlan plan) =>
        item is { Kind: "Deployment" or "DaemonSet" or "StatefulSet", Target: not null, Hook: null }
        && !item.Is(plan.Servers?.Workload);

    private static string GetKey(PlannedObject item) => $"{item.Kind}/{item.Namespace}/{item.Name}";

    private async Task WaitForWorkloadAsync(PlannedObject item, CancellationToken cancellationToken)
    {
        int? readyBefore = FindUnready(plan).TryGetValue(GetKey(item), out int count) ? count : null;
        int updatedCount = 0;
        int countAtStart;
        string? problem;
        do
        {
            countAtStart = updatedCount;
            problem = await waiter.TryWaitAsync(CheckAsync, cancellationToken);
        } while (problem is not null && updatedCount > Math.Max(countAtStart, 1));

        if (problem is not null)
        {
            throw CreateError(ErrorId.WaitTimedOut, $"The {problem}.");
        }

        async Task<string?> CheckAsync()
        {
            if (await FindAsync(item, cancellationToken) is not { } workload)
            {
                return $"{item} does not exist";
            }

            updatedCount = Math.Max(updatedCount, PodCounts.Read(workload).Updated);
            return FindProblem(readyBefore, workload) is { } reason ? $"{item} is not ready: {reason}" : null;
        }
    }

    private async Task WaitForJobAsync(PlannedObject item, CancellationToken cancellationToken)
    {
        JsonElement? job = null;
        await waiter.WaitAsync(
            async () =>
            {
                job = await FindAsync(item, cancellationToken);
                return job is { } json && !ReleaseObstacles.HasEnded(json) ? $"waiting for the {item}" : null;
            },
            _ => CreateError(ErrorId.WaitTimedOut, $"The {item} has not completed."),
            cancellationToken
        );
        if (job?.Condition("Failed").Text("status") == "True")
        {
            throw CreateError(ErrorId.HelmFailed, $"The {item} has failed.");
        }
    }

    private Task<JsonElement?> FindAsync(PlannedObject item, CancellationToken cancellationToken) =>
        cluster.Api.FindAsync(item.Resource, item.Namespace, item.Name, cancellationToken);

    private ConsulPetsException CreateError(ErrorId errorId, string message) =>
        new(errorId, message, Advice.Run("To find the cause", $"Get-ConsulDiagnostic"), plan.History.FullName)
        {
            HasCause = true,
        };

    // A DaemonSet has other names for the counts than a Deployment or a StatefulSet.
    private sealed record PodCounts(int Desired, int Ready, int Updated, int Total)
    {
        public static PodCounts Read(JsonElement workload) =>
            new(
                workload.Count("spec", "replicas") + workload.Count("status", "desiredNumberScheduled"),
                workload.Count("status", "readyReplicas") + workload.Count("status", "numberReady"),
                workload.Count("status", "updatedReplicas") + workload.Count("status", "updatedNumberScheduled"),
                workload.Count("status", "replicas")
            );
    }
}
