using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Changes the CPU and memory of a running Consul container.</summary>
internal sealed class PodResourceWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(20);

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
    /// <param name="remind">
    /// Changes the Pod, once a second. The kubelet reports why a resize has failed only when it next looks at the Pod.
    /// </param>
    /// <returns>
    /// Null if it has them. Otherwise ChangeRejected, MemoryLimitTooLow, or PodCommandFailed if a new Pod can have
    /// them.
    /// </returns>
    public async Task<ConsulPetsException?> WaitAsync(
        JsonObject resources,
        Func<int, Task> remind,
        CancellationToken cancellationToken
    )
    {
        long started = cluster.Clock.GetTimestamp();
        int reminders = 0;
        string? problem = null;
        await new ClusterWaiter(cluster.Clock, LongestWait)
        {
            Pause = static () => TimeSpan.FromMilliseconds(50),
        }.TryWaitAsync(
            async () =>
            {
                if (cluster.Clock.GetElapsedTime(started).TotalSeconds >= reminders + 1)
                {
                    await remind(++reminders);
                }

                JsonElement? json = await cluster.Api.FindInListAsync(
                    KubernetesResource.Pods,
                    workload.Namespace,
                    pod.Name,
                    cancellationToken
                );
                problem = json?.Uid() == pod.Uid ? Pending(json.Value, pod.Container) : null;
                return ErrorOf(problem) == ErrorId.PodCommandFailed ? problem : null;
            },
            cancellationToken
        );
        ErrorId error =
            ErrorOf(problem) == ErrorId.ChangeRejected && await FitsOtherNodeAsync(resources, cancellationToken)
                ? ErrorId.PodCommandFailed
                : ErrorOf(problem);
        return problem is null
            ? null
            : new(error, $"The kubelet cannot resize Pod '{pod.Name}': {problem}.", "Check the Pod's node.", pod.Name);
    }

    /// <summary>Returns why a container does not have its resources yet. Null if it has them.</summary>
    private static string? Pending(JsonElement pod, string container)
    {
        JsonElement wanted = pod.Items("spec", "containers").First(one => one.Text("name") == container);
        JsonElement status = pod.Items("status", "containerStatuses")
            .FirstOrDefault(one => one.Text("name") == container);
        if (
            pod.Items("status", "conditions")
                .Where(static one => one.Text("type") is "PodResizePending" or "PodResizeInProgress")
                .ToArray()
            is [var pending, ..]
        )
        {
            // The message can be the answer to an earlier resize.
            bool isCurrent = !(pending.Number("observedGeneration") < pod.Number("metadata", "generation"));
            return (isCurrent ? pending.TextOrNull("message") : null) ?? "the kubelet is resizing it";
        }

        // The runtime rounds a request for CPU, so the kubelet's own record counts.
        Dictionary<string, string> requests = status.Find("allocatedResources") is null
            ? status.Map("resources", "requests")
            : status.Map("allocatedResources");
        return
            Has(requests, wanted.Map("resources", "requests"))
            && Has(status.Map("resources", "limits"), wanted.Map("resources", "limits"))
            ? null
            : "the kubelet has not reported the new resources";

        static bool Has(Dictionary<string, string> found, Dictionary<string, string> amounts) =>
            amounts.All(amount =>
                amount.Key is not ("cpu" or "memory")
                || Quantity.Parse(found.GetValueOrDefault(amount.Key)) == Quantity.Parse(amount.Value)
            );
    }

    private async Task<bool> FitsOtherNodeAsync(JsonObject resources, CancellationToken cancellationToken)
    {
        Dictionary<string, string> requests = JsonSerializer.SerializeToElement(resources).Map("requests");
        IReadOnlyList<JsonElement>? nodes = await cluster.TryAsync("cannot read the nodes", () =>
            cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, cancellationToken)
        );
        return (nodes ?? []).Any(node =>
            node.Name() != pod.Node
            && requests.All(request =>
                Quantity.Parse(node.TextOrNull("status", "allocatable", request.Key)) >= Quantity.Parse(request.Value)
            )
        );
    }

    // The kubelet's reasons do not distinguish these two from a node that is only full, or that cannot resize this kind
    // of Pod.
    private static ErrorId ErrorOf(string? problem) =>
        problem switch
        {
            not null when problem.Contains("below current usage", StringComparison.Ordinal) =>
                ErrorId.MemoryLimitTooLow,
            not null when problem.Contains("didn't have enough capacity", StringComparison.Ordinal) =>
                ErrorId.ChangeRejected,
            _ => ErrorId.PodCommandFailed,
        };
}
