using System.Text.Json;
using ConsulPets.Browsing;
using ConsulPets.Engine.Services;
using ConsulPets.Services;

namespace ConsulPets.Engine.Browsing;

/// <summary>Reads the instances of services from a follower's own copy, with the checks of their sidecars.</summary>
internal sealed class InstanceReader(ClusterConnection cluster, PetSetObservation set)
{
    private readonly ObservedPod server = ReadOrder.PreferFollower(set);
    private readonly LargeReader reader = new(cluster, set) { WaitsForMemory = true };

    /// <summary>Whether Consul has reported that ACLs hide instances.</summary>
    public bool IsFiltered { get; private set; }

    /// <summary>Returns the instances of one service. A sidecar that is named here counts as a service.</summary>
    public async Task<IEnumerable<CatalogInstance>> ReadServiceAsync(string name, CancellationToken cancellationToken)
    {
        CatalogInstance[] instances = await ReadAsync(ofMesh: false);
        CatalogInstance[] meshInstances = await ReadAsync(ofMesh: true);
        return ServiceProjection.MergeSidecars([
            .. instances.Select(static instance => instance with { ProxiedService = null }),
            .. meshInstances.Where(static instance => instance.ProxiedService is not null),
        ]);

        async Task<CatalogInstance[]> ReadAsync(bool ofMesh)
        {
            // One service can have nearly all instances.
            (JsonElement list, bool isFiltered) = await reader.ReadAsync(
                server,
                static sizes => sizes.Catalog,
                agent => agent.ReadInstancesAsync(name, ofMesh, string.Empty, cancellationToken),
                cancellationToken
            );
            IsFiltered |= isFiltered;
            return [.. list.Items().Select(entry => ServiceJson.ParseInstance(entry, set.Consul!.Datacenter))];
        }
    }

    /// <summary>Passes all instances, in batches of whole nodes.</summary>
    public async Task ForEachBatchAsync(
        Func<IEnumerable<CatalogInstance>, Task> onInstances,
        CancellationToken cancellationToken
    )
    {
        DataSizes? sizes = await reader.EstimateSizesAsync([server], cancellationToken);
        var nodes = new List<string>();
        var nodesSize = new ReadSize(sizes?.Nodes ?? 0);
        await StreamAsync(DataKinds.Nodes, nodesSize, node => nodes.Add(node.Text("Node")), cancellationToken);

        var batches = NodeBatches.Create([.. nodes], sizes);
        while (batches.ReadCount < nodes.Count)
        {
            IReadOnlyList<string> batchNodes = batches.GetNextBatch();
            DataList list = DataKinds.ServicesAndChecks.Where(NodeBatches.CreateFilter(batchNodes));
            var instances = new List<CatalogInstance>();
            await StreamAsync(list, batches.EstimateSize(batchNodes.Count), AddNode, cancellationToken);
            await onInstances(ServiceProjection.MergeSidecars(instances));
            batches = batches.Advance(batchNodes.Count, reader.ReceivedBytes);

            // A node that was imported from a peer can have the name of a local one.
            void AddNode(JsonElement node)
            {
                if (node.TextOrNull("PeerName") is null)
                {
                    instances.AddRange(ServiceJson.ParseNode(node, set.Consul!.Datacenter));
                }
            }
        }
    }

    private async Task StreamAsync(
        DataList list,
        ReadSize size,
        Action<JsonElement> onItem,
        CancellationToken cancellationToken
    )
    {
        ListOutcome[] outcomes = await reader.ReadEachAsync(
            [server],
            size,
            agent => agent.StreamListAsync(list, stale: true, onItem, cancellationToken),
            cancellationToken
        );
        IsFiltered |= outcomes[0].IsFiltered;
    }
}
