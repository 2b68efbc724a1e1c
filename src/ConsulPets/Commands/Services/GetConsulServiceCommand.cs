using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Services;
using ConsulPets.Hosting;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <summary>Lists the services in Consul's catalog with their health, or their instances.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulService")]
[OutputType(typeof(ConsulService), typeof(ConsulServiceInstance))]
public sealed class GetConsulServiceCommand : DataCmdlet
{
    private readonly HashSet<(string Name, DataLocation Location, string? PetSet)> pipedServices = [];
    private readonly HashSet<string> notes = [];

    [Parameter(Position = 0)]
    [ValidateNotNullOrEmpty]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    public string[] Name { get; set; } = ["*"];

    [Parameter]
    public SwitchParameter Instance { get; set; }

    [Parameter(Position = 1, ValueFromPipeline = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    public SwitchParameter Stale { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public PSObject? InputObject { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? Address;

    private PetSetReference? SpecifiedPetSet => WasSpecified(nameof(PetSet)) ? PetSet : null;

    protected override Task ProcessAsync()
    {
        bool hasName = WasSpecified(nameof(Name));
        return InputObject?.BaseObject switch
        {
            ConsulService item when !hasName => ListAgainAsync(
                item.Name,
                Locate(item, item.PetSet, item.ConsulAddress)
            ),
            ConsulServiceInstance item when !hasName => ListAgainAsync(
                item.Name,
                Locate(item, item.PetSet, item.ConsulAddress)
            ),
            string name when !hasName => ListAsync([name], BoundLocation, SpecifiedPetSet),
            string name when !HasScriptBlockArgument => throw ErrorRecords.InvalidArgument(
                $"'{name}' from the pipeline names a service, so it cannot be used together with -Name.",
                "Omit -Name. Specify a pet set with -PetSet, or pipe it from Get-ConsulPetSet.",
                name
            ),
            _ => ListNamesAsync(),
        };
    }

    private async Task ListNamesAsync()
    {
        Resolver.CheckInput(PetSet);
        if (Address is not null && MyInvocation.ExpectingInput)
        {
            throw ErrorRecords.InvalidArgument(
                "-Address and a pet set from the pipeline cannot be used together.",
                "Omit -Address or the input.",
                Address
            );
        }

        await ListAsync(Name, BoundLocation, PetSet);
    }

    /// <summary>Returns where an earlier result is read again.</summary>
    private DataLocation Locate(ClusterObject service, string? petSet, string? address)
    {
        DataLocation location = BoundLocation with
        {
            Address = Address ?? address,
            Namespace = Namespace ?? service.Namespace,
            PetSet = petSet,
        };
        if (SpecifiedPetSet is not { Text: null } setObject)
        {
            return location;
        }

        // PowerShell has bound these to the service, but a pet set object has its own cluster.
        return location with
        {
            Context = WasSpecified(nameof(Context)) ? Context : setObject.Context,
            KubeConfig = WasSpecified(nameof(KubeConfig)) ? KubeConfig : setObject.KubeConfig,
        };
    }

    private Task ListAgainAsync(string name, DataLocation location)
    {
        // All instances of a service ask the same question.
        bool isNew = pipedServices.Add((name, location, SpecifiedPetSet?.ToString()));
        return isNew ? ListAsync([NamePatterns.Escape(name)], location, SpecifiedPetSet) : Task.CompletedTask;
    }

    private async Task ListAsync(string[] names, DataLocation location, PetSetReference? petSet)
    {
        DataSource source = await OpenForReadingAsync(location, petSet, ReadOrder.PreferFollower, Stale);
        var reader = new InstanceReader(source, StopToken);
        bool isDiscovered =
            source.Set is { } set
            && Resolver.IsDiscoveredNamespace(source.Cluster!.Api.Connection, set.Workload.Namespace);
        HashSet<string> foundNames = new(StringComparer.OrdinalIgnoreCase);
        List<ConsulServiceInstance> instancesToCount = [];
        var patterns = new NamePatterns(names);

        // A name such as 'a/b' is not safe in a URL, so the command finds it in the whole catalog.
        if (names.Any(name => WildcardPattern.ContainsWildcardCharacters(name) || !ServiceArgument.IsServiceName(name)))
        {
            await reader.ForEachBatchAsync(patterns.IsMatch, AddAsync);
        }

        foreach (string name in patterns.FindMissing(foundNames))
        {
            await ReportErrorsAsync(async () =>
            {
                await AddAsync(ServiceArgument.IsServiceName(name) ? await reader.ReadServiceAsync(name) : []);
                if (!foundNames.Contains(name))
                {
                    throw await CreateNotFoundErrorAsync(source, name);
                }
            });
        }

        await WriteAllAsync(ServiceProjection.Summarize(instancesToCount));
        if (await reader.FindHiddenAsync() is { } warning)
        {
            await WarnAsync(warning);
        }

        if (reader.DescribeNamespace() is { } note && notes.Add(note))
        {
            await InformAsync(note, isLogged: true);
        }

        async Task AddAsync(IEnumerable<CatalogInstance> instances)
        {
            ConsulServiceInstance[] results =
            [
                .. instances
                    .Select(instance =>
                        ServiceProjection.ToResult(instance, source.Set, source.Address) with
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

    private async Task<ConsulPetsException> CreateNotFoundErrorAsync(DataSource source, string name)
    {
        string message = $"Found no instance of the service '{name}' in {source.Name}.";
        if (source.Set is not { } set)
        {
            Advice listing = Advice.Run("To list the services", $"Get-ConsulService -Address {source.Address}");
            return new ConsulPetsException(ErrorId.ServiceNotFound, message, listing, name);
        }

        using var reads = new ServiceReads(source.Cluster!, set, StopToken);
        string suggestion = Spelling.DidYouMean(name, await reads.ListServiceNamesAsync());
        Advice advice = ServiceArgument.IsServiceName(name)
            ? Advice.Run("To find out why it is missing", $"Test-ConsulService {name} -PetSet {set.Workload.Name}")
            : Advice.Run("To list the services", $"Get-ConsulService -PetSet {set.Workload.Name}");
        return new ConsulPetsException(ErrorId.ServiceNotFound, message + suggestion, advice, name);
    }
}
