using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Creation;
using ConsulPets.Engine.Creation;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Removes pet sets. Their volumes remain unless you specify -PurgeVolumes.</summary>
[Cmdlet(VerbsCommon.Remove, "ConsulPetSet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(void))]
public sealed class RemoveConsulPetSetCommand : ClusterCmdlet
{
    private PetSetReference? currentSet;

    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference?[]? PetSet { get; set; }

    [Parameter]
    public SwitchParameter KeepPets { get; set; }

    [Parameter]
    public SwitchParameter PurgeVolumes { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    public SwitchParameter Wait { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    protected override object? ErrorTarget => currentSet;

    protected override async Task ProcessAsync()
    {
        if (KeepPets && PurgeVolumes)
        {
            throw ErrorRecords.InvalidArgument(
                "-KeepPets and -PurgeVolumes cannot be used together, because running Pods need their volumes.",
                "Omit one of them.",
                PetSet?.FirstOrDefault()
            );
        }

        (string? context, string? kubeConfig) = (Context, KubeConfig);
        foreach (PetSetReference? petSet in PetSet ?? [null])
        {
            currentSet = petSet;
            Resolver.CheckInput(petSet);

            // Each object brings its own cluster, unless the user specifies one.
            if (string.IsNullOrEmpty(context) && string.IsNullOrEmpty(kubeConfig))
            {
                (Context, KubeConfig) = (petSet?.Context, petSet?.KubeConfig);
            }

            try
            {
                Resolver.UseClusterOfRow(petSet);
                await ReportErrorsAsync(() => RemoveAsync(Resolver.RequirePetSet(petSet)));
            }
            finally
            {
                (Context, KubeConfig) = (context, kubeConfig);
            }
        }
    }

    private async Task RemoveAsync(PetSetReference petSet)
    {
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(cluster, petSet);
        string target = $"{namespaceName}/{petSet.Name}";
        var remover = new PetSetRemover(
            cluster with
            {
                OnWaiting = remainingObjects => ShowProgress($"Removing {target}", $"waiting for {remainingObjects}"),
            }
        );
        RemovalPlan plan = await remover.PlanAsync(namespaceName, petSet.Name, KeepPets, PurgeVolumes, StopToken);
        string[] gitOpsWarnings = plan.Workload is { } set
            ? await CheckControllerAsync(cluster, set, [GitOpsRules.Removal], Force)
            : [];
        string dataNote = plan.Consequence is { } consequence
            ? $"{consequence} {DescribeData(plan)}"
            : DescribeData(plan);
        string serverNote = KeepPets ? "Its Pods continue to run." : "This stops its servers.";
        string question =
            $"Delete pet set '{petSet.Name}' {DescribeLocation(cluster, namespaceName)}? {serverNote} {dataNote}";
        string backups = PurgeVolumes ? await DescribeBackupsAsync(cluster, namespaceName, petSet.Name) : string.Empty;
        string description = $"{TableText.FormatPlan(target, plan.Steps)}\n  {dataNote}{backups}";
        if (
            !await ConfirmAsync(
                description,
                question,
                [.. plan.Copies, .. plan.Leftovers, .. plan.Notes],
                gitOpsWarnings
            )
        )
        {
            return;
        }

        await this.RunWithEventsAsync(cluster, namespaceName, petSet.Name, () =>
            remover.RemoveAsync(plan, Wait, TimeSpan.FromSeconds(TimeoutSeconds), StopToken)
        );
        string removedObjects = (PurgeVolumes.IsPresent, plan.Copies) switch
        {
            (true, []) => $"{target} and its data",
            (true, _) => $"{target} and the volumes of its servers",
            _ => target,
        };
        string[] remainingDataNotes = PurgeVolumes || plan.Claims.Count == 0 ? [.. plan.Copies] : [DescribeData(plan)];
        await NotifyAsync(string.Join(' ', [$"Removed {removedObjects}.", .. remainingDataNotes, .. plan.Leftovers]));
    }

    private string DescribeData(RemovalPlan plan)
    {
        if (plan.Claims.Count == 0)
        {
            return !plan.KeepsPods && plan.Observation is { } set && RemovalRules.LosesDataWithPods(set)
                ? "It has no volumes, so this deletes all its data. It cannot be undone."
                : "It has no volumes.";
        }

        if (PurgeVolumes)
        {
            return $"This deletes all data in {string.Join(", ", plan.Claims)}. It cannot be undone.";
        }

        string[] keptClaims = [.. plan.Claims.Except(plan.LostClaims)];
        string keptNote =
            keptClaims.Length == 0 ? string.Empty : $"The data in {string.Join(", ", keptClaims)} remains.";
        string lostNote =
            plan.LostClaims.Count == 0
                ? string.Empty
                : $"Already marked for deletion: {string.Join(", ", plan.LostClaims)}.";
        return $"{keptNote} {lostNote}".Trim();
    }
}
