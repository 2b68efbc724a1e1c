using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Tests whether a pet set keeps quorum without some of its servers, a node, or a zone.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulQuorum", DefaultParameterSetName = ByPet)]
[OutputType(typeof(bool), typeof(ConsulQuorumTest))]
public sealed class TestConsulQuorumCommand : OnePetSetCmdlet
{
    private const string ByPet = "Pet";
    private const string ByNode = "Node";
    private const string ByZone = "Zone";

    [Parameter(Position = 1, ParameterSetName = ByPet)]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string[] Without { get; set; } = [];

    [Parameter(Mandatory = true, ParameterSetName = ByNode)]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [ValidateNotNullOrEmpty]
    public string[] Node { get; set; } = [];

    [Parameter(Mandatory = true, ParameterSetName = ByZone)]
    [ValidateNotNullOrEmpty]
    public string[] Zone { get; set; } = [];

    [Parameter]
    public SwitchParameter Graceful { get; set; }

    [Parameter]
    public SwitchParameter Detailed { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        string[] nodes = ParameterSetName == ByZone ? await NodesOfZonesAsync(cluster) : Node;

        // One Consul cluster can have a set for each zone.
        IReadOnlyList<ObservedNeighbor> neighbors =
            nodes.Length == 0 ? [] : await new NeighborFinder(cluster).FindAsync(workload, StopToken);
        (PetSetObservation set, ConsulQuorumTest test) = await cluster.Observer.CheckWithRetryAsync(
            workload,
            default,
            observation =>
                ConsulQuorumTest.Of(
                    observation,
                    nodes.Length > 0 ? ServersOn(nodes, observation with { Neighbors = neighbors }) : Without,
                    Graceful
                ),
            static (test, observation) => test.Answer != QuorumAnswer.Yes && WaitRules.CanRecoverSoon(observation),
            StopToken
        );
        foreach (
            string node in Node.Except(
                set.Pods.Select(static pod => pod.Node).OfType<string>(),
                StringComparer.OrdinalIgnoreCase
            )
        )
        {
            await CheckNodeAsync(cluster, node);
        }

        foreach (string reason in test.Reasons)
        {
            Detail(reason);
        }

        await WriteAsync(Detailed ? test : test.Answer == QuorumAnswer.Yes);
    }

    // A mistyped node has no servers, so the answer would be yes.
    private async Task CheckNodeAsync(ClusterConnection cluster, string node)
    {
        try
        {
            // The roles of the module can list nodes. Other roles can have only the verb get.
            (KubernetesResource nodes, string name) = (KubernetesResource.Nodes, node.ToLowerInvariant());
            int? listed = (
                await cluster.TryAsync(node, () =>
                    cluster.Api.ListAsync(nodes, null, null, $"metadata.name={name}", StopToken)
                )
            )?.Count;
            if (listed == 0 || (listed is null && await cluster.Api.FindAsync(nodes, null, name, StopToken) is null))
            {
                throw new ConsulPetsException(
                    ErrorId.NodeNotFound,
                    $"The cluster has no node '{node}'.",
                    Advice.Run("To list the nodes", $"kubectl get nodes"),
                    node
                );
            }
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            Detail($"No server runs on '{node}', and your account cannot list nodes. Check that the name is correct.");
        }
    }

    private async Task<string[]> NodesOfZonesAsync(ClusterConnection cluster)
    {
        ILookup<string, string> zones = (
            await cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, StopToken)
        ).ToLookup(
            static node => node.Text("metadata", "labels", PlacementRules.Zone),
            static node => node.Name(),
            StringComparer.OrdinalIgnoreCase
        );
        return Zone.FirstOrDefault(zone => !zones.Contains(zone)) is { } unknown
            ? throw new ConsulPetsException(
                ErrorId.NodeNotFound,
                $"The cluster has no node in the zone '{unknown}'.",
                Advice.Run("To list the zones", $"kubectl get nodes --label-columns {PlacementRules.Zone}"),
                unknown
            )
            : [.. Zone.SelectMany(zone => zones[zone])];
    }

    private static string[] ServersOn(string[] nodes, PetSetObservation observation) =>
        [
            .. observation
                .PodsWithNeighbors.Where(pod => nodes.Contains(pod.Node, StringComparer.OrdinalIgnoreCase))
                .Select(static pod => pod.Name),
        ];
}
