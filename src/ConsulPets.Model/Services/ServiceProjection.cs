namespace ConsulPets.Services;

/// <summary>Turns the instances in the catalog into the results of Get-ConsulService.</summary>
internal static class ServiceProjection
{
    /// <summary>
    /// Adds the checks of each sidecar to its instance. A proxy without one counts as an instance of its service.
    /// </summary>
    /// <param name="instances">With each instance, the proxies on its node.</param>
    /// <returns>For one half of a <see cref="SidecarPairs">pair</see>, also the service of the other half.</returns>
    public static IEnumerable<(CatalogInstance Instance, string? MissingService)> MergeSidecars(
        IEnumerable<CatalogInstance> instances
    )
    {
        ILookup<bool, CatalogInstance> byIsProxy = instances.ToLookup(static item => item.ProxiedService is not null);
        Dictionary<(string Node, string Id), CatalogInstance> results = [];
        Dictionary<(string Node, string? Service), string> firstIds = [];
        foreach (CatalogInstance instance in byIsProxy[false])
        {
            results[(instance.Node, instance.Id)] = instance;
            firstIds.TryAdd((instance.Node, instance.Service), instance.Id);
        }

        HashSet<(string Node, string Id)> withoutProxy = [.. results.Keys];
        foreach (CatalogInstance proxy in byIsProxy[true])
        {
            string? id = proxy.SidecarOf ?? firstIds.GetValueOrDefault((proxy.Node, proxy.ProxiedService));
            if (id is not null && results.TryGetValue((proxy.Node, id), out CatalogInstance? owner))
            {
                results[(proxy.Node, id)] = owner with { Checks = [.. owner.Checks.Union(proxy.Checks)] };
                withoutProxy.Remove((proxy.Node, id));
            }
            else
            {
                results[(proxy.Node, proxy.Id)] = proxy with { Service = proxy.ProxiedService };
            }
        }

        return results.Select(pair => (pair.Value, FindMissingService(pair.Value, withoutProxy.Contains(pair.Key))));
    }

    /// <summary>Adds a critical check to one half of a pair, whose other half is known to be gone.</summary>
    public static CatalogInstance MarkAsLone(CatalogInstance half)
    {
        string text = half.ProxiedService is null
            ? SidecarPairs.DescribeLoneInstance(half)
            : SidecarPairs.DescribeLoneSidecar(half);
        return half with { Checks = [new(string.Empty, "Registration", "critical", text), .. half.Checks] };
    }

    public static ConsulServiceInstance ToResult(CatalogInstance instance, PetSetObservation? set, string? address)
    {
        string[] lines =
        [
            .. from check in instance.Checks
            where !check.IsPassing
            orderby check.IsCritical ? 0 : 1
            select SecretPatterns.Hide($"{check.Name}: {check.Output.Trim()}".TrimEnd(':', ' ')),
        ];
        return new ConsulServiceInstance
        {
            Name = instance.Service ?? string.Empty,
            Id = instance.Id,
            Status = GetStatus(instance),
            Address = instance.Address,
            Port = instance.Port,
            Node = instance.Node,
            Output = lines.Length == 0 ? null : string.Join('\n', lines),
            Tags = [.. instance.Tags],
            PetSet = set?.Workload.Name,
            Namespace = set?.Workload.Namespace,
            Context = set?.Context,
            KubeConfig = set?.KubeConfig,
            ConsulAddress = address,
        };
    }

    /// <summary>Returns the services in the order of their names, whose case Consul ignores.</summary>
    public static IEnumerable<ConsulService> Summarize(IEnumerable<ConsulServiceInstance> instances) =>
        instances
            .GroupBy(static instance => instance.Name, StringComparer.OrdinalIgnoreCase)
            .OrderBy(static service => service.Key, StringComparer.OrdinalIgnoreCase)
            .Select(static service => SummarizeService([.. service]));

    private static string? FindMissingService(CatalogInstance item, bool lacksProxy)
    {
        if (item.ProxiedService is not null && SidecarPairs.NeedsInstance(item))
        {
            return item.ProxiedService;
        }

        // The injector gives each sidecar this name.
        return lacksProxy && SidecarPairs.NeedsSidecar(item) ? $"{item.Service}-sidecar-proxy" : null;
    }

    private static ConsulService SummarizeService(ConsulServiceInstance[] instances)
    {
        ConsulServiceInstance first = instances[0];
        IEnumerable<string> tags = instances.SelectMany(static instance => instance.Tags).Distinct();
        return new ConsulService
        {
            Name = first.Name,
            Status = instances.Max(static instance => instance.Status),
            Passing = Count(ConsulServiceStatus.Passing),
            Warning = Count(ConsulServiceStatus.Warning),
            Critical = Count(ConsulServiceStatus.Critical),
            Tags = [.. tags.Order(StringComparer.Ordinal)],
            PetSet = first.PetSet,
            Namespace = first.Namespace,
            Context = first.Context,
            KubeConfig = first.KubeConfig,
            ConsulAddress = first.ConsulAddress,
            IsFromAllNamespaces = first.IsFromAllNamespaces,
        };

        int Count(ConsulServiceStatus status) => instances.Count(instance => instance.Status == status);
    }

    private static ConsulServiceStatus GetStatus(CatalogInstance instance)
    {
        if (instance.IsCritical)
        {
            return ConsulServiceStatus.Critical;
        }

        return instance.IsPassing ? ConsulServiceStatus.Passing : ConsulServiceStatus.Warning;
    }
}
