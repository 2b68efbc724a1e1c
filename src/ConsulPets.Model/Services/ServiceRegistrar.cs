using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Explains a missing instance with the part of Consul that should register or keep it.</summary>
/// <param name="isSynced">Whether catalog sync registers the service.</param>
internal sealed class ServiceRegistrar(ServiceState service, ObservedComponents components, bool isSynced)
{
    /// <summary>The components that can register the service, and have no working Pod for it or keep failing.</summary>
    public IEnumerable<ObservedComponent> Stopped => components.Items.Where(IsStopped);

    private bool NeedsInjector =>
        service.Catalog.IsInMesh(service.Pods) || service.Pods.Found.Any(static pod => pod.WantsInjection == true);

    /// <summary>Returns a finding that starts with the stopped component. Null if there is none.</summary>
    /// <param name="symptom">The finding without any advice.</param>
    public CheckVerdict? Explain(CheckVerdict symptom)
    {
        ObservedComponent? component = Stopped.FirstOrDefault(static item => item.Replicas != 0)
            ?? Stopped.FirstOrDefault();
        if (component is null)
        {
            return null;
        }

        var faults = new ComponentFaults(components, service.Set.ObservedAt);
        return faults.Describe(component, symptom with { ExplainsRegistrar = true }, FindBrokenAgent(component));
    }

    /// <summary>
    /// Returns which agent has lost the registration of a Pod, and the cure. Null if none is younger than the Pod.
    /// </summary>
    public string? DescribeReplacedAgent()
    {
        foreach (ServicePod pod in service.UnregisteredPods.Where(static pod => pod.IsReady))
        {
            if (!NeedsInjector && !isSynced && FindReplacedAgent(pod.State) is { } agent)
            {
                return $"The {agent} was replaced after {pod} had started, and a new agent knows no earlier "
                    + "registration. If the application registers only at its start, restart the Pod.";
            }
        }

        return null;
    }

    private string? FindReplacedAgent(PodState pod)
    {
        if (pod.HasAgent)
        {
            return null;
        }

        PodState? agent = components
            .Items.Where(IsNodeAgent)
            .SelectMany(static component => component.LivePods)
            .FirstOrDefault(candidate => candidate.Node == pod.Node);
        if (agent is not null)
        {
            return agent.Created > pod.Since ? $"agent {agent.Name}" : null;
        }

        // A server with a volume keeps its registrations.
        ObservedPod? server = service.Set.Pods.FirstOrDefault(server =>
            !server.KeepsData && server.Created > pod.Since
        );
        return server is null || service.Set.HasClientAgents ? null : $"server {server.Name}";
    }

    private static bool IsNodeAgent(ObservedComponent component) =>
        component is { Role: ObservedComponent.Client, Id.Kind: "DaemonSet" };

    // Returns an agent that does not work, on the node of a Pod without an instance.
    private PodState? FindBrokenAgent(ObservedComponent component) =>
        component.LivePods.FirstOrDefault(agent =>
            IsNodeAgent(component)
            && agent is { IsWorking: false, Node: not null }
            && service.UnregisteredPods.Any(pod => pod.State.Node == agent.Node)
        );

    private bool IsStopped(ObservedComponent component)
    {
        if (IsNodeAgent(component))
        {
            return !NeedsInjector
                && !isSynced
                && (component.WorkingCount == 0 || FindBrokenAgent(component) is not null);
        }

        bool canRegister = component.Role switch
        {
            ObservedComponent.Injector => NeedsInjector,
            ObservedComponent.Sync => !NeedsInjector && (isSynced || service.Catalog.Instances.Count == 0),
            _ => false,
        };
        return canRegister && (component is { WorkingCount: 0 } or { Error.IsLasting: true });
    }
}
