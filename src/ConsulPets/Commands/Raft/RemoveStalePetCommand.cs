using System.Management.Automation;
using ConsulPets.Engine.Leftovers;
using ConsulPets.Engine.Raft;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Leftovers;

namespace ConsulPets.Commands;

/// <summary>Removes the stale items that Find-StalePet finds.</summary>
[Cmdlet(VerbsCommon.Remove, "StalePet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(StalePet))]
public sealed class RemoveStalePetCommand : ClusterCmdlet
{
    private readonly List<StalePet> leftovers = [];
    private readonly List<StalePet> removed = [];
    private int gone;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true)]
    [ValidateNotNullOrEmpty]
    [NotText]
    public StalePet[] InputObject { get; set; } = [];

    [Parameter]
    public SwitchParameter IncludeVolume { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => InputObject;

    protected override async Task ProcessAsync()
    {
        leftovers.AddRange(InputObject.Where(static stale => LeftoverRules.Kinds.Contains(stale.Kind)));
        foreach (StalePet stale in InputObject.Where(static stale => !LeftoverRules.Kinds.Contains(stale.Kind)))
        {
            await ReportErrorsAsync(() => RemoveAsync(stale));
        }
    }

    /// <summary>
    /// Removes what other Pods have left. There can be thousands of items, so those of a pet set share one observation
    /// and its Events.
    /// </summary>
    protected override async Task EndAsync()
    {
        foreach (
            IGrouping<object, StalePet> set in leftovers.GroupBy(static stale =>
                (object)(stale.KubeConfig, stale.Context, stale.Namespace, stale.PetSet)
            )
        )
        {
            await ReportErrorsAsync(() =>
                RemoveLeftoversAsync([.. set.OrderBy(static stale => stale.Kind != StalePetKind.Service)])
            );
        }

        if (removed.Count + gone > 0 && !PassThru)
        {
            string kinds = string.Join(
                ", ",
                removed.GroupBy(static stale => stale.Kind).Select(static kind => $"{kind.Key}: {kind.Count()}")
            );
            string? already = gone == 0 ? null : $" Already gone: {Phrases.Count(gone, "item")}.";
            await NotifyAsync(
                "Removed "
                    + $"{(removed.Count == 0 ? "nothing" : $"{Phrases.Count(removed.Count, "stale item")} ({kinds})")}.{already}"
            );
        }
    }

    private async Task RemoveLeftoversAsync(StalePet[] items)
    {
        UseLocationOf(items[0]);
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(
            items[0].Namespace ?? NamespaceOf(cluster, null),
            items[0].PetSet,
            StopToken
        );
        var confirmed = new List<StalePet>();
        foreach (
            StalePet stale in await OnPipelineThreadAsync(IsWhatIf)
                ? await StillStaleAsync(cluster, workload, items)
                : items
        )
        {
            string action = $"{stale.Kind} {stale.Name} from Consul";
            if (
                await ConfirmAsync(
                    $"{workload.FullName}: remove the {action}: {stale.Reason}",
                    $"Remove stale {action} of {Describe(cluster, workload)}? Reason: {stale.Reason}."
                )
            )
            {
                confirmed.Add(stale);
            }
        }

        await (
            confirmed.Count == 0
                ? Task.CompletedTask
                : this.RecordAsync(cluster, workload, RemoveAllAsync, Phrases.Count(confirmed.Count, "item"))
        );

        async Task RemoveAllAsync()
        {
            var remover = new LeftoverRemover(cluster, await LeftoverFinder.ObserveAsync(cluster, workload, StopToken));
            for (int done = 0; done < confirmed.Count; done++)
            {
                StalePet stale = confirmed[done];
                ShowProgress(
                    $"Removing stale items of {workload.FullName}",
                    $"{stale.Kind} {stale.Name}",
                    done,
                    confirmed.Count
                );
                await ReportErrorsAsync(async () =>
                    await CountAsync(stale, await remover.RemoveAsync(stale, StopToken))
                );
            }
        }
    }

    // A removal checks each item just before it. -WhatIf removes nothing, so it checks them here.
    private async Task<StalePet[]> StillStaleAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        StalePet[] items
    )
    {
        var remover = new LeftoverRemover(cluster, await LeftoverFinder.ObserveAsync(cluster, workload, StopToken));
        var still = new List<StalePet>();
        foreach (StalePet stale in items)
        {
            await ReportErrorsAsync(async () =>
            {
                bool exists = await remover.CheckAsync(stale, StopToken);
                still.AddRange(exists ? [stale] : []);
                gone += exists ? 0 : 1;
            });
        }

        return [.. still];
    }

    private async Task CountAsync(StalePet stale, bool isRemoved)
    {
        if (!isRemoved)
        {
            Detail($"'{stale.Name}' is already removed.");
            gone++;
            return;
        }

        removed.Add(stale);
        if (PassThru)
        {
            await WriteAsync(stale);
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
        plan.Refusal?.Throw(stale);
        if (plan.Steps.Count == 0)
        {
            await CountAsync(stale, isRemoved: false);
            return;
        }

        string question =
            $"Remove stale {stale.Kind} {stale.Name} of pet set '{stale.PetSet}' {LocationOf(cluster, namespaceName)}?";
        if (!await ConfirmAsync(TableText.Plan(plan.Target, plan.Steps), question))
        {
            return;
        }

        ShowProgress($"Removing stale {stale.Kind} {stale.Name}", "waiting until gossip and Raft agree");
        await this.RecordAsync(
            cluster,
            observation.Workload,
            () => remover.RemoveAsync(stale, observation.Workload, StopToken),
            $"{stale.Kind} {stale.Name}"
        );
        await CountAsync(stale, isRemoved: true);
    }

    // PowerShell would report only that it cannot convert the text.
    private sealed class NotTextAttribute : ArgumentTransformationAttribute
    {
        public override object Transform(EngineIntrinsics engineIntrinsics, object inputData) =>
            (inputData is PSObject wrapped ? wrapped.BaseObject : inputData) is string name
                ? throw new ArgumentException(
                    PlainText.Of(
                        "Remove-StalePet needs objects from Find-StalePet, as in: "
                            + $"Find-StalePet {name} | Remove-StalePet"
                    )
                )
                : inputData;
    }
}
