using System.Text.Json.Nodes;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Writes config entries and intentions of a snapshot back. It stores no progress, because the next comparison finds
/// what is left.
/// </summary>
/// <remarks>
/// Consul accepts the form in which a snapshot stores an entry, so no schema is needed. Rejected writes are repeated as
/// long as others succeed.
/// </remarks>
internal sealed class EntryRestorer(RestoreTarget target, SavedEntries entries)
{
    private const int LongestRejection = 400;

    private readonly List<EntryItem> items = [];
    private readonly List<EntryWrite> writes = [];
    private readonly List<EntryWrite> written = [];
    private IReadOnlyList<MeshResource>? resources;
    private bool lacksMesh;

    public KeyTally Entries { get; } = new("config entry", "config entries");

    public KeyTally Intentions { get; } = new("intention", "intentions");

    public IEnumerable<string> Notes =>
        writes.Select(static write => write.Note).OfType<string>().Concat(ResourceNotes(writes));

    /// <summary>What the user must do so that the written entries last.</summary>
    public IEnumerable<string> ResultNotes => ResourceNotes(written);

    public IEnumerable<ConsulPetsException> Errors => EntryRestoreRules.Errors(items, target.Workload.FullName);

    /// <summary>Compares the entries with those of the set, and writes nothing.</summary>
    public async Task PlanAsync(CancellationToken cancellationToken)
    {
        if (entries.Selected.Count == 0)
        {
            return;
        }

        target.Cluster.OnWaiting?.Invoke("comparing config entries and intentions");
        (string? own, string? primary) = await target.SendAsync(
            (consul, _) => consul.DatacentersAsync(cancellationToken),
            cancellationToken
        );
        EntryRestoreRules.Refusal(target.Workload.Name, own, primary)?.Throw(target.Workload.FullName);
        EntryPlan[] plans = [.. (await CompareAsync(entries.Selected, cancellationToken)).Values];
        writes.AddRange(plans.SelectMany(static plan => plan.Writes));
        Dictionary<EntryWrite, string> withheld = (await ReadRuleAsync(cancellationToken)).NeverSafe(writes);
        writes.RemoveAll(withheld.ContainsKey);
        var skipped = withheld.Keys.SelectMany(static write => write.Items).ToHashSet();
        Report(plans.SelectMany(static plan => plan.Items).Where(item => !skipped.Contains(item)));
        Report(withheld);
        ResourceKind[] kinds = [.. writes.Select(static write => write.Owned?.Kind).OfType<ResourceKind>().Distinct()];
        if (kinds.Length > 0)
        {
            await ReadResourcesAsync(kinds, cancellationToken);
        }
    }

    public async Task WriteAsync(CancellationToken cancellationToken)
    {
        // A client can have deleted an intention that denies while the prompt was open.
        TrafficRule rule = await ReadRuleAsync(cancellationToken);
        MeshAccess access = rule.Before;
        List<EntryWrite> waiting = [];
        Dictionary<EntryWrite, string> withheld = [];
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

        Dictionary<SavedEntry, EntryPlan> now = await CompareAsync(
            failed.Keys.Select(static write => write.Saved).Distinct(),
            cancellationToken
        );
        foreach ((EntryWrite write, string? rejection) in failed)
        {
            Report(write.Items.Select(item => EntryRestoreRules.AfterFailure(item, now[write.Saved], rejection)));
        }

        Report(withheld);

        async Task<List<EntryWrite>> TryAsync(List<EntryWrite> pass)
        {
            List<EntryWrite> again = [];
            foreach (EntryWrite write in pass)
            {
                failed.Remove(write);
                withheld.Remove(write);
                if (rule.OpenedBy(write, access) is { } traffic)
                {
                    withheld[write] = traffic;
                    again.Add(write);
                    continue;
                }

                EntryAnswer answer = await target.SendAsync(
                    (consul, scope) => SendAsync(consul, scope, write, cancellationToken),
                    cancellationToken
                );
                if (answer.IsWritten)
                {
                    access = access.After(write);
                    written.Add(write);
                    Report(write.Items.Select(static item => item with { State = KeyState.Restored }));
                }
                else
                {
                    failed[write] = answer.Rejection is { } text ? OneLine(EntryJson.Redact(text, write.Body)) : null;
                    again.AddRange(answer.Rejection is null ? [] : [write]);
                }
            }

            return again;
        }
    }

