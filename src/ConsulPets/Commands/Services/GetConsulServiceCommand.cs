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
    private readonly HashSet<string> pipedServices = [];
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

    [Parameter(ValueFromPipeline = true)]
    public PSObject? InputObject { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? Address;

    private bool HasSpecifiedSource => WasSpecified(nameof(PetSet)) || WasSpecified(nameof(Address));

    protected override Task ProcessAsync()
    {
        // Forget the address of the previous input.
        Address = WasSpecified(nameof(Address)) ? Address : null;
        object? input = WasSpecified(nameof(Name)) || HasScriptBlockArgument ? null : InputObject?.BaseObject;
        return input switch
        {
            ConsulService service => ListAgainAsync(service, service.Name, service.PetSet, service.ConsulAddress),
            ConsulServiceInstance item => ListAgainAsync(item, item.Name, item.PetSet, item.ConsulAddress),
            string name when HasSpecifiedSource || !MyInvocation.ExpectingInput => ListAsync([name], PetSet),
            string text when PetSet is not null && !IsBuiltInService(text) => ListPetSetOrServiceAsync(text),
            _ => ListNamesAsync(),
        };
    }

    // Each catalog has this service, which would hide that the pet set of that name is missing.
    private static bool IsBuiltInService(string name) => name.Equals("consul", StringComparison.OrdinalIgnoreCase);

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

        await ListAsync(Name, PetSet);
    }

    private Task ListAgainAsync(ClusterObject service, string name, string? petSet, string? address)
    {
        Namespace ??= service.Namespace;
        Address ??= address;
        if (WasSpecified(nameof(PetSet)) && PetSet is { Text: null })
        {
            // PowerShell has bound these to the service, but a pet set object has its own cluster.
            Context = WasSpecified(nameof(Context)) ? Context : PetSet.Context;
            KubeConfig = WasSpecified(nameof(KubeConfig)) ? KubeConfig : PetSet.KubeConfig;
        }

        PetSetReference? reference = PetSet ?? (petSet is null ? null : new PetSetReference(petSet));

        // All instances of a service ask the same question.
        bool isNew = pipedServices.Add(string.Join('\n', name, reference, Namespace, Context, KubeConfig, Address));
        return isNew ? ListAsync([NamePatterns.Escape(name)], reference) : Task.CompletedTask;
    }

    // The pet set comes first, and keeps its error, because released scripts pipe the names of pet sets.
    private async Task ListPetSetOrServiceAsync(string text)
    {
        try
        {
            await ListAsync(Name, PetSet);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.KubeConfigNotFound && Resolver.FindDefaultAddress(null) is not null)
        {
            await ListAsync([text], null);
        }
        catch (ConsulPetsException missingSet)
            when (missingSet.ErrorId is ErrorId.PetSetNotFound or ErrorId.KubernetesForbidden)
        {
            string reason = "No service has this name either.";
            try
            {
                if (await ListAsync([text], null, reportsMissing: false))
                {
                    return;
                }
            }
            catch (ConsulPetsException exception)
            {
                reason = $"Cannot look for a service with this name: {exception.Message}";
            }

            throw new ConsulPetsException(
                missingSet.ErrorId,
                $"{missingSet.Message} {reason}",
                missingSet.Advice,
                missingSet.Target
            )
            {
                EndsCommand = missingSet.EndsCommand,
            };
        }
    }

    /// <summary>Writes the services that match, and returns whether there are any.</summary>
    private async Task<bool> ListAsync(string[] names, PetSetReference? petSet, bool reportsMissing = true)
    {
        DataSource source = await OpenForReadingAsync(petSet, ReadOrder.PreferFollower);
        var reader = new InstanceReader(source);
        bool isDiscovered =
            source.Set is { } set
            && Resolver.IsDiscoveredNamespace(source.Cluster!.Api.Connection, set.Workload.Namespace);
        HashSet<string> foundNames = new(StringComparer.OrdinalIgnoreCase);
        List<ConsulServiceInstance> instancesToCount = [];
        var patterns = new NamePatterns(names);

        // A name such as 'a/b' is not safe in a URL, so the command finds it in the whole catalog.
        if (names.Any(name => WildcardPattern.ContainsWildcardCharacters(name) || !ServiceArgument.IsServiceName(name)))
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
                if (reportsMissing && !foundNames.Contains(name))
                {
                    throw await CreateNotFoundErrorAsync(source, name);
                }
            });
        }

        await WriteAllAsync(ServiceProjection.Summarize(instancesToCount));
        if (await reader.FindHiddenAsync(StopToken) is { } warning)
        {
            await WarnAsync(warning);
        }

        if (reader.DescribeNamespace() is { } note && notes.Add(note))
        {
            await InformAsync(note, isLogged: true);
        }

        return foundNames.Count > 0;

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
