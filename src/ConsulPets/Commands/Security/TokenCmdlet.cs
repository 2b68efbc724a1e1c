using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>A command for the ACL tokens of one pet set.</summary>
public abstract class TokenCmdlet : ClusterCmdlet
{
    [Parameter(Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public virtual PetSetReference? PetSet { get; set; }

    protected override object? ErrorTarget => PetSet;

    /// <summary>Connects to the pet set, else to that of the session, else to the only one in the namespace.</summary>
    /// <param name="activity">The start of the progress, before the name of the pet set.</param>
    private protected async Task<(ClusterConnection Cluster, PetSetObservation Set)> OpenSetAsync(string activity)
    {
        ClusterConnection cluster = await OpenAsync();
        using var readAhead = new ReadAhead(Resolver.GetCommandCache(cluster, PetSet).Reads, StopToken);
        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, PetSet);
        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
        if (set.Consul is not { HasLeader: true })
        {
            ConsulPreconditions.Check(set)?.Throw(workload.FullName);
        }

        return (WithProgress(cluster, $"{activity} {workload.FullName}"), set);
    }
}
