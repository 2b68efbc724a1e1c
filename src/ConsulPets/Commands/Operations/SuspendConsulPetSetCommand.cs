using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Stops all servers of a pet set, in an order from which Raft recovers, and records their number.</summary>
[Cmdlet(VerbsLifecycle.Suspend, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class SuspendConsulPetSetCommand : OperationCmdlet
{
    private static readonly OperationTerms Terms = new("Suspending", "Suspended", "suspension");

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        var request = new OperationRequest { Kind = OperationKind.Suspend };
        RolloutPreparer preparer = CreatePreparer(cluster, workload, Terms);
        PreparedRollout rollout = await preparer.PrepareStopAsync(workload, request, StopToken);
        string effect =
            rollout.Observation.Set.NeighborServers > 0
                ? "The servers of the other sets in its Consul cluster continue to run."
                : "Consul is unavailable until you run Resume-ConsulPetSet.";
        await RunAsync(
            cluster,
            preparer,
            rollout,
            Terms,
            $"Stop all servers of {DescribePetSet(cluster, workload)}? {effect}"
        );
    }
}
