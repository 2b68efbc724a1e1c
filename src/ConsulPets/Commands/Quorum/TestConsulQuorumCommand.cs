using System.Management.Automation;
using System.Text.Json;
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
        string[] nodes = ParameterSetName == ByZone ? await ListNodesInZonesAsync(cluster) : Node;

        // One Consul cluster can have a set for each zone.
        IReadOnlyList<ObservedNeighbor> neighbors =
            nodes.Length == 0 ? [] : await new NeighborFinder(cluster).FindAsync(workload, StopToken);
        (PetSetObservation set, ConsulQuorumTest test) = await cluster.Observer.CheckWithRetryAsync(
            workload,
            default,
            TestQuorum,
            static (test, observation) => test.Answer != QuorumAnswer.Yes && WaitRules.CanRecoverSoon(observation),
            StopToken
        );
        IEnumerable<string> nodesWithServers = set.Pods.Select(static pod => pod.Node).OfType<string>();
        foreach (string node in Node.Except(nodesWithServers, StringComparer.OrdinalIgnoreCase))
        {
            await CheckNodeAsync(cluster, node);
        }

        foreach (string reason in test.Reasons)
        {
            LogVerbose(reason);
        }

        await WriteAsync(Detailed ? test : test.Answer == QuorumAnswer.Yes);

        ConsulQuorumTest TestQuorum(PetSetObservation observation)
        {
            string[] lostServers =
                nodes.Length > 0 ? GetServersOnNodes(nodes, observation with { Neighbors = neighbors }) : Without;
            return ConsulQuorumTest.Evaluate(observation, lostServers, Graceful);
        }
    }

    // A mistyped node has no servers, so the answer would be yes.
    private async Task CheckNodeAsync(ClusterConnection cluster, string node)
    {
        try
        {
            if (!await NodeExistsAsync(cluster, node))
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
            throw new ConsulPetsException(
                exception.ErrorId,
                $"No server runs on '{node}', and your account cannot check whether that node exists.",
                "Get the permission to list nodes. Or name the servers that would fail with -Without.",
                node,
                exception
            );
        }
    }

    // The roles of the module can list nodes. Other roles can have only the verb get.
    private async Task<bool> NodeExistsAsync(ClusterConnection cluster, string node)
    {
        string name = node.ToLowerInvariant();
        IReadOnlyList<JsonElement>? matches = await cluster.TryAsync(node, () =>
            cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, $"metadata.name={name}", StopToken)
        );
        if (matches is not null)
        {
            return matches.Count > 0;
        }

        return await cluster.Api.FindAsync(KubernetesResource.Nodes, null, name, StopToken) is not null;
    }

    private async Task<string[]> ListNodesInZonesAsync(ClusterConnection cluster)
    {
        IReadOnlyList<JsonElement> nodes = await cluster.Api.ListAsync(
            KubernetesResource.Nodes,
            null,
            null,
            null,
            StopToken
        );
        ILookup<string, string> nodesByZone = nodes.ToLookup(
            static node => node.Text("metadata", "labels", PlacementRules.ZoneLabel),
            static node => node.Name(),
            StringComparer.OrdinalIgnoreCase
        );
        string? unknownZone = Zone.FirstOrDefault(zone => !nodesByZone.Contains(zone));
        if (unknownZone is not null)
        {
            throw new ConsulPetsException(
                ErrorId.NodeNotFound,
                $"The cluster has no node in the zone '{unknownZone}'.",
                Advice.Run("To list the zones", $"kubectl get nodes --label-columns {PlacementRules.ZoneLabel}"),
                unknownZone
            );
        }

        return [.. Zone.SelectMany(zone => nodesByZone[zone])];
    }

    private static string[] GetServersOnNodes(string[] nodes, PetSetObservation observation) =>
        [
            .. observation
                .PodsWithNeighbors.Where(pod => nodes.Contains(pod.Node, StringComparer.OrdinalIgnoreCase))
                .Select(static pod => pod.Name),
        ];
}
