using System.Management.Automation;
using ConsulPets.Engine.Raft;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Removes the stale members, Raft peers, and volumes that Find-StalePet finds.</summary>
[Cmdlet(VerbsCommon.Remove, "StalePet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(StalePet))]
public sealed class RemoveStalePetCommand : ClusterCmdlet
{
    /// <summary>Specifies objects from Find-StalePet.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true)]
    [ValidateNotNullOrEmpty]
    public StalePet[] InputObject { get; set; } = [];

    /// <summary>Deletes stale volumes and their data. Without this parameter, the command keeps them and warns.</summary>
    [Parameter]
    public SwitchParameter IncludeVolume { get; set; }

    /// <summary>Returns the removed objects.</summary>
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    /// <inheritdoc/>
    protected override object? ErrorTarget => InputObject;

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        foreach (StalePet stale in InputObject)
        {
            await ReportErrorsAsync(() => RemoveAsync(stale));
        }
    }

    private async Task RemoveAsync(StalePet stale)
    {
        UseLocationOf(stale);
        if (stale.Kind == StalePetKind.Volume && !IncludeVolume)
        {
            await WarnAsync($"Volume '{stale.Name}' and its data remain. To delete them, use -IncludeVolume.");
            return;
        }

        ClusterConnection cluster = await OpenAsync();
        var remover = new StaleRemover(cluster);
        string namespaceName = stale.Namespace ?? NamespaceOf(cluster, null);
        (PetSetObservation observation, ConsulPetPlan plan) = await remover.PlanAsync(stale, namespaceName, StopToken);
        plan.ThrowIfRefused(stale);
        if (plan.Steps.Count == 0)
        {
            Detail($"'{stale.Name}' is already removed.");
            return;
        }

        string question = $"Remove stale {stale.Kind} {stale.Name} of pet set '{stale.PetSet}' {LocationOf(cluster, namespaceName)}?";
        if (!await ConfirmAsync(TableText.Plan(plan.Target, plan.Steps), question))
        {
            return;
        }

        ShowProgress($"Removing stale {stale.Kind} {stale.Name}", "waiting until gossip and Raft agree");
        await this.RecordAsync(cluster, observation.Workload, () => remover.RemoveAsync(stale, observation.Workload, StopToken), $"{stale.Kind} {stale.Name}");
        if (PassThru)
        {
            await WriteAsync(stale);
        }
    }
}
