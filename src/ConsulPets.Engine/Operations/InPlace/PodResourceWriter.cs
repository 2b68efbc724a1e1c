using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Changes the CPU and memory of a running Consul container.</summary>
internal sealed class PodResourceWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    // The command makes the kubelet check the Pod once a second, so a resize that takes this long counts as failed.
    private static readonly TimeSpan ResizeTimeout = TimeSpan.FromSeconds(20);

    public string FieldManager { get; init; } = KubernetesApi.FieldManager;

    /// <returns>False if the Pod no longer exists, or if the cluster cannot resize Pods.</returns>
    public async Task<bool> WriteAsync(JsonObject resources, bool dryRun, CancellationToken cancellationToken) =>
        await PatchAsync(resources, dryRun, cancellationToken) is not null;

    /// <returns>The resized Pod. Null if it no longer exists, or if the cluster cannot resize Pods.</returns>
    public Task<JsonElement?> PatchAsync(JsonObject resources, bool dryRun, CancellationToken cancellationToken)
    {
        JsonObject container = resources.DeepClone().AsObject();
        container["name"] = pod.Container;
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = pod.Uid },
            ["spec"] = new JsonObject { ["containers"] = new JsonArray(container) },
        };
        return cluster.Api.TrySetPodResourcesAsync(
            workload.Namespace,
            pod.Name,
            patch,
            FieldManager,
            dryRun,
            cancellationToken
        );
    }

    /// <returns>The update with its obstacle or its rejection. Null if nothing speaks against the resources.</returns>
    /// <exception cref="ConsulPetsException">The refusals that <see cref="PodRefusals"/> classifies.</exception>
    public async Task<ServerUpdate?> DryRunAsync(PodChange change, NodeRoom room, CancellationToken cancellationToken)
    {
        ServerUpdate update = change.Update;
        switch (room)
        {
            case NodeRoom.NoNode:
                return update with { Rejection = $"No node that {pod.Name} can use has enough CPU and memory." };
            case NodeRoom.OtherNode:
                return update with { PodObstacle = "its node is too small for the new requests" };
            case NodeRoom.FutureNode:
                cluster.OnPlanNote?.Invoke(
                    "No node has enough CPU and memory for the new requests. "
                        + "A new Pod stays Pending unless an autoscaler adds a larger node."
                );
                break;
        }

        if (update.Method != UpdateMethod.NewPod)
        {
            bool canResize = await WriteAsync(change.Resources, dryRun: true, cancellationToken);
            return canResize ? null : update with { PodObstacle = "the cluster cannot resize a running Pod" };
        }

        // Another change can move the new Pod to a larger node.
        if (room != NodeRoom.OwnNode && update.NeedsNewPodOnlyForResources)
        {
            await ThrowIfNodeIsTooSmallAsync(change.Resources, cancellationToken);
        }

        return null;
    }

    // Admission knows the node even if the account cannot read it.
    private async Task ThrowIfNodeIsTooSmallAsync(JsonObject resources, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(resources, dryRun: true, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (!exception.EndsCommand && PodRefusals.Classify(exception) != RefusalKind.NodeTooSmall)
        {
            cluster.OnVerbose?.Invoke(
                $"cannot check whether the node of {pod.Name} is large enough: {exception.Message}"
            );
        }
    }

    /// <summary>Waits until the container has the resources of its Pod.</summary>
    /// <param name="touchPod">
    /// Changes the Pod, once a second. The kubelet reports why a resize has failed only when it next looks at the Pod.
    /// </param>
    /// <returns>
    /// Null if it has them. Otherwise ChangeRejected, MemoryLimitTooLow, or PodCommandFailed if a new Pod can have
    /// them.
    /// </returns>
    public async Task<ConsulPetsException?> WaitAsync(Func<int, Task> touchPod, CancellationToken cancellationToken)
    {
        (JsonElement? podJson, ResizeProblem? problem) = await PollAsync(ResizeTimeout, touchPod, cancellationToken);
        if (problem is null)
        {
            return null;
        }

        var roomReader = new NodeRoomReader(cluster, workload, pod) { IsOwnNodeFull = problem.IsNodeFull };
        NodeRoom room = await roomReader.ReadAsync(podJson!.Value, cancellationToken);
        return new ConsulPetsException(
            problem.Classify(room),
            $"The kubelet cannot resize Pod '{pod.Name}': {problem.Message}.",
            Advice.Run("To see the Events of the Pod", $"kubectl describe pod {pod.Name}"),
            pod.Name
        );
    }

    /// <summary>Returns why the container still lacks its resources after a wait. Null if it has them.</summary>
    public async Task<string?> FindDelayAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        (await PollAsync(timeout, static _ => Task.CompletedTask, cancellationToken)).Problem?.Message;

    private async Task<(JsonElement? Pod, ResizeProblem? Problem)> PollAsync(
        TimeSpan timeout,
        Func<int, Task> touchPod,
        CancellationToken cancellationToken
    )
    {
        long startedAt = cluster.Clock.GetTimestamp();
        int touchCount = 0;
        JsonElement? podJson = null;
        ResizeProblem? problem = null;
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            PollInterval = static () => TimeSpan.FromMilliseconds(50),
        };
        await waiter.TryWaitAsync(CheckAsync, cancellationToken);
        return (podJson, problem);

        async Task<string?> CheckAsync()
        {
            if (cluster.Clock.GetElapsedTime(startedAt).TotalSeconds >= touchCount + 1)
            {
                touchCount++;
                await touchPod(touchCount);
            }

            podJson = await cluster.Api.FindInListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                pod.Name,
                cancellationToken
            );
            problem = podJson?.Uid() == pod.Uid ? FindResizeProblem(podJson.Value, pod.Container) : null;
            return problem is { IsFinal: false } ? problem.Message : null;
        }
    }

    /// <summary>Returns why a container does not have its resources yet. Null if it has them.</summary>
    private static ResizeProblem? FindResizeProblem(JsonElement pod, string container)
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
            return message is null
                ? new ResizeProblem("the resize has not ended")
                : new ResizeProblem(message, resizeCondition.Text("reason"));
        }

        // The runtime rounds a request for CPU, so the kubelet's own record counts.
        Dictionary<string, string> requests = status.Find("allocatedResources") is null
            ? status.Map("resources", "requests")
            : status.Map("allocatedResources");
        bool hasRequests = HasAmounts(requests, containerSpec.Map("resources", "requests"));
        bool hasLimits = HasAmounts(status.Map("resources", "limits"), containerSpec.Map("resources", "limits"));
        return hasRequests && hasLimits ? null : new ResizeProblem("it has not reported the new resources");

        static bool HasAmounts(Dictionary<string, string> actualAmounts, Dictionary<string, string> desiredAmounts) =>
            desiredAmounts.All(amount =>
                amount.Key is not ("cpu" or "memory")
                || Quantity.Parse(actualAmounts.GetValueOrDefault(amount.Key)) == Quantity.Parse(amount.Value)
            );
    }
}
