using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>A container of a server's Pod.</summary>
/// <param name="Status">The status of the container. Undefined until the Pod is on a node.</param>
internal sealed record LogSource(ObservedPod Pod, string Container, bool IsInit, JsonElement Status)
{
    public bool IsConsul => Container == Pod.Container;

    public string Name => IsConsul ? Pod.Name : $"{Pod.Name}/{Container}";

    public bool IsRunning => Status.Find("state", "running") is not null;

    public bool HasEndedRun =>
        (Status.Find("state", "terminated") ?? Status.Find("lastState", "terminated")) is not null;

    public bool HasLog => IsRunning || HasEndedRun;

    /// <summary>Identifies one run of the container.</summary>
    public (string Pod, int Restarts) Run => (Pod.Uid, Status.Count("restartCount"));

    /// <summary>Whether this is an init container that Consul waits for.</summary>
    public bool BlocksStart => IsInit && HasLog && !Pod.Running && !Status.Is("ready") && !HasSucceeded;

    private bool HasSucceeded => Status.Number("state", "terminated", "exitCode") is 0;

    public static IEnumerable<LogSource> FromPod(JsonElement pod)
    {
        ObservedPod observedPod = WorkloadReader.ParsePod(pod);
        return from kind in (string[])["initContainer", "container"]
            from name in pod.Items("spec", $"{kind}s").Select(static container => container.Text("name"))
            let status = pod.Items("status", $"{kind}Statuses").FirstOrDefault(status => status.Text("name") == name)
            select new LogSource(observedPod, name, kind != "container", status);
    }

    /// <summary>
    /// Returns the Pods of a set. The name of their owner decides, because a change of storage replaces the
    /// StatefulSet.
    /// </summary>
    public static async Task<IEnumerable<JsonElement>> ListPodsAsync(
        KubernetesApi api,
        ObservedWorkload set,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            set.Namespace,
            set.Selector,
            null,
            cancellationToken
        );
        return pods.Where(pod => BelongsToSet(pod, set));
    }

    private static bool BelongsToSet(JsonElement pod, ObservedWorkload set)
    {
        if (pod.Owners().Any(owner => owner.Text("name") == set.Name && owner.Text("kind") == $"{set.Kind}"))
        {
            return true;
        }

        return set.Kind == PetSetKind.StatefulSet && PodNaming.ParseOrdinal(pod.Name(), set.Name) is not null;
    }
}
