using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>A container of a server's Pod.</summary>
internal sealed record LogSource(ObservedPod Pod, string Container, ContainerStatus Status)
{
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
        return from container in pod.AllContainers()
            let name = container.Text("name")
            select new LogSource(observedPod, name, ContainerStatus.Read(pod, name));
    }
}
