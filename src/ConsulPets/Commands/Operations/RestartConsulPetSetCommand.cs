using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Restarts all servers of a pet set, one at a time.</summary>
[Cmdlet(VerbsLifecycle.Restart, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class RestartConsulPetSetCommand : OperationCmdlet
{
    private static readonly OperationTerms Terms = new("Restarting", "Restarted", "restart");

    [Parameter]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StopAfter { get; set; }

    [Parameter]
    public SwitchParameter UnhealthyFirst { get; set; }

    [Parameter]
    public SwitchParameter InPlace { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        var request = new OperationRequest
        {
            Kind = OperationKind.Restart,
            StopAfter = StopAfter,
            UnhealthyFirst = UnhealthyFirst,
            InPlace = InPlace,
        };
        RolloutPreparer preparer = CreatePreparer(cluster, workload, Terms);
        PreparedRollout rollout = await preparer.PrepareStopAsync(workload, request, StopToken);
        string[] servers =
        [
            .. rollout.Plan(rollout.Observation).Steps.Select(static step => step.Server).OfType<string>().Distinct(),
        ];
        string question =
            $"Restart {string.Join(", ", servers)} of {DescribePetSet(cluster, workload)}, "
            + $"one at a time?{DescribeLeader(rollout.Observation, servers)}";
        await RunAsync(cluster, preparer, rollout, Terms, question);
    }
}
