using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Tries a Consul image with the configuration of a pet set and a copy of its data.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulUpgrade")]
[OutputType(typeof(ConsulPetSetCheck), typeof(bool))]
public sealed class TestConsulUpgradeCommand : OnePetSetCmdlet
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow(IsGateArgument = true)]
    public override PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, Position = 1)]
    [ArgumentCompleter(typeof(ImageCompleter))]
    [AllowNull]
    [AllowEmptyString]
    [ValidateGateArgument]
    public string Image { get; set; } = string.Empty;

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    private protected override bool IsGate => Quiet;

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        if (!Quiet)
        {
            await WarnAboutBareVersionAsync(Image, workload.Image);
        }

        cluster = WithProgress(cluster, $"Trying {Image} for {workload.FullName}");
        ConsulPetSetCheck[] checks = [];
        await new StepRunner(cluster, workload, "The test of an upgrade of").RunAsync(
            async cancellationToken =>
            {
                PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
                UpgradeDryRun dryRun = await new UpgradeTester(cluster, set, Image, cancellationToken).TestAsync();
                checks =
                [
                    .. UpgradeChecks
                        .Evaluate(dryRun)
                        .Select(check => PetSetChecks.CreateResult(check.Name, check.Verdict, set)),
                ];
            },
            StopToken
        );
        if (Quiet)
        {
            await AnswerAsync(PetSetChecks.IsSuccess(checks));
        }
        else
        {
            await WriteAllAsync(checks);
        }
    }
}
