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
            .. Sources(savedEntry.Entry)
                .Where(source => savedEntry.Selected.Contains(GetIntentionName(savedEntry, source))),
        ];
        var identities = selectedSources.Select(IdentityOf).ToHashSet();
        JsonObject[] otherSources =
        [
            .. Sources(currentEntry).Where(source => !identities.Contains(IdentityOf(source))),
        ];
        if (otherSources.Length > 0 && !EntryJson.HasSameContent(JwtOf(savedEntry.Entry), JwtOf(currentEntry!)))
        {
            (string, string) problem = (
                $"the field 'JWT' of '{Kind}/{savedEntry.Name}' differs from the snapshot, "
                    + "and also applies to intentions that you did not select",
                "Select all intentions of the service, and delete those that were added. "
                    + "Or set that field as it is in the snapshot."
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
        bool keepsIds = Sources(currentEntry).All(HasId) && (otherSources.Length > 0 || selectedSources.All(HasId));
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
        var currentSources = Sources(currentEntry).ToLookup(IdentityOf);
        foreach (JsonObject source in selectedSources)
        {
            JsonObject? currentSource = currentSources[IdentityOf(source)].FirstOrDefault();
            JsonObject record = ToRecord(source, savedEntry.Name);
            JsonObject? currentRecord = currentSource is null ? null : ToRecord(currentSource, savedEntry.Name);
            EntryItem item = CreateItem(savedEntry, source, EntryRestoreRules.StateOf(record, currentRecord));
            if (!CanUseId(savedEntry, source))
            {
                items.Add(EntryRestoreRules.TooNew(item));
                continue;
            }

            items.Add(item);
            if (item.Differs)
            {
                writes.Add(new EntryWrite(savedEntry, record, [item]) { Replaced = currentSource });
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
            .Writable(otherSources.Length > 0 ? currentEntry! : savedEntry.Entry)
            .Without("Sources");
        bool areSharedFieldsSame =
            currentEntry is null || EntryJson.HasSameContent(body, EntryJson.Writable(currentEntry).Without("Sources"));

        // Consul rejects the metadata of a single intention in a config entry. For the other intentions, that rejection
        // prevents a loss.
        JsonObject[] restoredSources =
        [
            .. selectedSources.Select(static source => Writable(source).Without("LegacyMeta")),
        ];
        var savedPositions = Sources(savedEntry.Entry)
            .Select(static (source, index) => (source, index))
            .ToLookup(static entry => IdentityOf(entry.source), static entry => entry.index);
        body["Sources"] = new JsonArray([
            .. restoredSources
                .Concat(otherSources.Select(Writable))
                .OrderBy(source => savedPositions[IdentityOf(source)].FirstOrDefault(int.MaxValue)),
        ]);

        var currentSources = Sources(currentEntry).ToLookup(IdentityOf, Writable);
        List<EntryItem> items = [];
        foreach (JsonObject source in restoredSources)
        {
            JsonObject? currentSource = currentSources[IdentityOf(source)].FirstOrDefault();
            KeyState state = EntryRestoreRules.StateOf(source, currentSource);
            if (state == KeyState.Same && !areSharedFieldsSame)
            {
                state = KeyState.Changed;
            }

            items.Add(CreateItem(savedEntry, source, state));
        }

        bool dropsIds = Sources(currentEntry).Concat(selectedSources).Any(HasId);
        var write = new EntryWrite(savedEntry, body, [.. items.Where(static item => item.Differs)])
        {
            Index = EntryRestoreRules.IndexOf(currentEntry),
            Note = dropsIds
                ? $"The intentions of '{savedEntry.Name}' become a config entry, "
                    + "in which they have no IDs and no metadata of their own."
                : null,
        };
        return new(items, write.Items.Count > 0 ? [write] : []);
    }

    private static bool HasId(JsonObject source) => IdOf(source).Length > 0;

    private static bool CanUseId(SavedEntry savedEntry, JsonObject source) =>
        FitsRecord(source) && ScopeOf(savedEntry.Entry) == KeyScope.Default && JwtOf(savedEntry.Entry).Count == 0;

    private static string GetIntentionName(SavedEntry savedEntry, JsonObject source) =>
        NameOf(source.Text("Peer"), source.Text("Name"), savedEntry.Name);

    private static EntryItem CreateItem(SavedEntry savedEntry, JsonObject source, KeyState state) =>
        new(SnapshotItem.Intention, GetIntentionName(savedEntry, source), state);
}