    private static async Task<EntryAnswer> SendAsync(
        ConsulClient consul,
        KeyScope? scope,
        EntryWrite write,
        CancellationToken cancellationToken
    )
    {
        if (write.Index is { } index)
        {
            // Another version of Consul rejects the fields that it does not know, even if they are empty.
            EntryAnswer answer = await consul.WriteConfigEntryAsync(write.Body, index, scope, cancellationToken);
            return answer.IsUndecodable
                ? await consul.WriteConfigEntryAsync(EntryJson.Compact(write.Body), index, scope, cancellationToken)
                : answer;
        }

        if (write.Replaced is not { } replaced)
        {
            return await consul.WriteIntentionAsync(write.Body, id: null, cancellationToken);
        }

        // This API has no check-and-set. A read just before the write is the closest to it.
        string id = IntentionJson.IdOf(replaced);
        return
            await consul.IntentionAsync(id, cancellationToken) is { } record
            && IntentionJson.IsUnchanged(record, replaced, write.Saved.Name)
            ? await consul.WriteIntentionAsync(write.Body, id, cancellationToken)
            : new(IsWritten: false);
    }

    private async Task<Dictionary<SavedEntry, EntryPlan>> CompareAsync(
        IEnumerable<SavedEntry> saved,
        CancellationToken cancellationToken
    )
    {
        Dictionary<SavedEntry, EntryPlan> plans = [];
        foreach (IGrouping<string, SavedEntry> kind in saved.GroupBy(static entry => entry.Kind))
        {
            (IEnumerable<JsonObject> found, bool isKnown) = await ListAsync(
                kind.Key,
                allNamespaces: false,
                cancellationToken
            );

            // Consul stores one entry for names that differ only in case.
            ILookup<string, JsonObject> current = found.ToLookup(
                static entry => entry.Text("Name"),
                StringComparer.OrdinalIgnoreCase
            );
            foreach (SavedEntry entry in kind)
            {
                JsonObject? stored = current[entry.Name].FirstOrDefault();
                EntryPlan plan = EntryRestoreRules.Plan(entry, stored, isKnown);
                plans[entry] = plan with
                {
                    Writes = [.. plan.Writes.Select(write => write with { Owned = OwnedEntries.After(write, stored) })],
                };
            }
        }

        return plans;
    }

    private async Task<TrafficRule> ReadRuleAsync(CancellationToken cancellationToken)
    {
        MeshAccess current = MeshAccess.Empty;
        if (!writes.Any(TrafficRule.AppliesTo))
        {
            return new(entries.Access, current, AllowsByDefault: false);
        }

        foreach (string kind in MeshAccess.Kinds)
        {
            current = current.With((await ListAsync(kind, allNamespaces: true, cancellationToken)).Entries);
        }

        return new(
            entries.Access,
            current,
            await target.SendAsync((consul, _) => consul.AllowsByDefaultAsync(cancellationToken), cancellationToken)
        );
    }

    private async Task<(IEnumerable<JsonObject> Entries, bool IsKindKnown)> ListAsync(
        string kind,
        bool allNamespaces,
        CancellationToken cancellationToken
    )
    {
        (JsonObject[]? found, _) = await target.ReadAsync(
            static sizes => sizes.Entries,
            (consul, scope) =>
                consul.ConfigEntriesAsync(
                    kind,
                    allNamespaces && scope is not null ? scope with { Namespace = "*" } : scope,
                    stale: false,
                    cancellationToken
                ),
            cancellationToken
        );
        if (found is not null || kind != IntentionJson.Kind)
        {
            return (found ?? [], found is not null);
        }

        JsonObject[] records = await target.ReadAsync(
            static sizes => sizes.Uncounted,
            (consul, _) => consul.IntentionsAsync(cancellationToken),
            cancellationToken
        );
        return (
            IntentionJson
                .ToEntries(records)
                .Where(entry => allNamespaces || IntentionJson.ScopeOf(entry) == KeyScope.Default),
            false
        );
    }

    // The resources of another release do not concern a set that only gets a copy of their entries.
    private async Task ReadResourcesAsync(ResourceKind[] kinds, CancellationToken cancellationToken)
    {
        ClusterConnection cluster = target.Cluster;
        MeshView? view = await cluster.ReadOptionalAsync(
            async timeoutToken =>
                await new MeshReader(
                    cluster,
                    await cluster.Observer.ObserveAsync(target.Workload, default, timeoutToken)
                ).ReadPodsAsync(timeoutToken),
            cancellationToken
        );
        lacksMesh = view is { HasAllPods: true, Pods.Count: 0 };
        resources = await cluster.ReadOptionalAsync(
            timeoutToken => MeshResourceReader.ListAsync(cluster.Api, kinds, timeoutToken),
            cancellationToken
        );
    }

    private IEnumerable<string> ResourceNotes(List<EntryWrite> selected) =>
        lacksMesh
            ? []
            : selected
                .Select(static write => write.Owned)
                .OfType<MeshEntry>()
                .SelectMany(entry => OwnedEntries.Notes(entry, resources, target.Workload));

    private void Report(Dictionary<EntryWrite, string> withheld) =>
        Report(
            withheld.SelectMany(
                static write => write.Key.Items,
                static (write, item) => TrafficRule.Withheld(item, write.Value)
            )
        );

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
