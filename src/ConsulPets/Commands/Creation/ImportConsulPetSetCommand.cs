using System.Management.Automation;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lets this module manage a pet set that Helm or a person created. No Pod restarts.</summary>
[Cmdlet(VerbsData.Import, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.Medium)]
[OutputType(typeof(ConsulPetSet))]
public sealed class ImportConsulPetSetCommand : OnePetSetCmdlet
{
    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload set) = await OpenPetSetAsync(isReading: false);
        string target = $"{set.Namespace}/{set.Name}";
        var importer = new PetSetImporter(WithProgress(cluster, $"Importing {target}"));
        ImportChanges plan = await importer.PlanAsync(set, StopToken);
        if (plan.IsDone && plan.ManagingTool is null)
        {
            LogVerbose($"{target} is already imported.");
        }
        else
        {
            string note = plan.ManagingTool is null
                ? "No Pod restarts."
                : $"No Pod restarts. The pet set remains managed by {plan.ManagingTool.Name}.";
            string question = $"Import {DescribePetSet(cluster, set)}? {note}";
            string description = $"{TableText.FormatPlan(target, plan.Steps)}\n  {note}";
            bool isImported = await TryChangeAsync(cluster, set, description, question, () =>
                importer.ImportAsync(set, plan, StopToken)
            );
            if (!isImported)
            {
                return;
            }
        }

        PetSetObservation observation = await cluster.Observer.ObserveAgainAsync(set, default, StopToken);
        await WriteAsync(observation.ToPetSet());
    }
}
