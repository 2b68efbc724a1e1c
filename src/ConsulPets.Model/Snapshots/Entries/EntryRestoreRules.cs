using System.Text.Json.Nodes;

namespace ConsulPets.Snapshots;

/// <summary>Decides how the config entries of a snapshot are written back, and in which order.</summary>
internal static class EntryRestoreRules
{
    // An entry can need those before it. Other kinds come last.
    private static readonly string[] WriteOrder =
    [
        "mesh",
        "sameness-group",
        "jwt-provider",
        "inline-certificate",
        "file-system-certificate",
        "proxy-defaults",
        "service-defaults",
        "service-resolver",
        "service-splitter",
        "service-router",
        "service-intentions",
        "api-gateway",
    ];

    /// <param name="currentEntry">The set's entry of that kind and name. Null if there is none.</param>
    /// <param name="isKindKnown">Whether the set's version of Consul has this kind.</param>
    public static EntryPlan Plan(SavedEntry savedEntry, JsonObject? currentEntry, bool isKindKnown)
    {
        if (savedEntry.Kind == IntentionJson.Kind)
        {
            return IntentionRestoreRules.Plan(savedEntry, currentEntry, isKindKnown);
        }

        JsonObject body = EntryJson.WithoutComputedFields(savedEntry.Entry);
        JsonObject? currentBody = currentEntry is null ? null : EntryJson.WithoutComputedFields(currentEntry);
        var item = new EntryItem(SnapshotItem.ConfigEntry, savedEntry.Selected.Single(), Compare(body, currentBody));
        if (!isKindKnown)
        {
            return new EntryPlan([MarkUnsupported(item)], Writes: []);
        }

        if (!item.Differs)
        {
            return new EntryPlan([item], Writes: []);
        }

        var write = new EntryWrite(savedEntry, body, [item]) { Index = GetModifyIndex(currentEntry) };
        return new EntryPlan([item], [write]);
    }

    /// <summary>
    /// Returns the writes in two stages. Consul checks each write against all other entries, so the caller repeats
    /// rejected writes while others succeed: a protocol goes back to TCP only after the routes that need HTTP. New
    /// routes wait for the second stage, because a route between two services prevents any change of their protocols.
    /// </summary>
    public static EntryWrite[][] SplitIntoStages(IEnumerable<EntryWrite> writes)
    {
        // Intentions that deny come first, so that TrafficRule withholds fewer writes in the first pass.
        EntryWrite[] sortedWrites =
        [
            .. writes.OrderBy(static write => GetKindRank(write.Saved.Kind)).ThenBy(GetActionRank),
        ];
        return
        [
            [.. sortedWrites.Where(static write => !IsNewRoute(write))],
            [.. sortedWrites.Where(IsNewRoute)],
        ];

        static bool IsNewRoute(EntryWrite write) => write.Index == 0 && DependsOnProtocol(write.Saved.Kind, write.Body);

        static bool DependsOnProtocol(string kind, JsonObject body) =>
            kind == IntentionJson.Kind
                ? IntentionJson.GetSources(body).Any(IntentionJson.NeedsHttp)
                : GetKindRank(kind) > GetKindRank("service-defaults");

        static int GetActionRank(EntryWrite write) => Denies(write.Body) ? 0 : 1;

        static bool Denies(JsonObject body) =>
            IntentionJson.GetSources(body).Append(body).Any(static source => source.GetString("Action") == "deny");
    }

    /// <summary>
    /// Returns what became of an item whose write failed. An earlier attempt can have succeeded without a response.
    /// </summary>
    /// <param name="currentPlan">The plan for the data after the write.</param>
    /// <param name="rejection">Consul's message. Null if check-and-set failed.</param>
    public static EntryItem ClassifyFailure(EntryItem plannedItem, EntryPlan currentPlan, string? rejection)
    {
        KeyState state = currentPlan.Items.First(item => item.Name == plannedItem.Name).State;
        if (state == KeyState.Same)
        {
            return plannedItem with { State = KeyState.Restored };
        }

        if (rejection is null || state != plannedItem.State)
        {
            const string Reason =
                "a client changed the config entry or the intentions of the service after the comparison";
            return plannedItem with
            {
                State = KeyState.Conflict,
                Problem = (Reason, "To compare again, run the same command."),
            };
        }

        const string Action =
            "If the message names a missing entry or protocol, select that entry too. "
            + "If another config entry or intention needs the current protocol, save a snapshot to keep that item. "
            + "Then delete that item, which affects traffic at once, and compare and restore again. "
            + "The item returns only if the restored snapshot has it.";
        return plannedItem with
        {
            State = KeyState.Rejected,
            Problem = ($"Consul rejects the write: {rejection}", Action),
        };
    }

    /// <summary>
    /// A secondary datacenter has a copy with its own indexes, and forwards each write to the primary, so check-and-set
    /// cannot work.
    /// </summary>
    public static PlanRefusal? CheckPrimaryDatacenter(string set, string? datacenter, string? primary) =>
        primary is null || primary == datacenter
            ? null
            : new PlanRefusal(
                ErrorId.SnapshotEntryNotRestored,
                $"'{set}' is in a secondary datacenter, which copies its config entries and "
                    + $"intentions from '{primary}'.",
                $"Use -PetSet to specify the pet set of '{primary}'. "
                    + $"If the snapshot is from another datacenter, add -Force."
            );

    /// <summary>Returns an error for each reason why items were skipped.</summary>
    public static IEnumerable<ConsulPetsException> CreateErrors(IEnumerable<EntryItem> items, string set)
    {
        IEnumerable<EntryItem> skippedItems = items.Where(static item => item.Problem is not null);
        foreach (var group in skippedItems.GroupBy(static item => item.Problem!.Value))
        {
            (string reason, string action) = group.Key;
            string names = KeyTally.List([.. group.Select(static item => $"'{item.Name}'")]);
            yield return new ConsulPetsException(
                ErrorId.SnapshotEntryNotRestored,
                $"Skipped {names}, because {reason}.",
                action,
                set
            );
        }
    }

    public static KeyState Compare(JsonObject savedEntry, JsonObject? currentEntry)
    {
        if (currentEntry is null)
        {
            return KeyState.New;
        }

        return EntryJson.HasSameContent(savedEntry, currentEntry) ? KeyState.Same : KeyState.Changed;
    }

    public static long GetModifyIndex(JsonObject? entry) => (long?)entry?["ModifyIndex"] ?? 0;

    public static EntryItem MarkUnsupported(EntryItem item) =>
        item with
        {
            State = KeyState.Unsupported,
            Problem = (
                "the running version of Consul lacks a feature that the item needs",
                "Update Consul to the version that saved the snapshot, then run the command again."
            ),
        };

    private static int GetKindRank(string kind)
    {
        int index = Array.IndexOf(WriteOrder, kind);
        return index >= 0 ? index : WriteOrder.Length;
    }
}
