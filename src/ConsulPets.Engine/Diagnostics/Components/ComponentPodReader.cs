using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads a Pod of the Helm release of a set, or a Pod with a client agent.</summary>
internal sealed class ComponentPodReader(PetSetObservation set)
{
    private readonly ComponentDetector detector = new(set.Workload);
    private readonly PodStateReader stateReader = new(set.ObservedAt);
    private readonly AgentPodRules agentRules = new(set);

    public ComponentPod Read(JsonElement pod) => Read(pod, []);

    /// <param name="services">The Services of its namespace, which show whether other Pods use its agent.</param>
    public ComponentPod Read(JsonElement pod, IEnumerable<JsonElement> services)
    {
        PodState state = stateReader.Read(pod);
        if (detector.FindAgentContainer(pod) is { } name)
        {
            state = agentRules.Evaluate(state, ReadAgent(pod, name, services));
        }

        string role = detector.IsInRelease(pod) ? ComponentDetector.GetRole(pod) : ObservedComponent.Client;
        return new ComponentPod(state, role, HasSucceeded: pod.Text("status", "phase") == "Succeeded")
        {
            InjectorSettings = role == ObservedComponent.Injector ? MeshPodReader.ReadInjectorSettings(pod) : null,
        };
    }

    /// <summary>Returns whether a Pod has a fault that is one of Consul only if a Service leads to its agent.</summary>
    public bool NeedsServices(JsonElement pod, PodState state)
    {
        if (state.Purpose == AgentPodPurpose.Agent || state.IsDeleting)
        {
            return false;
        }

        PodState[] agentAndPod = [state, stateReader.Read(pod)];
        return agentAndPod.Any(part => PodHealth.HasLastingFault(part, hasWorkingPeer: false, set.ObservedAt));
    }

    private AgentContainer ReadAgent(JsonElement pod, string name, IEnumerable<JsonElement> services)
    {
        List<string> addresses =
        [
            pod.Text("status", "podIP"),
            .. pod.Items("status", "podIPs").Select(static address => address.Text("ip")),
        ];
        JsonElement container = pod.Container(name);
        if (container.Items("ports").Any(static port => port.Count("hostPort") > 0))
        {
            addresses.Add(pod.Text("status", "hostIP"));
        }

        ContainerStatus status = ContainerStatus.Read(pod, name);
        bool sharesPod = !detector.IsInRelease(pod) && pod.Items("spec", "containers").Count() > 1;
        return new AgentContainer(name, addresses)
        {
            IsRunning = status.IsRunning,
            IsReady = status.IsReady,
            Problem = stateReader.DescribeContainerProblem(pod, status),
            Kill = stateReader.FindKill(pod, status),
            Crash = stateReader.FindCrash(pod, name),
            SharedPod = sharesPod ? AgentPodSpecReader.Read(pod, container, services) : null,
        };
    }
}
