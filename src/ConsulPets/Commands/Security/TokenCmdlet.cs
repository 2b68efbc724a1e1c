using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;
using ConsulPets.Security;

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
        ObservedWorkload workload;
        PetSetObservation set;
        using (new ReadAhead(Resolver.GetCommandCache(cluster, PetSet).Reads, StopToken))
        {
            workload = await Resolver.FindOnePetSetAsync(cluster, PetSet);
            set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
        }

        var waiter = new ClusterWaiter(cluster.Clock, UnknownToken.MaxReplicationDelay)
        {
            PollInterval = static () => TimeSpan.FromSeconds(1),
        };
        if (TokenRules.IsInLegacyMode(set))
        {
            await waiter.TryWaitAsync(ObserveAgainAsync, StopToken);
        }

        if (set.Consul is not { HasLeader: true })
        {
            ConsulPreconditions.Check(set)?.Throw(workload.FullName);
        }

        return (WithProgress(cluster, $"{activity} {workload.FullName}"), set);

        async Task<string?> ObserveAgainAsync()
        {
            set = await cluster.Observer.ObserveAsync(workload, default, StopToken);
            return TokenRules.IsInLegacyMode(set) ? "the ACLs are starting" : null;
        }
    }
}
