using ConsulPets.Engine.Stale;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Stale;

namespace ConsulPets.Commands;

/// <content>Lists the stale items of a pet set, asks once, and removes them.</content>
public sealed partial class RemoveStalePetCommand
{
    private readonly List<StalePet> removedItems = [];
    private int alreadyRemovedCount;

    private async Task RemoveAsync(List<StalePet> items)
    {
        (ClusterConnection cluster, ObservedWorkload set) = await OpenSetAsync(items[0], items[0].PetSet);
        ILookup<bool, StalePet> isLeftover = items.ToLookup(static item => LeftoverRules.Kinds.Contains(item.Kind));
        (List<StalePet> serverItems, List<ConsulPetStep> steps) = await PlanServerItemsAsync(
            cluster,
            set,
            isLeftover[false]
        );

        // A node can be removed only after its services.
        List<StalePet> leftovers =
        [
            .. isLeftover[true].OrderBy(static item => item.Kind == StalePetKind.Service ? 0 : 1),
        ];
        if (leftovers.Count > 0 && await OnPipelineThreadAsync(IsWhatIf))
        {
            leftovers = await FilterStillStaleAsync(cluster, set, leftovers);
        }

        steps.AddRange(
            leftovers.Select(static item => new ConsulPetStep($"remove the {item.Kind}", item.Name, item.Reason))
        );
        if (steps.Count == 0)
        {
            return;
        }

        string count = Phrases.Count(serverItems.Count + leftovers.Count, "stale item");
        string question = TableText.FormatPlan($"Remove {count} of {DescribePetSet(cluster, set)}?", steps);
        if (!await ConfirmAsync(TableText.FormatPlan(set.FullName, steps), question))
        {
            return;
        }

        foreach (StalePet item in serverItems)
        {
            await ReportErrorsAsync(() => RemoveServerItemAsync(cluster, set, item));
        }

        // There can be thousands of these items, so they share one observation and its Events.
        if (leftovers.Count > 0)
        {
            await this.RunWithEventsAsync(
                cluster,
                set,
                () => RemoveLeftoversAsync(cluster, set, leftovers),
                Phrases.Count(leftovers.Count, "item")
            );
        }
    }

    /// <summary>Returns the items that can be removed, with their steps, and reports the other items.</summary>
    private async Task<(List<StalePet> Items, List<ConsulPetStep> Steps)> PlanServerItemsAsync(
        ClusterConnection cluster,
        ObservedWorkload set,
        IEnumerable<StalePet> items
    )
    {
        List<StalePet> removableItems = [];
        PetSetObservation? observation = null;
        foreach (StalePet item in items)
        {
            await ReportErrorsAsync(() => PlanAsync(item));
        }

        return (removableItems, observation is null ? [] : RemoveStalePlanner.ListSteps(removableItems, observation));

        async Task PlanAsync(StalePet item)
        {
            if (item.Kind == StalePetKind.Volume && !IncludeVolume)
            {
                await WarnAsync($"Volume '{item.Name}' and its data remain. To delete them, use -IncludeVolume.");
                return;
            }

            (observation, ConsulPetPlan plan) = await new StaleRemover(cluster).PlanAsync(item, set, StopToken);
            plan.Refusal?.Throw(item);
            if (plan.Steps.Count == 0)
            {
                await TrackResultAsync(item, isRemoved: false);
                return;
            }

            removableItems.Add(item);
        }
    }

    // A removal checks each item just before it. -WhatIf removes nothing, so it checks them here.
    private async Task<List<StalePet>> FilterStillStaleAsync(
        ClusterConnection cluster,
        ObservedWorkload set,
        List<StalePet> items
    )
    {
        PetSetObservation observation = await LeftoverFinder.ObserveAsync(cluster, set, StopToken);
        var remover = new LeftoverRemover(cluster, observation);
        List<StalePet> remainingItems = [];
        foreach (StalePet item in items)
        {
            await ReportErrorsAsync(async () =>
            {
                bool exists = await remover.CheckAsync(item, StopToken);
                if (exists)
                {
                    remainingItems.Add(item);
                }
                else
                {
                    alreadyRemovedCount++;
                }
            });
        }

        return remainingItems;
    }

    private async Task RemoveServerItemAsync(ClusterConnection cluster, ObservedWorkload set, StalePet item)
    {
        ShowProgress($"Removing stale {item.Kind} {item.Name}", "waiting until gossip and Raft agree");
        await this.RunWithEventsAsync(
            cluster,
            set,
            () => new StaleRemover(cluster).RemoveAsync(item, set, StopToken),
            $"{item.Kind} {item.Name}"
        );
        await TrackResultAsync(item, isRemoved: true);
    }

    private async Task RemoveLeftoversAsync(ClusterConnection cluster, ObservedWorkload set, List<StalePet> items)
    {
        PetSetObservation observation = await LeftoverFinder.ObserveAsync(cluster, set, StopToken);
        var remover = new LeftoverRemover(cluster, observation);
        for (int index = 0; index < items.Count; index++)
        {
            StalePet item = items[index];
            ShowProgress($"Removing stale items of {set.FullName}", $"{item.Kind} {item.Name}", index, items.Count);
            await ReportErrorsAsync(async () =>
            {
                bool isRemoved = await remover.RemoveAsync(item, StopToken);
                await TrackResultAsync(item, isRemoved);
            });
        }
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
}
