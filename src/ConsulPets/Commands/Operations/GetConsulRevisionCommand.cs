using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists the Pod templates that a pet set has or had.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulRevision")]
[OutputType(typeof(ConsulRevision))]
public sealed class GetConsulRevisionCommand : PetSetListCmdlet
{
    private protected override async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        var reader = new RevisionReader(cluster, set);
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(set, StopToken);
        IReadOnlyList<ConsulRevision> revisions = await reader.ListAsync(pods, StopToken);
        await WriteAllAsync(revisions);
    }
}
