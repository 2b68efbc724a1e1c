using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the instances and proxies of a service.</summary>
/// <param name="pod">The Pod that the user has asked about.</param>
internal sealed class ServiceCatalogReader(ServiceReads reads, ServicePod? pod)
{
    /// <param name="name">For a Pod without a sidecar, only the first name to try.</param>
    public async Task<Result<ServiceCatalog>> ReadAsync(string name)
    {
        if (pod is null && ServiceDnsName.Parse(name) is { } dnsName)
        {
            return await ReadByDnsNameAsync(name, dnsName);
        }

        Result<ServiceCatalog> catalog = await ReadByNameAsync(name);
        if (pod is null || pod.IsInjected || !LacksPod(catalog))
        {
            return catalog;
        }

        foreach (string otherName in await FindOtherNamesAsync(pod))
        {
            Result<ServiceCatalog> otherCatalog = await ReadByNameAsync(otherName);
            if (!LacksPod(otherCatalog))
            {
                return otherCatalog;
            }
        }

        return catalog;
    }

    // A service that is registered under the whole name wins, also if ACLs hide its instances.
    private async Task<Result<ServiceCatalog>> ReadByDnsNameAsync(string name, ServiceDnsName dnsName)
    {
        Result<InstanceList> literalInstances = await reads.ReadInstancesAsync(name);
        if (!literalInstances.TryGet(out InstanceList? list, out ObservedFailure? failure))
        {
            return new(failure);
        }

        if (list.Items.Length > 0 || list.IsFiltered)
        {
            return await ReadByNameAsync(name);
        }

        Result<ServiceCatalog> result = await ReadByNameAsync(dnsName.Service);
        return result.IfRead() is { } catalog ? new(catalog with { DnsName = dnsName }) : result;
    }

    private bool LacksPod(Result<ServiceCatalog> result) =>
        result.IfRead() is { IsComplete: true } catalog && !catalog.GetInstances(pod).Any();

    // An application that registers itself can choose any name, and catalog sync can add a prefix.
    private async Task<IEnumerable<string>> FindOtherNamesAsync(ServicePod owner)
    {
        if (owner.Address is null)
        {
            return owner.SyncNames;
        }

        string filter =
            $"ServiceAddress == `{owner.Address}` or (ServiceMeta[`{ServiceJson.SyncedPodKey}`] == "
            + $"`{owner.Id.Name}` and ServiceMeta[`{ServiceJson.SyncedNamespaceKey}`] == `{owner.Id.Namespace}`)";
        string[] names = await reads.ListServiceNamesAsync(filter);
        return names.Take(1).Union(owner.SyncNames);
    }

    private async Task<Result<ServiceCatalog>> ReadByNameAsync(string name)
    {
        Task<Result<InstanceList>> instancesRead = reads.ReadInstancesAsync(name);
        Result<CatalogInstance[]> proxies = await reads.ReadVisibleInstancesAsync(name, meshOnly: true);
        Result<InstanceList> result = await instancesRead;
        if (!result.TryGet(out InstanceList? list, out ObservedFailure? failure))
        {
            return new(failure);
        }

        if (list.Items is not [var firstInstance, ..])
        {
            // A virtual service has no instance to hide. Only the request for its proxies shows that the token cannot
            // read it.
            bool isDenied = proxies.Failure is { IsDenied: true };
            return new(new ServiceCatalog(name, [], list.IsComplete && !isDenied, proxies, new(Array.Empty<string>())));
        }

        Result<string[]> publicIds = await ReadPublicIdsAsync(name, firstInstance.Node);
        await RefreshWorstCheckAsync(list.Items);
        return new(new ServiceCatalog(firstInstance.Service ?? name, list.Items, list.IsComplete, proxies, publicIds));
    }

    private Task<Result<string[]>> ReadPublicIdsAsync(string name, string node) =>
        reads.ReadLargeAsync(
            static sizes => sizes.Service,
            async (agent, cancellationToken) =>
            {
                JsonElement[] instances = await agent.ReadInstancesAnonymouslyAsync(name, node, cancellationToken);
                return instances.Select(static instance => instance.Text("ServiceID")).ToArray();
            }
        );

    // The catalog gets the output of a check minutes after the agent that runs it.
    private async Task RefreshWorstCheckAsync(CatalogInstance[] instances)
    {
        IEnumerable<CatalogInstance> requestedInstances = pod is null ? instances : instances.Where(pod.Owns);
        if (ServiceHealthCheck.FindWorstCheck(requestedInstances) is not ({ } instance, { } worstCheck))
        {
            return;
        }

        if (instance.FindServer(reads.Set) is not { } server)
        {
            return;
        }

        Result<string> result = await reads.ReadLargeAsync(
            static sizes => sizes.Service,
            (agent, cancellationToken) => agent.ReadCheckOutputAsync(worstCheck.Id, cancellationToken),
            server
        );
        if (result.IfRead() is { Length: > 0 } output)
        {
            InstanceCheck[] checks =
            [
                .. instance.Checks.Select(check => check == worstCheck ? check with { Output = output } : check),
            ];
            instances[Array.IndexOf(instances, instance)] = instance with { Checks = checks };
        }
    }
}
