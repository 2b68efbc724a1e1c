using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists Consul servers with their Pod, gossip status, Raft role, and volume.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulPet")]
[OutputType(typeof(ConsulPet))]
public sealed class GetConsulPetCommand : PetSetCmdlet
{
    private readonly List<string> found = [];
    private readonly List<string> sets = [];
    private string? namespaceName;

    /// <summary>Specifies the names of the servers. The default is all.</summary>
    [Parameter(Position = 0)]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetCompleter))]
    public string[]? Name { get; set; }

    /// <summary>Specifies the pet sets. The default is all in the namespace.</summary>
    [Parameter(ValueFromPipeline = true)]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    /// <inheritdoc/>
    protected override object? ErrorTarget => PetSet;

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        var names = new NamePatterns(Name);
        await ForEachPetSetAsync(cluster, PetSet, async set =>
        {
            sets.Add(set.Name);
            PetSetObservation observation = await cluster.Observer.ObserveAsync(set, default, StopToken);
            foreach (ConsulPet pet in observation.ToPets().Where(pet => names.Match(pet.Name)))
            {
                found.Add(pet.Name);
                await WriteAsync(pet);
            }
        });
        namespaceName = NamespaceOf(cluster, PetSet);
    }

    /// <inheritdoc/>
    protected override async Task EndAsync()
    {
        // Without a namespace, there was another error.
        foreach (string missing in namespaceName is null ? [] : new NamePatterns(Name).Missing(found))
        {
            await WriteErrorAsync(PetNotFound(missing, namespaceName!, sets));
        }
    }
}
