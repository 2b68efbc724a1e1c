using System.Management.Automation;
using ConsulPets.Engine.Stale;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <summary>Removes the stale items that Find-StalePet finds.</summary>
[Cmdlet(VerbsCommon.Remove, "StalePet", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(StalePet))]
public sealed class RemoveStalePetCommand : ClusterCmdlet
{
    private readonly List<StalePet> leftovers = [];
    private readonly List<StalePet> removedItems = [];
    private int alreadyRemovedCount;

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
        leftovers.AddRange(InputObject.Where(static item => LeftoverRules.Kinds.Contains(item.Kind)));
        foreach (StalePet item in InputObject.Where(static item => !LeftoverRules.Kinds.Contains(item.Kind)))
        {
            await ReportErrorsAsync(() => RemoveAsync(item));
        }
    }

    /// <summary>
    /// Removes what other Pods have left. There can be thousands of items, so those of a pet set share one observation
    /// and its Events.
    /// </summary>
    protected override async Task EndAsync()
    {
        var leftoversBySet = leftovers.GroupBy(static item =>
            (item.KubeConfig, item.Context, item.Namespace, item.PetSet)
        );
        foreach (IEnumerable<StalePet> items in leftoversBySet)
        {
            IEnumerable<StalePet> services = items.Where(static item => item.Kind == StalePetKind.Service);
            IEnumerable<StalePet> otherItems = items.Where(static item => item.Kind != StalePetKind.Service);
            await ReportErrorsAsync(() => RemoveLeftoversAsync([.. services, .. otherItems]));
        }

        if (removedItems.Count + alreadyRemovedCount > 0 && !PassThru)
        {
            await NotifyAsync(DescribeResult());
        }
    }

    private string DescribeResult()
    {
        string result = "Removed nothing.";
        if (removedItems.Count > 0)
        {
            IEnumerable<string> counts = removedItems
                .GroupBy(static item => item.Kind)
                .Select(static kind => $"{kind.Key}: {kind.Count()}");
            result = $"Removed {Phrases.Count(removedItems.Count, "stale item")} ({string.Join(", ", counts)}).";
        }

        return alreadyRemovedCount == 0
            ? result
            : $"{result} Already gone: {Phrases.Count(alreadyRemovedCount, "item")}.";
    }

    private async Task RemoveLeftoversAsync(StalePet[] items)
    {
        Resolver.UseLocationOf(items[0]);
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(
            items[0].Namespace ?? Resolver.ResolveNamespace(cluster, null),
            items[0].PetSet,
            StopToken
        );
        if (await OnPipelineThreadAsync(IsWhatIf))
        {
            items = await FilterStillStaleAsync(cluster, workload, items);
        }

        var confirmedItems = new List<StalePet>();
        foreach (StalePet item in items)
        {
            string action = $"{item.Kind} {item.Name} from Consul";
            if (
                await ConfirmAsync(
                    $"{workload.FullName}: remove the {action}: {item.Reason}",
                    $"Remove stale {action} of {DescribePetSet(cluster, workload)}? Reason: {item.Reason}."
                )
            )
            {
                confirmedItems.Add(item);
            }
        }

        if (confirmedItems.Count > 0)
        {
            await this.RunWithEventsAsync(
                cluster,
                workload,
                RemoveAllAsync,
                Phrases.Count(confirmedItems.Count, "item")
            );
        }

        async Task RemoveAllAsync()
        {
            PetSetObservation observation = await LeftoverFinder.ObserveAsync(cluster, workload, StopToken);
            var remover = new LeftoverRemover(cluster, observation);
            for (int index = 0; index < confirmedItems.Count; index++)
            {
                StalePet item = confirmedItems[index];
                ShowProgress(
                    $"Removing stale items of {workload.FullName}",
                    $"{item.Kind} {item.Name}",
                    index,
                    confirmedItems.Count
                );
                await ReportErrorsAsync(async () =>
                {
                    bool isRemoved = await remover.RemoveAsync(item, StopToken);
                    await TrackResultAsync(item, isRemoved);
                });
            }
        }
    }

    // A removal checks each item just before it. -WhatIf removes nothing, so it checks them here.
    private async Task<StalePet[]> FilterStillStaleAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        StalePet[] items
    )
    {
        PetSetObservation observation = await LeftoverFinder.ObserveAsync(cluster, workload, StopToken);
        var remover = new LeftoverRemover(cluster, observation);
        var staleItems = new List<StalePet>();
        foreach (StalePet item in items)
        {
            await ReportErrorsAsync(async () =>
            {
                bool exists = await remover.CheckAsync(item, StopToken);
                if (exists)
                {
                    staleItems.Add(item);
                }
                else
                {
                    alreadyRemovedCount++;
                }
            });
        }

        return [.. staleItems];
    }

    private async Task TrackResultAsync(StalePet item, bool isRemoved)
    {
        if (!isRemoved)
        {
            LogVerbose($"'{item.Name}' is already removed.");
            alreadyRemovedCount++;
            return;
        }

        removedItems.Add(item);
        if (PassThru)
        {
            await WriteAsync(item);
        }
    }

    private async Task RemoveAsync(StalePet item)
    {
        Resolver.UseLocationOf(item);
        if (item.Kind == StalePetKind.Volume && !IncludeVolume)
        {
            await WarnAsync($"Volume '{item.Name}' and its data remain. To delete them, use -IncludeVolume.");
            return;
        }

        ClusterConnection cluster = await OpenAsync();
        var remover = new StaleRemover(cluster);
        string namespaceName = item.Namespace ?? Resolver.ResolveNamespace(cluster, null);
        (PetSetObservation observation, ConsulPetPlan plan) = await remover.PlanAsync(item, namespaceName, StopToken);
        plan.Refusal?.Throw(item);
        if (plan.Steps.Count == 0)
        {
            await TrackResultAsync(item, isRemoved: false);
            return;
        }

        string question =
            $"Remove stale {item.Kind} {item.Name} of pet set '{item.PetSet}' "
            + $"{DescribeLocation(cluster, namespaceName)}?";
        if (!await ConfirmAsync(TableText.FormatPlan(plan.Target, plan.Steps), question))
        {
            return;
        }

        ShowProgress($"Removing stale {item.Kind} {item.Name}", "waiting until gossip and Raft agree");
        await this.RunWithEventsAsync(
            cluster,
            observation.Workload,
            () => remover.RemoveAsync(item, observation.Workload, StopToken),
            $"{item.Kind} {item.Name}"
        );
        await TrackResultAsync(item, isRemoved: true);
    }

    // PowerShell would report only that it cannot convert the text.
    private sealed class NotTextAttribute : ArgumentTransformationAttribute
    {
        public override object Transform(EngineIntrinsics engineIntrinsics, object inputData)
        {
            object value = inputData is PSObject wrapper ? wrapper.BaseObject : inputData;
            if (value is not string name)
            {
                return inputData;
            }

            throw new ArgumentException(
                PlainText.Sanitize(
                    "Remove-StalePet needs objects from Find-StalePet, as in: "
                        + $"Find-StalePet {name} | Remove-StalePet"
                )
            );
        }
    }
}
