using System.Management.Automation;
using ConsulPets.Completion;

namespace ConsulPets.Hosting;

/// <summary>A command that asks one Consul agent of each pet set, or the agent at an address.</summary>
public abstract class AgentCmdlet : PetSetCmdlet
{
    /// <summary>The parameter set for pet sets.</summary>
    protected const string ByPetSet = "PetSet";

    /// <summary>The parameter set for an address.</summary>
    protected const string ByAddress = "Address";

    [Parameter(Position = 1, ParameterSetName = ByPetSet, ValueFromPipeline = true)]
    [Alias("Name")]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public virtual PetSetReference? PetSet { get; set; }

    [Parameter(Mandatory = true, ParameterSetName = ByAddress)]
    [ValidateNotNullOrEmpty]
    public string? Address { get; set; }

    protected override object? ErrorTarget => (object?)PetSet ?? Address;

    protected sealed override async Task ProcessAsync()
    {
        if (PipedServer is not null)
        {
            Resolver.UseLocationOf(PipedServer);
        }
        else if (Address is null)
        {
            Resolver.CheckInput(PetSet);
        }

        Validate();
        string? address = Address ?? (ServerName is null ? Resolver.FindDefaultAddress(PetSet) : null);
        if (address is null)
        {
            Cluster = await OpenAsync();
            await ProcessSetsAsync(Cluster);
            return;
        }

        ConsulClient agent = await Resolver.ConnectToAddressAsync(address);
        ObservedConsul consul = await ConsulObserver.AskAsync(agent, GetQuestions(), StopToken);
        await ProcessAsync(agent, consul, observation: null);
    }

    /// <summary>The cluster of the current pet set. Null for an address.</summary>
    private protected ClusterConnection? Cluster { get; private set; }

    /// <summary>The Pod that the command must ask. Null if any agent will do.</summary>
    private protected virtual string? ServerName => null;

    /// <summary>That server, if it is from the pipeline.</summary>
    private protected virtual ConsulPet? PipedServer => null;

    /// <summary>Checks the parameters before the first request.</summary>
    private protected virtual void Validate() { }

    /// <summary>Finds and processes the pet sets.</summary>
    private protected virtual Task ProcessSetsAsync(ClusterConnection cluster) =>
        ReadEachPetSetAsync(cluster, PetSet, set => ProcessAsync(cluster, set));

    /// <summary>Returns what to ask Consul for.</summary>
    private protected virtual ConsulReadOptions GetQuestions() => default;

    /// <summary>Processes the answer of one agent. The observation is null for an address.</summary>
    private protected abstract Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    );

    /// <summary>Observes a pet set, and processes the answer of its agent.</summary>
    private protected async Task ProcessAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        PetSetObservation observation = await cluster.Observer.ObserveAsync(set, GetQuestions(), StopToken);
        await ProcessAsync(cluster.Agent(observation), observation.Consul!, observation);
    }
}
