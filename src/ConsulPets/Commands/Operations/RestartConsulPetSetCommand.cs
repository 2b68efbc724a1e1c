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
    /// <summary>Specifies a server to stop after, when it is a healthy voter again. The same command continues from there.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StopAfter { get; set; }

    /// <summary>Restarts unhealthy servers first.</summary>
    [Parameter]
    [Alias("SickFirst")]
    public SwitchParameter UnhealthyFirst { get; set; }

    /// <summary>Restarts Consul inside the running Pods.</summary>
    [Parameter]
    public SwitchParameter InPlace { get; set; }

    private protected override (string Active, string Completed, string Noun) Terms => ("Restarting", "Restarted", "restart");

    private protected override OperationRequest Request(string run) =>
        new()
        {
            Kind = OperationKind.Restart,
            Run = run,
            StopAfter = StopAfter,
            UnhealthyFirst = UnhealthyFirst,
            InPlace = InPlace,
            AcceptChanges = Force,
        };

    private protected override Task<(OperationRequest Operation, OperationWriter Writer)> PrepareAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        string run
    ) =>
        Task.FromResult(
            (Request(run), new OperationWriter(cluster) { ImageChecker = Force ? null : CheckImages(cluster, $"{Terms.Active} {workload.FullName}") })
        );

    private protected override string Question(string petSet, OperationRequest operation, OperationObservation observation)
    {
        string[] servers = [.. Plan(operation, observation).Steps.Select(static step => step.Server).OfType<string>()];
        return $"Restart {string.Join(", ", servers)} of {petSet}, one at a time?{DescribeLeader(observation, servers)}";
    }
}
