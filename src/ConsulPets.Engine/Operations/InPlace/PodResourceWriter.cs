using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Changes the CPU and memory of a running Consul container.</summary>
internal sealed class PodResourceWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    private static readonly TimeSpan ResizeTimeout = TimeSpan.FromSeconds(20);

    /// <returns>False if the Pod no longer exists, or if the cluster cannot resize Pods.</returns>
    public Task<bool> WriteAsync(JsonObject resources, bool dryRun, CancellationToken cancellationToken)
    {
        JsonObject container = resources.DeepClone().AsObject();
        container["name"] = pod.Container;
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = pod.Uid },
            ["spec"] = new JsonObject { ["containers"] = new JsonArray(container) },
        };
        return cluster.Api.TrySetPodResourcesAsync(workload.Namespace, pod.Name, patch, dryRun, cancellationToken);
    }

    /// <summary>Waits until the container has the resources of its Pod.</summary>
    /// <param name="touchPod">
    /// Changes the Pod, once a second. The kubelet reports why a resize has failed only when it next looks at the Pod.
    /// </param>
    /// <returns>
    /// Null if it has them. Otherwise ChangeRejected, MemoryLimitTooLow, or PodCommandFailed if a new Pod can have
    /// them.
    /// </returns>
    public async Task<ConsulPetsException?> WaitAsync(
        JsonObject resources,
        Func<int, Task> touchPod,
        CancellationToken cancellationToken
    )
    {
        long startedAt = cluster.Clock.GetTimestamp();
        int touchCount = 0;
        string? problem = null;
        var waiter = new ClusterWaiter(cluster.Clock, ResizeTimeout)
        {
            PollInterval = static () => TimeSpan.FromMilliseconds(50),
        };
        await waiter.TryWaitAsync(CheckAsync, cancellationToken);
        if (problem is null)
        {
            return null;
        }

        ErrorId error = ClassifyProblem(problem);
        if (error == ErrorId.ChangeRejected && await FitsOtherNodeAsync(resources, cancellationToken))
        {
            error = ErrorId.PodCommandFailed;
        }

        return new ConsulPetsException(
            error,
            $"The kubelet cannot resize Pod '{pod.Name}': {problem}.",
            "Check the Pod's node.",
            pod.Name
        );

        async Task<string?> CheckAsync()
        {
            if (cluster.Clock.GetElapsedTime(startedAt).TotalSeconds >= touchCount + 1)
            {
                touchCount++;
                await touchPod(touchCount);
            }

            JsonElement? json = await cluster.Api.FindInListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                pod.Name,
                cancellationToken
            );
            problem =
                json is not null && json.Value.Uid() == pod.Uid ? FindResizeProblem(json.Value, pod.Container) : null;
            bool canBeTemporary = ClassifyProblem(problem) == ErrorId.PodCommandFailed;
            return canBeTemporary ? problem : null;
        }
    }

    /// <summary>Returns why a container does not have its resources yet. Null if it has them.</summary>
    private static string? FindResizeProblem(JsonElement pod, string container)
    {
        JsonElement containerSpec = pod.Items("spec", "containers")
            .First(candidate => candidate.Text("name") == container);
        JsonElement status = pod.Items("status", "containerStatuses")
            .FirstOrDefault(candidate => candidate.Text("name") == container);
        JsonElement resizeCondition = pod.Items("status", "conditions")
            .FirstOrDefault(static condition => condition.Text("type") is "PodResizePending" or "PodResizeInProgress");
        if (resizeCondition.ValueKind != JsonValueKind.Undefined)
        {
            // The message can be the answer to an earlier resize.
            long? observedGeneration = resizeCondition.Number("observedGeneration");
            long? generation = pod.Number("metadata", "generation");
            bool isOutdated =
                observedGeneration is not null && generation is not null && observedGeneration.Value < generation.Value;
            string? message = isOutdated ? null : resizeCondition.TextOrNull("message");
            return message ?? "the kubelet is resizing it";
        }

        // The runtime rounds a request for CPU, so the kubelet's own record counts.
        Dictionary<string, string> requests = status.Find("allocatedResources") is null
            ? status.Map("resources", "requests")
            : status.Map("allocatedResources");
        bool hasRequests = HasAmounts(requests, containerSpec.Map("resources", "requests"));
        bool hasLimits = HasAmounts(status.Map("resources", "limits"), containerSpec.Map("resources", "limits"));
        return hasRequests && hasLimits ? null : "the kubelet has not reported the new resources";

        static bool HasAmounts(Dictionary<string, string> actualAmounts, Dictionary<string, string> desiredAmounts) =>
            desiredAmounts.All(amount =>
                amount.Key is not ("cpu" or "memory")
                || Quantity.Parse(actualAmounts.GetValueOrDefault(amount.Key)) == Quantity.Parse(amount.Value)
            );
    }

    private async Task<bool> FitsOtherNodeAsync(JsonObject resources, CancellationToken cancellationToken)
    {
        Dictionary<string, string> requests = JsonSerializer.SerializeToElement(resources).Map("resources", "requests");
        IReadOnlyList<JsonElement>? nodes = await cluster.TryAsync("cannot read the nodes", () =>
            cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, cancellationToken)
        );
        if (nodes is null)
        {
            return false;
        }

        return nodes
            .Where(node => node.Name() != pod.Node)
            .Any(node => requests.All(request => CanAllocate(node, request.Key, request.Value)));
    }

    private static bool CanAllocate(JsonElement node, string resource, string quantity)
    {
        decimal? capacity = Quantity.Parse(node.TextOrNull("status", "allocatable", resource));
        decimal? request = Quantity.Parse(quantity);
        return capacity is not null && request is not null && capacity.Value >= request.Value;
    }

    // The kubelet's reasons do not distinguish these two from a node that is only full, or that cannot resize this kind
    // of Pod.
    private static ErrorId ClassifyProblem(string? problem) =>
        problem switch
        {
            not null when problem.Contains("below current usage", StringComparison.Ordinal) =>
                ErrorId.MemoryLimitTooLow,
            not null when problem.Contains("didn't have enough capacity", StringComparison.Ordinal) =>
                ErrorId.ChangeRejected,
            _ => ErrorId.PodCommandFailed,
        };
}
