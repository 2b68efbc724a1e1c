using System.Management.Automation;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the addresses and DNS names of a pet set's headless Service.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulPetEndpoint")]
[OutputType(typeof(ConsulPetEndpoint))]
public sealed class GetConsulPetEndpointCommand : PetSetListCmdlet
{
    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        IReadOnlyList<ConsulPetEndpoint> endpoints = await new EndpointReader(cluster.Api).ReadAsync(set, StopToken);
        if (endpoints.Count == 0)
        {
            LogVerbose($"{set.Namespace}/{set.Name} has no headless Service, or the Service has no addresses.");
        }

        await WriteAllAsync(endpoints);
    }
}
