using ConsulPets.Services;

namespace ConsulPets.Browsing;

/// <summary>Turns the instances in the catalog into the results of Get-ConsulService.</summary>
internal static class ServiceProjection
{
    private const string Passing = "Passing";
    private const string Warning = "Warning";
    private const string Critical = "Critical";

    /// <summary>
    /// Adds the checks of each sidecar to its instance. A proxy without one counts as an instance of its service. One
    /// half of a <see cref="SidecarPairs">pair</see> gets a critical check.
    /// </summary>
    /// <param name="instances">With each instance, the proxies on its node.</param>
    /// <param name="isComplete">False if ACLs can hide the other half of a pair.</param>
    public static IEnumerable<CatalogInstance> MergeSidecars(IEnumerable<CatalogInstance> instances, bool isComplete)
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

        return isComplete
            ? results.Select(pair => CheckPair(pair.Value, withoutProxy.Contains(pair.Key)))
            : results.Values;
    }

    public static ConsulServiceInstance ToResult(CatalogInstance instance, PetSetObservation set)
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
            Status = GetStatus(instance.IsCritical, instance.IsPassing),
            Address = instance.Address,
            Port = instance.Port,
            Node = instance.Node,
            Output = lines.Length == 0 ? null : string.Join('\n', lines),
            Tags = instance.Tags,
            PetSet = set.Workload.Name,
            Namespace = set.Workload.Namespace,
            Context = set.Context,
            KubeConfig = set.KubeConfig,
        };
    }

    /// <summary>Returns the services in the order of their names, whose case Consul ignores.</summary>
    public static IEnumerable<ConsulService> Summarize(IEnumerable<ConsulServiceInstance> instances) =>
        instances
            .GroupBy(static instance => instance.Name, StringComparer.OrdinalIgnoreCase)
            .OrderBy(static service => service.Key, StringComparer.OrdinalIgnoreCase)
            .Select(static service => SummarizeService([.. service]));

    private static CatalogInstance CheckPair(CatalogInstance item, bool lacksProxy)
    {
        if (item.ProxiedService is not null && SidecarPairs.NeedsInstance(item))
        {
            return AddFault(SidecarPairs.DescribeLoneSidecar(item));
        }

        return lacksProxy && SidecarPairs.NeedsSidecar(item) ? AddFault(SidecarPairs.DescribeLoneInstance(item)) : item;

        CatalogInstance AddFault(string text) =>
            item with
            {
                Checks = [new(string.Empty, "Registration", "critical", text), .. item.Checks],
            };
    }

    private static ConsulService SummarizeService(ConsulServiceInstance[] instances)
    {
        ConsulServiceInstance first = instances[0];
        IEnumerable<string> tags = instances.SelectMany(static instance => instance.Tags).Distinct();
        return new ConsulService
        {
            Name = first.Name,
            Status = GetStatus(Count(Critical) > 0, Count(Passing) == instances.Length),
            Passing = Count(Passing),
            Warning = Count(Warning),
            Critical = Count(Critical),
            Tags = [.. tags.Order(StringComparer.Ordinal)],
            PetSet = first.PetSet,
            Namespace = first.Namespace,
            Context = first.Context,
            KubeConfig = first.KubeConfig,
            IsFromAllNamespaces = first.IsFromAllNamespaces,
        };

        int Count(string status) => instances.Count(instance => instance.Status == status);
    }

    private static string GetStatus(bool isCritical, bool isPassing)
    {
        if (isCritical)
        {
            return Critical;
        }

        return isPassing ? Passing : Warning;
    }
}
