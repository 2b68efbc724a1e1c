using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Searches the catalog for a proxy that a Pod has under another name.</summary>
internal sealed class MeshNameReader(ServiceReads reads)
{
    private const int MaxNames = 5;

    public async Task<MeshNames> ReadAsync(ServiceState service, ObservedSource? source)
    {
        string? destinationName = await FindNameAsync(MeshNames.FindDestinationToLookUp(service, source));
        string? sourceName = await FindNameAsync(MeshNames.FindSourceToLookUp(service, source));
        return new MeshNames(destinationName, sourceName);
    }

    private async Task<string?> FindNameAsync(UnproxiedInstance? instance)
    {
        if (instance is null)
        {
            return null;
        }

        IReadOnlyList<string> names = instance.Pod?.ConsulNames ?? [];
        if (names.Count == 0)
        {
            string filter = $"ServiceAddress == `{instance.Address}` and ServiceKind != `connect-proxy`";
            names = await reads.ListServiceNamesAsync(filter);
        }

        foreach (string name in names.Except([instance.Service]).Take(MaxNames))
        {
            Result<CatalogInstance[]> result = await reads.ReadVisibleInstancesAsync(name, meshOnly: true);
            if (result.Shows(proxies => proxies.Any(instance.SharesPodWith)))
            {
                return name;
            }
        }

        return null;
    }
}
