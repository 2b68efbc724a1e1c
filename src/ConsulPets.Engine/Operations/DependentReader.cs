using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Finds the sets and datacenters that depend on the servers of a set. What cannot be read is left out.
/// </summary>
internal sealed partial class DependentReader(ClusterConnection cluster)
{
    /// <summary>Returns what the user must know before all servers of a set stop.</summary>
    public async Task<RolloutFinding> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        IReadOnlyList<JoiningSet>? otherSets = await cluster.TryAsync("cannot read which servers other sets join", () =>
            ReadOtherSetsAsync(set, cancellationToken)
        );
        ObservedWan? wan = await ReadWanAsync(set, cancellationToken);
        return Dependents.GetFinding(set.Workload, otherSets ?? [], wan);
    }

    /// <summary>Returns the federation of a set. Null if no server responds.</summary>
    public async Task<ObservedWan?> ReadWanAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (set.Consul?.Datacenter is not { } datacenter)
        {
            return null;
        }

        return await cluster.TryAsync("cannot read the other datacenters", () =>
            cluster.Agent(set).ReadWanAsync(datacenter, cancellationToken)
        );
    }

    // Gossip does not show the sets that join a suspended set, so all sets of the namespace count.
    private async Task<IReadOnlyList<JoiningSet>> ReadOtherSetsAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<ObservedWorkload> setsInNamespace = await cluster.Observer.FindWorkloadsAsync(
            set.Workload.Namespace,
            null,
            cancellationToken
        );
        IEnumerable<ObservedWorkload> otherSets = setsInNamespace
            .Concat(set.Neighbors.Select(static neighbor => neighbor.Workload))
            .Where(otherSet => otherSet.Uid != set.Workload.Uid)
            .DistinctBy(static otherSet => otherSet.Uid);
        return await Task.WhenAll(
            otherSets.Select(async otherSet => new JoiningSet(
                otherSet,
                await ReadJoinAddressesAsync(otherSet, cancellationToken)
            ))
        );
    }

    private async Task<IReadOnlyList<string>> ReadJoinAddressesAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        JsonElement template = (await cluster.GetAsync(workload, cancellationToken)).Template();
        JsonElement container = ConsulContainer.Find(template.GetProperty("spec"));
        IEnumerable<string> files = await new ServerConfigMaps(cluster.Api).ReadFilesAsync(
            workload,
            template,
            cancellationToken
        );
        string text = string.Join('\n', files.Append(container.CommandLine()));
        return
        [
            .. JoinAddress()
                .Matches(text)
                .SelectMany(static match => match.Groups["address"].Captures)
                .Select(static address => address.Value),
        ];
    }

    // The option, and the setting in JSON or HCL with one address or a list.
    [GeneratedRegex(
        """-retry-join[= ]["']?(?<address>[^\s"']+)|"""
            + """\bretry_join"?\s*[=:]\s*(?:"(?<address>[^"]*)"|\[(?:\s*"(?<address>[^"]*)"\s*,?)*)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex JoinAddress();
}
