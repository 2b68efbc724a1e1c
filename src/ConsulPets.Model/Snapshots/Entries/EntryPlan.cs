using System.Text.Json.Nodes;
using ConsulPets.Mesh;

namespace ConsulPets.Snapshots;

/// <summary>
/// A config entry of a snapshot, and the results of the comparison that select it: its own, or those of some of its
/// intentions.
/// </summary>
internal sealed record SavedEntry(JsonObject Entry, IReadOnlySet<string> Selected)
{
    public string Kind => Entry.GetString("Kind");

    public string Name => Entry.GetString("Name");
}

/// <summary>The selected entries of a snapshot, and the traffic that the whole snapshot allows.</summary>
internal sealed record SavedEntries(IReadOnlyList<SavedEntry> Selected, MeshAccess Access)
{
    public static readonly SavedEntries None = new([], MeshAccess.Empty);
}

/// <summary>A config entry or an intention, with the name that Compare-ConsulSnapshot reports.</summary>
/// <param name="Kind">ConfigEntry or Intention.</param>
internal sealed record EntryItem(string Kind, string Name, KeyState State)
{
    /// <summary>Why the item is not restored, and what to do about it.</summary>
    public (string Reason, string Action)? Problem { get; init; }

    public bool Differs => State is KeyState.New or KeyState.Changed;
}

/// <summary>One request that restores items.</summary>
/// <param name="Body">A config entry, or an intention as the API for intentions takes it.</param>
internal sealed record EntryWrite(SavedEntry Saved, JsonObject Body, IReadOnlyList<EntryItem> Items)
{
    /// <summary>The index that the config entry must have, or 0 if it must not exist. Null for an intention.</summary>
    public long? Index { get; init; }

    /// <summary>The source whose intention is overwritten by its ID.</summary>
    public JsonObject? ReplacedSource { get; init; }

    /// <summary>An effect that the prompt must name.</summary>
    public string? Note { get; init; }

    /// <summary>The entry after the write, if it comes from a custom resource.</summary>
    public MeshEntry? ManagedEntry { get; init; }
}

internal sealed record EntryPlan(IReadOnlyList<EntryItem> Items, IReadOnlyList<EntryWrite> Writes);
