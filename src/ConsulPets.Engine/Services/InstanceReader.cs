using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the instances of services from a follower's own copy, with the checks of their sidecars.</summary>
internal sealed class InstanceReader(DataSource source, CancellationToken cancellationToken)
{
    private readonly Dictionary<string, bool> isVisibleByName = [];
    private readonly SortedSet<string> halfReadNames = new(StringComparer.OrdinalIgnoreCase);
    private Task<string?>? unreportedFiltering;
    private bool isAnyFiltered;
    private bool canAuthorize = true;
    private string? consulNamespace;

    /// <summary>Returns a note about the namespace that Consul Enterprise has listed, or null.</summary>
    public string? DescribeNamespace()
    {
        if (consulNamespace is null && !source.Consul.Members.Any(static member => member.IsEnterprise))
        {
            return null;
        }

        string listed = consulNamespace is null ? "one namespace" : $"the namespace '{consulNamespace}'";
        return $"The results for {source.Name} cover only {listed} of Consul Enterprise. "
            + "To list another namespace, set CONSUL_NAMESPACE, or specify a token of that namespace with -Token.";
    }

    /// <summary>Returns a warning if ACLs can have hidden a part of any response. Otherwise, returns null.</summary>
    public async Task<string?> FindHiddenAsync()
    {
        string? warning = await FindHiddenAsync(isAnyFiltered);
        return halfReadNames.Count == 0
            ? warning
            : $"{warning} The status of these services covers only the instance or only the sidecar: "
                + $"{Phrases.List([.. halfReadNames.Select(PlainText.Sanitize)])}.";
    }

    /// <summary>Returns the instances of one service. A sidecar that is named here counts as a service.</summary>
    public async Task<IEnumerable<CatalogInstance>> ReadServiceAsync(string name)
    {
        (CatalogInstance[] instances, bool hidesInstances) = await ReadAsync(name, ofMesh: false);
        (CatalogInstance[] meshInstances, bool hidesProxies) = await ReadAsync(name, ofMesh: true);

        // Consul returns the proxies of a service only to a token that can read that service.
        if (meshInstances.Length > 0)
        {
            isVisibleByName[name] = true;
        }

        CatalogInstance[] items =
        [
            .. instances.Select(static instance => instance with { ProxiedService = null }),
            .. meshInstances.Where(static instance => instance.ProxiedService is not null),
        ];
        return await MergeAsync(items, static _ => true, hidesInstances || hidesProxies);
    }

    /// <summary>Passes the instances of the selected services, in batches of whole nodes.</summary>
    public async Task ForEachBatchAsync(
        Func<string, bool> isSelected,
        Func<IEnumerable<CatalogInstance>, Task> onInstances
    )
    {
        DataSizes? sizes = await source.EstimateSizesAsync(cancellationToken);
        var nodes = new List<string>();
        var nodesSize = new ReadSize(sizes?.Nodes ?? 0);
        await StreamAsync(DataKinds.Nodes, nodesSize, node => nodes.Add(node.Text("Node")));

        var batches = NodeBatches.Create([.. nodes], sizes);
        while (batches.ReadCount < nodes.Count)
        {
            IReadOnlyList<string> batchNodes = batches.GetNextBatch();
            DataList list = DataKinds.ServicesAndChecks.Where(NodeBatches.CreateFilter(batchNodes));
            var instances = new List<CatalogInstance>();
            await StreamAsync(list, batches.EstimateSize(batchNodes.Count), AddNode);
            await onInstances(await MergeAsync(instances, isSelected, isAnyFiltered));
            batches = batches.Advance(batchNodes.Count, source.ReceivedBytes);

            // A node that was imported from a peer can have the name of a local one.
            void AddNode(JsonElement node)
            {
                if (node.TextOrNull("PeerName") is null)
                {
                    instances.AddRange(ServiceJson.ParseNode(node, source.Consul.Datacenter));
                    consulNamespace ??= node.Items("Services").FirstOrDefault().TextOrNull("Namespace");
                }
            }
        }
    }

    private async Task<(CatalogInstance[] Items, bool IsFiltered)> ReadAsync(string name, bool ofMesh)
    {
        // One service can have nearly all instances.
        (JsonElement list, bool isFiltered) = await source.ReadAsync(
            static sizes => sizes.Catalog,
            agent => agent.ReadInstancesAsync(name, ofMesh, source.Scope?.Query ?? string.Empty, cancellationToken),
            cancellationToken
        );
        isAnyFiltered |= isFiltered;
        consulNamespace ??= list.Items().FirstOrDefault().TextOrNull("Service", "Namespace");
        return (ServiceJson.ParseInstances(list, source.Consul.Datacenter), isFiltered);
    }

    private async Task<IEnumerable<CatalogInstance>> MergeAsync(
        IEnumerable<CatalogInstance> instances,
        Func<string, bool> isSelected,
        bool isFiltered
    )
    {
        bool isComplete = await FindHiddenAsync(isFiltered) is null;
        List<CatalogInstance> results = [];
        foreach ((CatalogInstance instance, string? missingService) in ServiceProjection.MergeSidecars(instances))
        {
            string name = instance.Service ?? string.Empty;
            if (!isSelected(name))
            {
                continue;
            }

            if (missingService is null)
            {
                results.Add(instance);
            }
            else if (isComplete || await IsVisibleAsync(missingService))
            {
                results.Add(ServiceProjection.MarkAsLone(instance));
            }
            else
            {
                halfReadNames.Add(name);
                results.Add(instance);
            }
        }

        return results;
    }

    // Both halves of a pair are on one node, so only the name of a service can hide one of them.
    private async Task<bool> IsVisibleAsync(string name)
    {
        if (!isVisibleByName.TryGetValue(name, out bool isVisible))
        {
            bool? canRead = canAuthorize
                ? await source.Agent.AuthorizeServiceAsync(name, "read", cancellationToken)
                : null;
            canAuthorize = canRead is not null;
            isVisible = canRead ?? await HidesNothingAsync();
            isVisibleByName[name] = isVisible;
        }

        return isVisible;

        // The question about the permission is a POST, which the reader role cannot send.
        async Task<bool> HidesNothingAsync()
        {
            (CatalogInstance[] instances, bool isFiltered) = await ReadAsync(name, ofMesh: false);
            return instances.Length > 0 || await FindHiddenAsync(isFiltered) is null;
        }
    }

    // For a response that is not marked as filtered, the answer depends only on the token, which is read once.
    private Task<string?> FindHiddenAsync(bool isFiltered)
    {
        return isFiltered ? FindAsync() : unreportedFiltering ??= FindAsync();

        Task<string?> FindAsync() =>
            ListCaveats.FindHiddenAsync(source, "services or nodes", isFiltered, cancellationToken);
    }

    private async Task StreamAsync(DataList list, ReadSize size, Action<JsonElement> onItem)
    {
        ListOutcome outcome = await source.ReadAsync(
            size,
            agent => agent.StreamListAsync(source.Narrow(list), stale: true, onItem, cancellationToken),
            cancellationToken
        );
        isAnyFiltered |= outcome.IsFiltered;
    }
}
