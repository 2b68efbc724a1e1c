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
    public static EntryPlan Plan(SavedEntry saved, JsonObject? current, bool hasEntries)
    {
        JsonObject[] selected =
        [
            .. Sources(saved.Entry).Where(source => saved.Selected.Contains(NameIn(saved, source))),
        ];
        var identities = selected.Select(IdentityOf).ToHashSet();
        JsonObject[] others = [.. Sources(current).Where(source => !identities.Contains(IdentityOf(source)))];
        if (others.Length > 0 && !EntryJson.HasSameContent(JwtOf(saved.Entry), JwtOf(current!)))
        {
            (string, string) problem = (
                $"the field 'JWT' of '{Kind}/{saved.Name}' differs from the snapshot, "
                    + "and also applies to intentions that you did not select",
                "Select all intentions of the service, and delete those that were added. "
                    + "Or set that field as it is in the snapshot."
            );
            return new(
                [.. selected.Select(source => Item(saved, source, KeyState.Unsupported) with { Problem = problem })],
                []
            );
        }

        // A write of the config entry would remove the IDs of all its intentions, which clients such as Terraform
        // remember.
        bool keepsIds = Sources(current).All(HasId) && (others.Length > 0 || selected.All(HasId));
        return !hasEntries || (keepsIds && selected.All(source => CanUseId(saved, source)))
            ? ById(saved, current, selected)
            : AsEntry(saved, current, selected, others);
    }

    private static EntryPlan ById(SavedEntry saved, JsonObject? current, JsonObject[] selected)
    {
        (List<EntryItem> items, List<EntryWrite> writes) = ([], []);
        var existing = Sources(current).ToLookup(IdentityOf);
        foreach (JsonObject source in selected)
        {
            JsonObject? found = existing[IdentityOf(source)].FirstOrDefault();
            JsonObject record = ToRecord(source, saved.Name);
            EntryItem item = Item(
                saved,
                source,
                EntryRestoreRules.StateOf(record, found is null ? null : ToRecord(found, saved.Name))
            );
            items.Add(CanUseId(saved, source) ? item : EntryRestoreRules.TooNew(item));
            if (items[^1].Differs)
            {
                writes.Add(new(saved, record, [item]) { Replaced = found });
            }
        }

        return new(items, writes);
    }

    private static EntryPlan AsEntry(SavedEntry saved, JsonObject? current, JsonObject[] selected, JsonObject[] others)
    {
        // The fields beside the sources belong to all intentions of the service.
        JsonObject body = EntryJson.Writable(others.Length > 0 ? current! : saved.Entry).Without("Sources");
        bool isRestSame =
            current is null || EntryJson.HasSameContent(body, EntryJson.Writable(current).Without("Sources"));

        // Consul rejects the metadata of a single intention in a config entry. For the other intentions, that rejection
        // prevents a loss.
        JsonObject[] restored = [.. selected.Select(static source => Writable(source).Without("LegacyMeta"))];
        var places = Sources(saved.Entry)
            .Select(static (source, index) => (source, index))
            .ToLookup(static entry => IdentityOf(entry.source), static entry => entry.index);
        body["Sources"] = new JsonArray([
            .. restored
                .Concat(others.Select(Writable))
                .OrderBy(source => places[IdentityOf(source)].FirstOrDefault(int.MaxValue)),
        ]);

        var existing = Sources(current).ToLookup(IdentityOf, Writable);
        EntryItem[] items =
        [
            .. from source in restored
            let state = EntryRestoreRules.StateOf(source, existing[IdentityOf(source)].FirstOrDefault())
            select Item(saved, source, state == KeyState.Same && !isRestSame ? KeyState.Changed : state),
        ];
        bool dropsIds = Sources(current).Concat(selected).Any(HasId);
        var write = new EntryWrite(saved, body, [.. items.Where(static item => item.Differs)])
        {
            Index = EntryRestoreRules.IndexOf(current),
            Note = dropsIds
                ? $"The intentions of '{saved.Name}' become a config entry, "
                    + "in which they have no IDs and no metadata of their own."
                : null,
        };
        return new(items, write.Items.Count > 0 ? [write] : []);
    }

    private static bool HasId(JsonObject source) => IdOf(source).Length > 0;

    private static bool CanUseId(SavedEntry saved, JsonObject source) =>
        FitsRecord(source) && ScopeOf(saved.Entry) == KeyScope.Default && JwtOf(saved.Entry).Count == 0;

    private static string NameIn(SavedEntry saved, JsonObject source) =>
        NameOf(source.Text("Peer"), source.Text("Name"), saved.Name);

    private static EntryItem Item(SavedEntry saved, JsonObject source, KeyState state) =>
        new(SnapshotItem.Intention, NameIn(saved, source), state);
}
