using System.Management.Automation;
using ConsulPets.Browsing;
using ConsulPets.Completion;
using ConsulPets.Engine.Browsing;
using ConsulPets.Engine.Services;
using ConsulPets.Hosting;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <summary>Lists the services in Consul's catalog with their health, or their instances.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulService")]
[OutputType(typeof(ConsulService), typeof(ConsulServiceInstance))]
public sealed class GetConsulServiceCommand : BrowsingCmdlet
{
    [Parameter(Position = 0)]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    public string[] Name { get; set; } = ["*"];

    [Parameter]
    public SwitchParameter Instance { get; set; }

    private protected override async Task ListAsync(ClusterConnection cluster, PetSetObservation set)
    {
        var reader = new InstanceReader(cluster, set);
        bool isDiscovered = IsDiscoveredNamespace(cluster.Api.Connection, set.Workload.Namespace);
        HashSet<string> foundNames = new(StringComparer.OrdinalIgnoreCase);
        List<ConsulServiceInstance> instancesToCount = [];
        var patterns = new NamePatterns(Name);
        if (Name.Any(WildcardPattern.ContainsWildcardCharacters))
        {
            await reader.ForEachBatchAsync(patterns.IsMatch, AddAsync, StopToken);
        }

        foreach (string name in patterns.FindMissing(foundNames))
        {
            await ReportErrorsAsync(async () =>
            {
                await AddAsync(
                    ServiceArgument.IsServiceName(name) ? await reader.ReadServiceAsync(name, StopToken) : []
                );
                if (!foundNames.Contains(name))
                {
                    throw await CreateNotFoundErrorAsync(cluster, set, name);
                }
            });
        }

        await WriteAllAsync(ServiceProjection.Summarize(instancesToCount));
        if (await reader.FindHiddenAsync(StopToken) is { } warning)
        {
            await WarnAsync(warning);
        }

        async Task AddAsync(IEnumerable<CatalogInstance> instances)
        {
            ConsulServiceInstance[] results =
            [
                .. instances
                    .Select(instance =>
                        ServiceProjection.ToResult(instance, set) with
                        {
                            IsFromAllNamespaces = isDiscovered,
                        }
                    )
                    .OrderBy(static instance => instance.Name, StringComparer.OrdinalIgnoreCase)
                    .ThenBy(static instance => instance.Id, StringComparer.Ordinal)
                    .ThenBy(static instance => instance.Node, StringComparer.Ordinal),
            ];
            foundNames.UnionWith(results.Select(static instance => instance.Name));
            if (Instance)
            {
                await WriteAllAsync(results);
            }
            else
            {
                instancesToCount.AddRange(results);
            }
        }
    }

    private async Task<ConsulPetsException> CreateNotFoundErrorAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        string name
    )
    {
        using var reads = new ServiceReads(cluster, set, StopToken);
        string suggestion = Spelling.DidYouMean(name, await reads.ListServiceNamesAsync());
        return new ConsulPetsException(
            ErrorId.ServiceNotFound,
            $"Found no instance of the service '{name}' in {set.Workload.FullName}.{suggestion}",
            Advice.Run("To find out why it is missing", $"Test-ConsulService {name} -PetSet {set.Workload.Name}"),
            name
        );
    }
}
