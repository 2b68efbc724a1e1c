using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists Consul servers with their Pod, gossip status, Raft role, and volume.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulPet")]
[OutputType(typeof(ConsulPet))]
public sealed class GetConsulPetCommand : PetSetCmdlet
{
    private readonly List<string> servers = [];
    private readonly List<(ObservedWorkload Set, ConsulPet[] Unlisted)> sets = [];
    private string? namespaceName;

    [Parameter(Position = 0)]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetCompleter))]
    public string[]? Name { get; set; }

    [Parameter(ValueFromPipeline = true)]
    [SupportsWildcards]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    [Alias("A")]
    public SwitchParameter AllNamespaces { get; set; }

    private protected override bool SearchesAllNamespaces => AllNamespaces;

    protected override object? ErrorTarget => PetSet;

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        await (
            AllNamespaces && PetSet?.Namespace is null
                ? WriteAllNamespacesAsync(cluster)
                : ReadEachPetSetAsync(cluster, PetSet, set => WritePetsAsync(cluster, set))
        );
        namespaceName = NamespaceOf(cluster, PetSet);
    }

    protected override async Task EndAsync()
    {
        // Without a namespace, there was another error.
        foreach (string missing in namespaceName is null ? [] : new NamePatterns(Name).Missing(servers))
        {
            // Only a name that no server has means a pet set.
            var meant = sets.FindAll(item =>
                missing.Equals(
                    missing.Contains('/') ? item.Set.FullName : item.Set.Name,
                    StringComparison.OrdinalIgnoreCase
                )
            );
            await (
                meant.Count > 0
                    ? WriteAllAsync(meant.SelectMany(static item => item.Unlisted))
                    : WriteErrorAsync(MissingPet.Error(missing, AllNamespaces ? null : namespaceName, [], servers))
            );
        }
    }

    private async Task WriteAllNamespacesAsync(ClusterConnection cluster)
    {
        CheckInput(PetSet);
        var names = new NamePatterns(PetSet is null ? null : [PetSet.Name]);
        IReadOnlyList<ObservedWorkload> all = await cluster.Observer.FindWorkloadsAsync(null, null, StopToken);
        if (names.Missing([.. all.Select(static set => set.Name)]).FirstOrDefault() is { } missing)
        {
            throw await cluster.Observer.MissingAsync(null, missing, StopToken);
        }

        if (PetSet is null && all.Count == 0)
        {
            await NotifyEmptyAsync(cluster, null);
        }

        foreach (ObservedWorkload set in all.Where(set => names.Match(set.Name)))
        {
            await ReportErrorsAsync(() => WritePetsAsync(cluster, set));
        }
    }

    private async Task WritePetsAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        var names = new NamePatterns(Name);
        bool isOnlyFound = IsOnlyFound(cluster.Api.Connection, set.Namespace);
        PetSetObservation observation = await cluster.Observer.ObserveAsync(set, default, StopToken);
        if (observation.Consul is null && observation.Pods.Any(static pod => pod.Ready))
        {
            await WarnAsync(
                $"No server of {set.FullName} responds, so gossip and Raft are unknown. {observation.ConsulProblem}"
            );
        }

        ConsulPet[] pets = [.. observation.ToPets().Select(pet => pet with { IsOnlyFound = isOnlyFound })];
        sets.Add((set, [.. pets.Where(pet => !names.Match(pet.Name))]));
        servers.AddRange(pets.Select(static pet => pet.Name));
        await WriteAllAsync(pets.Where(pet => names.Match(pet.Name)));
    }
}
