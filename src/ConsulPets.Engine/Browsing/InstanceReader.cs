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
    private Task<string?>? unreportedFiltering;
    private bool isAnyFiltered;

    /// <summary>Returns a warning if ACLs can have hidden a part of any response. Otherwise, returns null.</summary>
    public Task<string?> FindHiddenAsync(CancellationToken cancellationToken) =>
        FindHiddenAsync(isAnyFiltered, cancellationToken);

    /// <summary>Returns the instances of one service. A sidecar that is named here counts as a service.</summary>
    public async Task<IEnumerable<CatalogInstance>> ReadServiceAsync(string name, CancellationToken cancellationToken)
    {
        (CatalogInstance[] instances, bool hidesInstances) = await ReadAsync(ofMesh: false);
        (CatalogInstance[] meshInstances, bool hidesProxies) = await ReadAsync(ofMesh: true);
        CatalogInstance[] items =
        [
            .. instances.Select(static instance => instance with { ProxiedService = null }),
            .. meshInstances.Where(static instance => instance.ProxiedService is not null),
        ];
        return await MergeAsync(items, hidesInstances || hidesProxies, cancellationToken);

        async Task<(CatalogInstance[] Items, bool IsFiltered)> ReadAsync(bool ofMesh)
        {
            // One service can have nearly all instances.
            (JsonElement list, bool isFiltered) = await reader.ReadAsync(
                server,
                static sizes => sizes.Catalog,
                agent => agent.ReadInstancesAsync(name, ofMesh, string.Empty, cancellationToken),
                cancellationToken
            );
            isAnyFiltered |= isFiltered;
            string? datacenter = set.Consul!.Datacenter;
            return ([.. list.Items().Select(entry => ServiceJson.ParseInstance(entry, datacenter))], isFiltered);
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
            await onInstances(await MergeAsync(instances, isAnyFiltered, cancellationToken));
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

    private async Task<IEnumerable<CatalogInstance>> MergeAsync(
        IEnumerable<CatalogInstance> instances,
        bool isFiltered,
        CancellationToken cancellationToken
    )
    {
        bool isComplete = await FindHiddenAsync(isFiltered, cancellationToken) is null;
        return ServiceProjection.MergeSidecars(instances, isComplete);
    }

    // For a response that is not marked as filtered, the answer depends only on the token, which is read once.
    private Task<string?> FindHiddenAsync(bool isFiltered, CancellationToken cancellationToken)
    {
        return isFiltered ? FindAsync() : unreportedFiltering ??= FindAsync();

        Task<string?> FindAsync() =>
            ListCaveats.FindHiddenAsync(cluster, set, "services or nodes", isFiltered, cancellationToken);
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
        isAnyFiltered |= outcomes[0].IsFiltered;
    }
}
