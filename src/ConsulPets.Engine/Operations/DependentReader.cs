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
        IReadOnlyList<JoiningSet>? others = await cluster.TryAsync("cannot read which servers other sets join", () =>
            OthersAsync(set, cancellationToken)
        );
        return Dependents.Of(set.Workload, others ?? [], await WanAsync(set, cancellationToken));
    }

    /// <summary>Returns the federation of a set. Null if no server responds.</summary>
    public async Task<ObservedWan?> WanAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        set.Consul?.Datacenter is { } datacenter
            ? await cluster.TryAsync("cannot read the other datacenters", () =>
                cluster.Agent(set).WanAsync(datacenter, cancellationToken)
            )
            : null;

    // Gossip does not show the sets that join a suspended set, so all sets of the namespace count.
    private async Task<IReadOnlyList<JoiningSet>> OthersAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<ObservedWorkload> others = (
            await cluster.Observer.FindWorkloadsAsync(set.Workload.Namespace, null, cancellationToken)
        )
            .Concat(set.Neighbors.Select(static neighbor => neighbor.Workload))
            .Where(other => other.Uid != set.Workload.Uid)
            .DistinctBy(static other => other.Uid);
        return await Task.WhenAll(
            others.Select(async other => new JoiningSet(other, await JoinAddressesAsync(other, cancellationToken)))
        );
    }

    private async Task<IReadOnlyList<string>> JoinAddressesAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        JsonElement template = (await cluster.GetAsync(workload, cancellationToken)).Template();
        JsonElement container = ConsulContainer.Find(template.GetProperty("spec"));
        IEnumerable<string> files = await new ServerConfigMaps(cluster.Api).FilesAsync(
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
        """-retry-join[= ]["']?(?<address>[^\s"']+)|\bretry_join"?\s*[=:]\s*(?:"(?<address>[^"]*)"|\[(?:\s*"(?<address>[^"]*)"\s*,?)*)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex JoinAddress();
}
