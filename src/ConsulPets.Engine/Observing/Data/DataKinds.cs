using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>The lists that a comparison reads from each server, and the items in them.</summary>
internal static class DataKinds
{
    public const string Intentions = "v1/config/service-intentions";

    /// <summary>What needs a virtual IP address, and what Consul rejects if one of those writes is missing.</summary>
    public static readonly (string Path, Func<JsonElement, IEnumerable<(DataItem Item, DataVersion Version)>> Items)[] All =
    [
        ("v1/internal/ui/nodes", Services),
        (Intentions, Entries),
        ("v1/config/service-defaults", Entries),
        ("v1/config/service-resolver", Entries),
        ("v1/config/service-router", Entries),
        ("v1/config/service-splitter", Entries),
        ("v1/config/proxy-defaults", Entries),
        ("v1/config/ingress-gateway", Entries),
        ("v1/config/terminating-gateway", Entries),
    ];

    private static readonly string[] SourceFields = ["Name", "Namespace", "Partition", "Peer", "SamenessGroup", "Action", "Permissions", "Description"];

    // Only this list has all instances in one response.
    private static IEnumerable<(DataItem, DataVersion)> Services(JsonElement nodes)
    {
        foreach (JsonElement node in nodes.Items())
        {
            foreach (JsonElement service in node.Items("Services"))
            {
                string name = Path(node.Text("PeerName"), node.Text("Node"), service.Text("Namespace"), service.Text("ID"));
                DataVersion version = VersionOf(service);
                yield return (new(DataItem.Service, name), version);
                if (service.TextOrNull("TaggedAddresses", "consul-virtual", "Address") is { } address)
                {
                    int fingerprint = HashCode.Combine(address);
                    yield return (new(DataItem.VirtualAddress, name), new(version.Index, fingerprint, fingerprint));
                }
            }
        }
    }

    private static IEnumerable<(DataItem, DataVersion)> Entries(JsonElement entries) =>
        from entry in entries.Items()
        let item = new DataItem(entry.Text("Kind"), Path(entry.Text("Namespace"), entry.Text("Name")))
        let sources = entry.Items("Sources").Aggregate(0, static (sum, source) => unchecked(sum + Fingerprint(source, SourceFields.Contains)))
        select (item, VersionOf(entry) with { Computed = sources });

    private static DataVersion VersionOf(JsonElement item) =>
        new(item.Number("ModifyIndex") ?? 0, Fingerprint(item, static field => field is not ("CreateIndex" or "ModifyIndex" or "Hash")));

    private static int Fingerprint(JsonElement item, Func<string, bool> includes) =>
        item.EnumerateObject().Where(field => includes(field.Name)).Aggregate(0, static (sum, field) => unchecked(sum + HashCode.Combine(field.ToString())));

    private static string Path(params string[] parts) => string.Join('/', parts.Where(static part => part.Length > 0));
}
