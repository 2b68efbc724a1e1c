using System.Text.Json.Nodes;
using static ConsulPets.Snapshots.IntentionJson;

namespace ConsulPets.Snapshots;

/// <summary>
/// Decides how the selected intentions of one destination are written back, so that its other intentions stay as they
/// are.
/// </summary>
internal static class IntentionRestoreRules
{
    /// <param name="hasEntries">Whether the set stores intentions as config entries.</param>
    public static EntryPlan Plan(SavedEntry savedEntry, JsonObject? currentEntry, bool hasEntries)
    {
        JsonObject[] selectedSources =
        [
            .. GetSources(savedEntry.Entry)
                .Where(source => savedEntry.Selected.Contains(GetIntentionName(savedEntry, source))),
        ];
        var identities = selectedSources.Select(GetIdentity).ToHashSet();
        JsonObject[] otherSources =
        [
            .. GetSources(currentEntry).Where(source => !identities.Contains(GetIdentity(source))),
        ];
        if (
            otherSources.Length > 0
            && !EntryJson.HasSameContent(GetJwtRequirement(savedEntry.Entry), GetJwtRequirement(currentEntry!))
        )
        {
            (string, string) problem = (
                $"the field 'JWT' of '{Kind}/{savedEntry.Name}' differs from the snapshot, "
                    + "and also applies to intentions that you did not select",
                "To keep the other intentions, set that field as it is in the snapshot. "
                    + "Or select all intentions of the service, and delete those that were added, whose rules are lost."
            );
            EntryItem[] items =
            [
                .. selectedSources.Select(source =>
                    CreateItem(savedEntry, source, KeyState.Unsupported) with
                    {
                        Problem = problem,
                    }
                ),
            ];
            return new EntryPlan(items, Writes: []);
        }

        // A write of the config entry would remove the IDs of all its intentions, which clients such as Terraform
        // remember.
        bool keepsIds = GetSources(currentEntry).All(HasId) && (otherSources.Length > 0 || selectedSources.All(HasId));
        bool writesById = !hasEntries || (keepsIds && selectedSources.All(source => CanUseId(savedEntry, source)));
        return writesById
            ? PlanWritesById(savedEntry, currentEntry, selectedSources)
            : PlanEntryWrite(savedEntry, currentEntry, selectedSources, otherSources);
    }

    private static EntryPlan PlanWritesById(
        SavedEntry savedEntry,
        JsonObject? currentEntry,
        JsonObject[] selectedSources
    )
    {
        List<EntryItem> items = [];
        List<EntryWrite> writes = [];
        var currentSources = GetSources(currentEntry).ToLookup(GetIdentity);
        foreach (JsonObject source in selectedSources)
        {
            JsonObject? currentSource = currentSources[GetIdentity(source)].FirstOrDefault();
            JsonObject record = ToRecord(source, savedEntry.Name);
            JsonObject? currentRecord = currentSource is null ? null : ToRecord(currentSource, savedEntry.Name);
            EntryItem item = CreateItem(savedEntry, source, EntryRestoreRules.Compare(record, currentRecord));
            if (!CanUseId(savedEntry, source))
            {
                items.Add(EntryRestoreRules.MarkUnsupported(item));
                continue;
            }

            items.Add(item);
            if (item.Differs)
            {
                writes.Add(new EntryWrite(savedEntry, record, [item]) { ReplacedSource = currentSource });
            }
        }

        return new(items, writes);
    }

    private static EntryPlan PlanEntryWrite(
        SavedEntry savedEntry,
        JsonObject? currentEntry,
        JsonObject[] selectedSources,
        JsonObject[] otherSources
    )
    {
        // The fields beside the sources belong to all intentions of the service.
        JsonObject body = EntryJson
            .WithoutComputedFields(otherSources.Length > 0 ? currentEntry! : savedEntry.Entry)
            .Without("Sources");
        bool areSharedFieldsSame =
            currentEntry is null
            || EntryJson.HasSameContent(body, EntryJson.WithoutComputedFields(currentEntry).Without("Sources"));

        // Consul rejects the metadata of a single intention in a config entry. For the other intentions, that rejection
        // prevents a loss.
        JsonObject[] restoredSources =
        [
            .. selectedSources.Select(static source => WithoutComputedFields(source).Without("LegacyMeta")),
        ];
        var savedPositions = GetSources(savedEntry.Entry)
            .Select(static (source, index) => (source, index))
            .ToLookup(static entry => GetIdentity(entry.source), static entry => entry.index);
        body["Sources"] = new JsonArray([
            .. restoredSources
                .Concat(otherSources.Select(WithoutComputedFields))
                .OrderBy(source => savedPositions[GetIdentity(source)].FirstOrDefault(int.MaxValue)),
        ]);

        var currentSources = GetSources(currentEntry).ToLookup(GetIdentity, WithoutComputedFields);
        List<EntryItem> items = [];
        foreach (JsonObject source in restoredSources)
        {
            JsonObject? currentSource = currentSources[GetIdentity(source)].FirstOrDefault();
            KeyState state = EntryRestoreRules.Compare(source, currentSource);
            if (state == KeyState.Same && !areSharedFieldsSame)
            {
                state = KeyState.Changed;
            }

            items.Add(CreateItem(savedEntry, source, state));
        }

        bool dropsIds = GetSources(currentEntry).Concat(selectedSources).Any(HasId);
        var write = new EntryWrite(savedEntry, body, [.. items.Where(static item => item.Differs)])
        {
            Index = EntryRestoreRules.GetModifyIndex(currentEntry),
            Note = dropsIds
                ? $"The intentions of '{savedEntry.Name}' become a config entry, "
                    + "in which they have no IDs and no metadata of their own."
                : null,
        };
        return new(items, write.Items.Count > 0 ? [write] : []);
    }

    private static bool HasId(JsonObject source) => GetLegacyId(source).Length > 0;

    private static bool CanUseId(SavedEntry savedEntry, JsonObject source) =>
        FitsLegacyRecord(source)
        && GetScope(savedEntry.Entry) == KeyScope.Default
        && GetJwtRequirement(savedEntry.Entry).Count == 0;

    private static string GetIntentionName(SavedEntry savedEntry, JsonObject source) =>
        FormatName(source.GetString("Peer"), source.GetString("Name"), savedEntry.Name);

    private static EntryItem CreateItem(SavedEntry savedEntry, JsonObject source, KeyState state) =>
        new(SnapshotItem.Intention, GetIntentionName(savedEntry, source), state);
}
