using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads why the Deployments of a service cannot create their Pods.</summary>
internal sealed class CreationFailureReader(ServiceReads reads)
{
    private const int MaxDeployments = 10;

    public async Task<Result<CreationFailure[]>[]> ReadAsync(ServiceState service)
    {
        if (service.Pods.Requested is not null || service.IsVirtual)
        {
            return [];
        }

        if (service.Pods.Found.Count > 0)
        {
            IEnumerable<WorkloadId> owners = service
                .Pods.Found.Select(static pod => pod.State.Owner)
                .Where(static owner => owner.Kind == "Deployment")
                .Distinct()
                .Take(MaxDeployments);
            return await Task.WhenAll(owners.Select(owner => ReadAsync(owner.Namespace, owner.Name)));
        }

        // Without a Pod, only the name leads to the Deployment.
        string? namespaceName = service
            .Pods.Orphans.FirstOrDefault(static orphan => orphan.IsFromThisCluster)
            ?.Instance.Pod?.Namespace;
        bool lacksPods = service.IsMissing || namespaceName is not null;
        return lacksPods && ServiceDiscoveryCheck.IsDnsLabel(service.Name)
            ? [await ReadAsync(namespaceName, service.Name)]
            : [];
    }

    private async Task<Result<CreationFailure[]>> ReadAsync(string? namespaceName, string name)
    {
        var list = await reads.Store.ListNamedAsync(KubernetesResource.Deployments, namespaceName, name);
        return list.Select(static items =>
            items.Select(ComponentReader.FindCreationFailure).OfType<CreationFailure>().ToArray()
        );
    }
}
