using System.Text.Json.Nodes;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Writes config entries and intentions of a snapshot back. It stores no progress, because the next comparison finds what is left.</summary>
internal sealed class EntryRestorer(RestoreTarget target, IReadOnlyList<SavedEntry> entries)
{
    private const int LongestRejection = 400;

    private readonly List<EntryItem> items = [];
    private readonly List<EntryWrite> writes = [];

    public KeyTally Entries { get; } = new("config entry", "config entries");

    public KeyTally Intentions { get; } = new("intention", "intentions");

    public IEnumerable<string> Notes => writes.Select(static write => write.Note).OfType<string>();

    public IEnumerable<ConsulPetsException> Errors => EntryRestoreRules.Errors(items, target.Workload.FullName);

    /// <summary>Compares the entries with those of the set, and writes nothing.</summary>
    public async Task PlanAsync(CancellationToken cancellationToken)
    {
        if (entries.Count == 0)
        {
            return;
        }

        target.Cluster.OnWaiting?.Invoke("comparing config entries and intentions");
        (string? own, string? primary) = await target.SendAsync((consul, _) => consul.DatacentersAsync(cancellationToken), cancellationToken);
        if (EntryRestoreRules.Refusal(target.Workload.Name, own, primary) is { } refusal)
        {
            throw refusal.ToException(target.Workload.FullName);
        }

        foreach ((_, EntryPlan plan) in await CompareAsync(entries, cancellationToken))
        {
            writes.AddRange(plan.Writes);
            Report(plan.Items);
        }
    }

    public async Task WriteAsync(CancellationToken cancellationToken)
    {
        List<EntryWrite> waiting = [];
        Dictionary<EntryWrite, string?> failed = [];
        foreach (EntryWrite[] stage in EntryRestoreRules.Stages(writes).Where(static stage => stage.Length > 0))
        {
            target.Cluster.OnWaiting?.Invoke("writing config entries and intentions");
            waiting.AddRange(stage);
            for (int before = int.MaxValue; waiting.Count < before; )
            {
                before = waiting.Count;
                waiting = await TryAsync(waiting);
            }
        }

        Dictionary<SavedEntry, EntryPlan> now = await CompareAsync(failed.Keys.Select(static write => write.Saved).Distinct(), cancellationToken);
        foreach ((EntryWrite write, string? rejection) in failed)
        {
            Report(write.Items.Select(item => EntryRestoreRules.AfterFailure(item, now[write.Saved], rejection)));
        }

        async Task<List<EntryWrite>> TryAsync(List<EntryWrite> pass)
        {
            List<EntryWrite> rejected = [];
            foreach (EntryWrite write in pass)
            {
                EntryAnswer answer = await target.SendAsync((consul, scope) => SendAsync(consul, scope, write, cancellationToken), cancellationToken);
                if (answer.IsWritten)
                {
                    failed.Remove(write);
                    Report(write.Items.Select(static item => item with { State = KeyState.Restored }));
                }
                else
                {
                    failed[write] = answer.Rejection is { } text ? OneLine(EntryJson.Redact(text, write.Body)) : null;
                    rejected.AddRange(answer.Rejection is null ? [] : [write]);
                }
            }

            return rejected;
        }
    }

    private static async Task<EntryAnswer> SendAsync(ConsulClient consul, KeyScope? scope, EntryWrite write, CancellationToken cancellationToken)
    {
        if (write.Index is { } index)
        {
            // Another version of Consul rejects the fields that it does not know, even if they are empty.
            EntryAnswer answer = await consul.WriteConfigEntryAsync(write.Body, index, scope, cancellationToken);
            return answer.IsUndecodable ? await consul.WriteConfigEntryAsync(EntryJson.Compact(write.Body), index, scope, cancellationToken) : answer;
        }

        if (write.Replaced is not { } replaced)
        {
            return await consul.WriteIntentionAsync(write.Body, id: null, cancellationToken);
        }

        // This API has no check-and-set. A read just before the write is the closest to it.
        string id = IntentionJson.IdOf(replaced);
        return await consul.IntentionAsync(id, cancellationToken) is { } record && IntentionJson.IsUnchanged(record, replaced, write.Saved.Name)
            ? await consul.WriteIntentionAsync(write.Body, id, cancellationToken)
            : new(IsWritten: false);
    }

    private async Task<Dictionary<SavedEntry, EntryPlan>> CompareAsync(IEnumerable<SavedEntry> saved, CancellationToken cancellationToken)
    {
        Dictionary<SavedEntry, EntryPlan> plans = [];
        foreach (IGrouping<string, SavedEntry> kind in saved.GroupBy(static entry => entry.Kind))
        {
            IEnumerable<JsonObject>? found = await target.SendAsync(
                (consul, scope) => consul.ConfigEntriesAsync(kind.Key, scope, cancellationToken),
                cancellationToken
            );
            bool isKnown = found is not null;
            if (!isKnown && kind.Key == IntentionJson.Kind)
            {
                JsonObject[] records = await target.SendAsync((consul, _) => consul.IntentionsAsync(cancellationToken), cancellationToken);
                found = IntentionJson.ToEntries(records).Where(static entry => IntentionJson.ScopeOf(entry) == KeyScope.Default);
            }

            // Consul stores one entry for names that differ only in case.
            ILookup<string, JsonObject> current = (found ?? []).ToLookup(static entry => entry.Text("Name"), StringComparer.OrdinalIgnoreCase);
            foreach (SavedEntry entry in kind)
            {
                plans[entry] = EntryRestoreRules.Plan(entry, current[entry.Name].FirstOrDefault(), isKnown);
            }
        }

        return plans;
    }

    private void Report(IEnumerable<EntryItem> reported)
    {
        foreach (EntryItem item in reported)
        {
            items.Add(item);
            var name = new KeyEntry(item.Name, []);
            (item.Kind == SnapshotItem.Intention ? Intentions : Entries).Add(item.State, name);
            target.Cluster.OnDetail?.Invoke($"{item.State}: {name}");
        }
    }

    private static string OneLine(string text)
    {
        string line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimEnd('.');
        return line.Length > LongestRejection ? line[..LongestRejection] : line;
    }
}
