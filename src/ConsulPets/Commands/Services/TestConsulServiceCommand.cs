using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Services;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;
using ConsulPets.Leftovers;
using ConsulPets.Services;

namespace ConsulPets.Commands;

/// <summary>Finds out why a service or a Pod is missing from Consul, unhealthy, or denied.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulService", DefaultParameterSetName = nameof(Name))]
[OutputType(typeof(ConsulPetSetCheck), typeof(bool))]
public sealed class TestConsulServiceCommand : PetSetCmdlet
{
    private int serviceCount;
    private int healthyCount;

    // The values are checked later. If PowerShell refused one from the pipeline, -Quiet would not count it.
    [Parameter(
        Mandatory = true,
        Position = 0,
        ParameterSetName = nameof(Name),
        ValueFromPipeline = true,
        ValueFromPipelineByPropertyName = true
    )]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    [AllowEmptyString]
    public string? Name { get; set; }

    [Parameter(Mandatory = true, ParameterSetName = nameof(Pod), ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PodCompleter))]
    [AllowEmptyString]
    public string? Pod { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ServiceCompleter))]
    public string? From { get; set; }

    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    public SwitchParameter Quiet { get; set; }

    protected override object? ErrorTarget => Name ?? Pod;

    protected override async Task ProcessAsync()
    {
        serviceCount++;
        string? name = ParameterSetName == nameof(Pod) ? null : RequireServiceName();
        ServiceSource? source = ParseSource();
        ClusterConnection cluster = await OpenAsync();
        using var readAhead = new ReadAhead(
            CommandMemory.GetOrCreate((GetCommandCache(cluster, PetSet), Name, Pod, From)).Reads,
            StopToken
        );
        ObservedWorkload set = await FindOnePetSetAsync(cluster, PetSet);
        NamedPod? pod = name is null ? ParsePod(set.Namespace) : null;
        IReadOnlyList<ConsulPetSetCheck> checks = await new ServiceChecker(cluster).RunAsync(
            set,
            name,
            pod,
            source,
            StopToken
        );
        if (PetSetChecks.IsSuccess(checks))
        {
            healthyCount++;
        }
        if (!Quiet)
        {
            await WriteAllAsync(checks.Select(check => WithServiceColumns(check, name ?? pod!.FullName, source)));
        }
    }

    protected override Task EndAsync() =>
        Quiet ? WriteAsync(serviceCount > 0 && healthyCount == serviceCount) : Task.CompletedTask;

    private static PSObject WithServiceColumns(ConsulPetSetCheck check, string service, ServiceSource? source)
    {
        var item = PSObject.AsPSObject(check);
        item.TypeNames.Insert(0, $"{typeof(ConsulPetSetCheck).FullName}#Service");
        item.Properties.Add(new PSNoteProperty("Service", PlainText.Sanitize(service)));
        item.Properties.Add(new PSNoteProperty(nameof(From), source is null ? null : PlainText.Sanitize($"{source}")));
        return item;
    }

    private static bool IsServiceName(string? name) =>
        !string.IsNullOrWhiteSpace(name?.Trim('.')) && !name.AsSpan().ContainsAny('/', '*');

    private string RequireServiceName() =>
        IsServiceName(Name)
            ? Name!
            : throw CreateInvalidValueError(
                nameof(Name),
                Name,
                "Specify one service, without wildcards or a namespace. For a Pod, use -Pod."
            );

    // A row can have an empty column. An empty argument is an undefined variable, and must not pass for an allowed
    // connection.
    private ServiceSource? ParseSource() =>
        From?.Split('/') switch
        {
            null or [""] when !WasSpecified(nameof(From)) => null,
            [var name] when IsServiceName(name) => new ServiceSource(name),
            [var peer, var name] when IsServiceName(peer) && IsServiceName(name) => new ServiceSource(name, peer),
            _ => throw CreateInvalidValueError(nameof(From), From, "Specify a service, or peer/service."),
        };

    private NamedPod ParsePod(string namespaceName)
    {
        NamedPod? pod = NamedPod.Parse(Pod, null) ?? NamedPod.Parse($"{namespaceName}/{Pod}", null);
        if (pod is null || !HasValidName(pod))
        {
            throw CreateInvalidValueError(nameof(Pod), Pod, "Specify the Pod as namespace/name.");
        }

        return pod;
    }

    private static bool HasValidName(NamedPod pod) =>
        pod.Name.Split('.').Append(pod.Namespace).All(ServiceDiscoveryCheck.IsDnsLabel);

    private ConsulPetsException CreateInvalidValueError(string parameter, string? value, string action) =>
        ErrorRecords.InvalidArgument(
            $"'{value}' is not a valid value for -{parameter}.",
            action,
            MyInvocation.MyCommand.Name
        );
}
