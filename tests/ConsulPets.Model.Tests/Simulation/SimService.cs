using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Simulation;

/// <summary>
/// The client Service. Its selector outlives the Pods, and each change needs one request for the Pod and one for the
/// Service.
/// </summary>
internal sealed class SimService
{
    public TemporarySelector? Selector { get; set; }

    public bool Selects(SimPod pod)
    {
        if (Selector is null)
        {
            return true;
        }

        return Selector.OnlyServer is null ? !pod.IsOutsideService : pod.Name == Selector.OnlyServer;
    }

    public void Leave(SimPod pod, OperationStep step, bool isKilledBetween)
    {
        pod.IsOutsideService = true;
        if (!isKilledBetween)
        {
            string label = step.OnlyServer is null ? ServiceLabel.Name : TemporarySelector.PodNameLabel;
            Selector = new(
                "consul-client",
                new Dictionary<string, string> { [label] = step.OnlyServer ?? ServiceLabel.ServingValue }
            );
        }
    }

    public void Return(SimPod pod, bool isKilledBetween)
    {
        Selector = null;
        pod.IsOutsideService = isKilledBetween;
    }
}
