using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>Puts three nodes into one zone each, with a label that no other test uses.</summary>
internal sealed class Zones : IDisposable
{
    private readonly TestNamespace ns;
    private readonly string[] nodes;

    public Zones(TestNamespace ns)
    {
        this.ns = ns;
        nodes = ns.Api.Names("nodes")[..3];
        Array.ForEach(nodes, node => SetZone(node, node));
    }

    public string Key => $"tests.consulpets.io/{ns.Name}";

    /// <summary>Returns the servers of each zone, with the smallest zone first.</summary>
    public IGrouping<string, string>[] GetServers() =>
        [
            .. ns
                .Api.List("pods")
                .GroupBy(static pod => pod.At("spec.nodeName").GetString()!, ClusterApi.NameOf)
                .OrderBy(static zone => zone.Count()),
        ];

    /// <summary>Ties each volume to the zone of its server, as the disks of a cloud are.</summary>
    public void PinVolumes()
    {
        foreach (IGrouping<string, string> zone in GetServers())
        {
            string patch = $$"""
                { "spec": { "nodeAffinity": { "required": { "nodeSelectorTerms": [
                  { "matchExpressions": [{ "key": "{{Key}}", "operator": "In", "values": ["{{zone.Key}}"] }] }
                ] } } } }
                """;
            foreach (string server in zone)
            {
                JsonElement claim = ns.Api.Get("persistentvolumeclaims", $"data-{server}");
                ns.Api.Patch("persistentvolumes", claim.At("spec.volumeName").GetString()!, patch);
            }
        }
    }

    /// <summary>Takes a zone from the scheduler. Its servers keep running.</summary>
    public void Remove(string zone) => SetZone(zone, null);

    public void Dispose() => Array.ForEach(nodes, Remove);

    private void SetZone(string node, string? zone)
    {
        var labels = new Dictionary<string, string?> { [Key] = zone };
        ns.Api.Patch("nodes", node, JsonSerializer.Serialize(new { metadata = new { labels } }));
    }
}
