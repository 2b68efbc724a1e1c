using System.Text.Json;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Finds the services for a name with wildcards. It sends one request at a time.</summary>
internal sealed class ServiceSelectionReader(ServiceReads reads, ServicePattern pattern)
{
    private const string SidecarSuffix = "-sidecar-proxy";

    private ObservedFailure? failure;
    private bool canBeFiltered;

    public async Task<ServiceSelection> ReadAsync()
    {
        JsonElement services = await ReadListAsync("catalog/services", static sizes => sizes.Catalog / 4);
        string[] catalogNames = [.. services.Map().Keys];
        if (pattern.IsRegisteredName(catalogNames))
        {
            return new ServiceSelection([pattern.Text], Summary: null);
        }

        string[] matches = [.. catalogNames.Where(pattern.IsMatch)];
        IEnumerable<string> candidates = pattern.OnlyFailing ? await FindFailingServicesAsync() : matches;
        List<string> lostServices = await FindLostServicesAsync(matches, catalogNames);
        string[] owners = [.. matches, .. lostServices];

        var names = new SortedSet<string>(lostServices, StringComparer.OrdinalIgnoreCase);
        foreach (string name in candidates)
        {
            names.Add(await FindServiceOfSidecarAsync(name, owners) ?? name);
        }

        if (canBeFiltered)
        {
            failure ??= ServiceSelection.HiddenByAcls;
        }

        return ServiceSelection.Create(pattern, [.. names], catalogNames.Length, failure, reads.Set);
    }

    // One request covers all states, so that a check cannot change its state between two lists.
    private async Task<HashSet<string>> FindFailingServicesAsync()
    {
        string filter = Uri.EscapeDataString("Status != passing");
        JsonElement checks = await ReadListAsync($"health/state/any?filter={filter}", static sizes =>
            sizes.Catalog / 2
        );
        HashSet<string> names = [.. checks.Items().Select(GetService).OfType<string>()];
        IEnumerable<JsonElement> nodeChecks = checks.Items().Where(static check => GetService(check) is null);
        foreach (string node in nodeChecks.Select(static check => check.Text("Node")).Distinct())
        {
            JsonElement list = await ReadListAsync(
                $"catalog/node-services/{Uri.EscapeDataString(node)}",
                static sizes => sizes.Node
            );
            names.UnionWith(list.Items("Services").Select(static service => service.Text("Service")));
        }

        return names;

        static string? GetService(JsonElement check) => check.TextOrNull("ServiceName");
    }

    // A service of which only sidecars are left is in no list, and the checks of its sidecars can pass.
    private async Task<List<string>> FindLostServicesAsync(string[] matches, string[] catalogNames)
    {
        if (failure is not null || canBeFiltered)
        {
            return [];
        }

        IEnumerable<string> unlistedServices = matches
            .Where(static name => name.EndsWith(SidecarSuffix, StringComparison.Ordinal) && name != SidecarSuffix)
            .Select(static name => name[..^SidecarSuffix.Length])
            .Except(catalogNames, StringComparer.OrdinalIgnoreCase);
        List<string> lostServices = [];
        foreach (string service in unlistedServices)
        {
            Result<CatalogInstance[]> result = await reads.ReadVisibleInstancesAsync(service, meshOnly: true);
            if (!result.TryGet(out CatalogInstance[]? proxies, out failure))
            {
                break;
            }

            if (proxies.Any(SidecarPairs.NeedsInstance))
            {
                lostServices.Add(service);
            }
        }

        return lostServices;
    }

    // The checks of a service cover its proxies. The name alone does not prove that this is one of them.
    private async Task<string?> FindServiceOfSidecarAsync(string name, string[] services)
    {
        if (failure is not null || !name.EndsWith(SidecarSuffix, StringComparison.Ordinal))
        {
            return null;
        }

        string service = name[..^SidecarSuffix.Length];
        if (!services.Contains(service))
        {
            return null;
        }

        Result<CatalogInstance[]> result = await reads.ReadVisibleInstancesAsync(service, meshOnly: true);
        return result.Shows(proxies => proxies.Any(proxy => proxy.Service == name)) ? service : null;
    }

    // After a failure, this returns undefined elements and sends nothing, because the server can be overloaded.
    private async Task<JsonElement> ReadListAsync(string path, Func<DataSizes, long> estimateBytes)
    {
        if (failure is not null)
        {
            return default;
        }

        Result<CatalogList> result = await reads.ReadCatalogListAsync(path, estimateBytes);
        if (!result.TryGet(out CatalogList? list, out failure))
        {
            return default;
        }

        canBeFiltered |= !list.IsComplete;
        return list.Json;
    }
}
