using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>A container of a server's Pod.</summary>
internal sealed record LogSource(ObservedPod Pod, string Container)
{
    public ContainerStatus Status { get; init; } = ContainerStatus.Missing;

    public bool IsConsul => Container == Pod.Container;

    public string Name => IsConsul ? Pod.Name : $"{Pod.Name}/{Container}";

    public bool IsRunning => Status.IsRunning;

    public bool HasEndedRun => Status.LastEnd is not null;

    public bool HasLog => IsRunning || HasEndedRun;

    /// <summary>Identifies one run of the container.</summary>
    public (string Pod, int Restarts) Run => (Pod.Uid, Status.Restarts);

    /// <summary>Whether this is an init container that Consul waits for.</summary>
    public bool BlocksStart =>
        HasLog && !Pod.Running && Status is { IsInit: true, IsReady: false, End: not { Code: 0 } };

    public static IEnumerable<LogSource> FromPod(JsonElement pod)
    {
        ObservedPod observedPod = WorkloadReader.ParsePod(pod);
        return from container in pod.Items("spec", "initContainers").Concat(pod.Items("spec", "containers"))
            let name = container.Text("name")
            select new LogSource(observedPod, name) { Status = ContainerStatus.Read(pod, name) };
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
