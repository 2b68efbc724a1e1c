using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Lists Consul servers with their Pod, gossip status, Raft role, and volume.</summary>
[Cmdlet(VerbsCommon.Get, "ConsulPet")]
[OutputType(typeof(ConsulPet), typeof(ConsulPetUsage))]
public sealed class GetConsulPetCommand : PetSetCmdlet
{
    private readonly List<string> serverNames = [];
    private readonly List<(ObservedWorkload Set, Func<Task> WriteOmittedServersAsync)> sets = [];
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
    public SwitchParameter AllNamespaces
    {
        get => Resolver.SearchesAllNamespaces;
        set => Resolver.SearchesAllNamespaces = value;
    }

    [Parameter]
    public SwitchParameter Usage { get; set; }

    protected override object? ErrorTarget => PetSet;

    protected override async Task ProcessAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        await ReadEachPetSetAsync(cluster, PetSet, set => WriteServersAsync(cluster, set));
        namespaceName = Resolver.ResolveNamespace(cluster, PetSet);
    }

    protected override async Task EndAsync()
    {
        // Without a namespace, there was another error.
        if (namespaceName is null)
        {
            return;
        }

        foreach (string name in new NamePatterns(Name).FindMissing(serverNames))
        {
            // If no server has the name, the user might mean a pet set.
            var matchingSets = sets.FindAll(item => item.Set.HasName(name));
            foreach ((_, Func<Task> writeOmittedServersAsync) in matchingSets)
            {
                await writeOmittedServersAsync();
            }

            if (matchingSets.Count == 0)
            {
                await WriteErrorAsync(
                    ServerNotFoundError.Create(name, AllNamespaces ? null : namespaceName, [], serverNames)
                );
            }
        }
    }

    private async Task WriteServersAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        var names = new NamePatterns(Name);
        bool isDiscovered = Resolver.IsDiscoveredNamespace(cluster.Api.Connection, set.Namespace);
        PetSetObservation observation = await cluster.Observer.ObserveAsync(set, default, StopToken);
        if (observation.Consul is null && observation.Pods.Any(static pod => pod.Ready))
        {
            await WarnAsync(
                $"No server of {set.FullName} responds, so gossip and Raft are unknown. {observation.ConsulProblem}"
            );
        }

        ConsulPet[] setServers =
        [
            .. observation.ToPets().Select(server => server with { IsFromAllNamespaces = isDiscovered }),
        ];
        sets.Add((set, () => WriteSelectedAsync(server => !names.IsMatch(server.Name))));
        serverNames.AddRange(setServers.Select(static server => server.Name));
        await WriteSelectedAsync(server => names.IsMatch(server.Name));

        async Task WriteSelectedAsync(Func<ConsulPet, bool> isSelected)
        {
            ConsulPet[] servers = [.. setServers.Where(isSelected)];
            await WriteAllAsync(
                Usage ? await UsageReader.ReadAsync(cluster, observation, servers, StopToken) : servers
            );
        }
    }
}
