using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Sessions;

namespace ConsulPets.Hosting;

/// <summary>A command for one pet set.</summary>
public abstract class OnePetSetCmdlet : PetSetCmdlet
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Name")]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public virtual PetSetReference? PetSet { get; set; }

    protected override object? ErrorTarget => PetSet;

    /// <summary>
    /// Connects to the cluster and reads the pet set. A command that only reads can omit it if there is only one.
    /// </summary>
    private protected async Task<(ClusterConnection Cluster, ObservedWorkload Workload)> OpenPetSetAsync(bool isReading)
    {
        CheckInput(PetSet);
        PetSetReference? petSet = isReading ? PetSet : RequirePetSet(PetSet);
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await FindOnePetSetAsync(cluster, petSet);
        return (cluster, workload);
    }

    /// <summary>Returns the request for a session with this command's token, through the Pod proxy.</summary>
    private protected SessionRequest CreateSessionRequest(ClusterConnection cluster, ObservedWorkload set)
    {
        bool isDiscovered = IsDiscoveredNamespace(cluster.Api.Connection, set.Namespace);
        return new SessionRequest(
            cluster.Api.Connection,
            set,
            ConsulRoute.ApiProxy,
            isDiscovered ? FindSpecifiedToken() : FindToken(),
            RunspaceId,
            ConsulTls.FromEnvironment(),
            OmitsPassword: isDiscovered
        );
    }
}
