using System.Text.Json.Nodes;

namespace ConsulPets.Snapshots;

/// <summary>Decides how the config entries of a snapshot are written back, and in which order.</summary>
internal static class EntryRestoreRules
{
    // An entry can need those before it. Other kinds come last.
    private static readonly string[] Order =
    [
        .. "mesh sameness-group jwt-provider inline-certificate file-system-certificate proxy-defaults service-defaults".Split(
            ' '
        ),
        .. "service-resolver service-splitter service-router service-intentions api-gateway".Split(' '),
    ];

    /// <param name="current">The set's entry of that kind and name. Null if there is none.</param>
    /// <param name="isKindKnown">Whether the set's version of Consul has this kind.</param>
    public static EntryPlan Plan(SavedEntry saved, JsonObject? current, bool isKindKnown)
    {
        if (saved.Kind == IntentionJson.Kind)
        {
            return IntentionRestoreRules.Plan(saved, current, isKindKnown);
        }

        JsonObject body = EntryJson.Writable(saved.Entry);
        var item = new EntryItem(
            SnapshotItem.ConfigEntry,
            saved.Selected.Single(),
            StateOf(body, current is null ? null : EntryJson.Writable(current))
        );
        return isKindKnown
            ? new([item], item.Differs ? [new(saved, body, [item]) { Index = IndexOf(current) }] : [])
            : new([TooNew(item)], []);
    }

    /// <summary>
    /// Returns the writes in two stages. Consul checks each write against all other entries, so the caller repeats
    /// rejected writes while others succeed: a protocol goes back to TCP only after the routes that need HTTP. New
    /// routes wait for the second stage, because a route between two services prevents any change of their protocols.
    /// </summary>
    public static EntryWrite[][] Stages(IEnumerable<EntryWrite> writes)
    {
        // Intentions that deny come first, so that TrafficRule withholds fewer writes in the first pass.
        EntryWrite[] sorted =
        [
            .. writes.OrderBy(static write => RankOf(write.Saved.Kind)).ThenBy(static write => !Denies(write.Body)),
        ];
        return
        [
            [.. sorted.Where(static write => !IsNewRoute(write))],
            [.. sorted.Where(IsNewRoute)],
        ];

        static bool IsNewRoute(EntryWrite write) => write.Index == 0 && DependsOnProtocol(write.Saved.Kind, write.Body);

        static bool DependsOnProtocol(string kind, JsonObject body) =>
            kind == IntentionJson.Kind
                ? IntentionJson.Sources(body).Any(IntentionJson.NeedsHttp)
                : RankOf(kind) > RankOf("service-defaults");

        static bool Denies(JsonObject body) =>
            IntentionJson.Sources(body).Append(body).Any(static source => source.Text("Action") == "deny");
    }

    /// <summary>
    /// Returns what became of an item whose write failed. An earlier attempt can have succeeded without a response.
    /// </summary>
    /// <param name="now">The plan for the data after the write.</param>
    /// <param name="rejection">Consul's message. Null if check-and-set failed.</param>
    public static EntryItem AfterFailure(EntryItem planned, EntryPlan now, string? rejection)
    {
        KeyState state = now.Items.First(item => item.Name == planned.Name).State;
        if (state == KeyState.Same)
        {
            return planned with { State = KeyState.Restored };
        }

        if (rejection is null || state != planned.State)
        {
            const string Reason =
                "a client changed the config entry or the intentions of the service after the comparison";
            return planned with
            {
                State = KeyState.Conflict,
                Problem = (Reason, "To compare again, run the same command."),
            };
        }

        const string Action =
            "If the message names a missing entry or protocol, select that entry too. "
            + "If another config entry or intention needs the current protocol, delete that item, which affects "
            + "traffic at once. Then compare and restore again. The item returns if the snapshot has it.";
        return planned with { State = KeyState.Rejected, Problem = ($"Consul rejects the write: {rejection}", Action) };
    }

    /// <summary>
    /// A secondary datacenter has a copy with its own indexes, and forwards each write to the primary, so check-and-set
    /// cannot work.
    /// </summary>
    public static PlanRefusal? Refusal(string set, string? datacenter, string? primary) =>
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
    public static IEnumerable<ConsulPetsException> Errors(IEnumerable<EntryItem> items, string set) =>
        from item in items
        where item.Problem is not null
        group item by item.Problem!.Value into skipped
        let names = KeyTally.List([.. skipped.Select(static item => $"'{item.Name}'")])
        select new ConsulPetsException(
            ErrorId.SnapshotEntryNotRestored,
            $"Skipped {names}, because {skipped.Key.Reason}.",
            skipped.Key.Action,
            set
        );

    public static KeyState StateOf(JsonObject saved, JsonObject? current) =>
        current is null ? KeyState.New
        : EntryJson.HasSameContent(saved, current) ? KeyState.Same
        : KeyState.Changed;

    public static long IndexOf(JsonObject? entry) => (long?)entry?["ModifyIndex"] ?? 0;

    public static EntryItem TooNew(EntryItem item) =>
        item with
        {
            State = KeyState.Unsupported,
            Problem = (
                "the running version of Consul lacks a feature that the item needs",
                "Update Consul to the version that saved the snapshot, then run the command again."
            ),
        };

    private static int RankOf(string kind) => Array.IndexOf(Order, kind) is >= 0 and var rank ? rank : Order.Length;
}
