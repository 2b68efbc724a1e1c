using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the Pod templates that a pet set has or had.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulRevision")]
[OutputType(typeof(ConsulRevision))]
public sealed class GetConsulRevisionCommand : PetSetListCmdlet
{
    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set) =>
        await WriteAllAsync(
            await new RevisionReader(cluster, set).ListAsync(
                await cluster.Observer.PodsAsync(set, StopToken),
                StopToken
            )
        );
}
