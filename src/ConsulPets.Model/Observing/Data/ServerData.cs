using System.Text.RegularExpressions;

namespace ConsulPets.Observing;

/// <summary>What one server holds itself, without any value.</summary>
internal sealed record ServerData(string Server, IReadOnlyDictionary<DataItem, DataVersion> Items)
{
    /// <summary>The Raft index of the last change to any config entry, including a deletion. Null if unknown.</summary>
    public long? ConfigIndex { get; init; }

    /// <summary>
    /// Whether it has something with a virtual IP address: an intention, a proxy, or a config entry of a service.
    /// </summary>
    public bool HasMeshData =>
        Items.Keys.Any(static item => item.Kind is not (DataItem.Service or DataItem.Check or "proxy-defaults"));
}

/// <param name="Kind">The kind of a config entry, or words such as the constants.</param>
internal readonly partial record struct DataItem(string Kind, string Name)
{
    public const string Check = "check";
    public const string Key = "key";
    public const string Service = "service";
    public const string VirtualAddress = "virtual IP address of";

    /// <summary>Whether an item of the lists that a rollout compares is a config entry.</summary>
    public bool IsConfigEntry => Kind is not (Service or Check or VirtualAddress);

    /// <summary>
    /// Returns the kind and the name. It hides IDs in the name of a key, because a semaphore names its keys after
    /// sessions.
    /// </summary>
    public override string ToString()
    {
        string redactedName = Kind == Key ? UuidPattern().Replace(Name, "<ID>") : Name;
        string name = new KeyEntry(redactedName, []).ToString();
        return name.Length == 0 ? $"the {Kind}" : $"{Kind} '{name}'";
    }

    [GeneratedRegex("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")]
    private static partial Regex UuidPattern();
}

/// <param name="Index">The Raft index of the last change.</param>
/// <param name="ContentHash">
/// A fingerprint of all fields. Another version of Consul can return other fields for the same item.
/// </param>
/// <param name="ComputedHash">
/// A fingerprint of the fields that each server computes from its earlier data. Only these can differ after the same
/// write, for example after one of several sources of an intention was changed.
/// </param>
internal readonly record struct DataVersion(long Index, int ContentHash, int ComputedHash = 0)
{
    /// <summary>
    /// Returns whether two servers have the same item. Their indexes alone can differ (hashicorp/consul#7939).
    /// </summary>
    public bool IsSameAs(DataVersion other) =>
        ComputedHash == other.ComputedHash && (Index == other.Index || ContentHash == other.ContentHash);
}
