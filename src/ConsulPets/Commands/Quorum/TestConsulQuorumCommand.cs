using System.Management.Automation;
using System.Text.Json;
using ConsulPets.Completion;
using ConsulPets.Hosting;
using ConsulPets.Quorum;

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
        List<string> unconfirmedNodes = [];
        foreach (string node in Node.Except(nodesWithServers, StringComparer.OrdinalIgnoreCase))
        {
            if (!await ConfirmNodeAsync(cluster, workload, node))
            {
                unconfirmedNodes.Add(node);
            }
        }

        if (test.Answer == QuorumAnswer.Yes && unconfirmedNodes.Count > 0)
        {
            RequireSameAnswerForAnyNode(set with { Neighbors = neighbors }, unconfirmedNodes);
        }

        foreach (string reason in test.Reasons)
        {
            LogVerbose(reason);
        }

        await WriteAsync(Detailed ? test : test.Answer == QuorumAnswer.Yes);

        ConsulQuorumTest TestQuorum(PetSetObservation observation)
        {
            string[] lostServers =
                nodes.Length > 0 ? NodeLoss.GetServers(observation with { Neighbors = neighbors }, nodes) : Without;
            return ConsulQuorumTest.Evaluate(observation, lostServers, Graceful);
        }
    }

    // A mistyped node has no servers, so the answer would be yes. Returns false if the account cannot find that out.
    private async Task<bool> ConfirmNodeAsync(ClusterConnection cluster, ObservedWorkload workload, string node)
    {
        try
        {
            if (await NodeExistsAsync(cluster, node))
            {
                return true;
            }
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            string name = node.ToLowerInvariant();
            IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                null,
                $"spec.nodeName={name}",
                StopToken
            );
            return pods.Any(pod => pod.Text("spec", "nodeName") == name);
        }

        throw new ConsulPetsException(
            ErrorId.NodeNotFound,
            $"The cluster has no node '{node}'.",
            Advice.Run("To list the nodes", $"kubectl get nodes"),
            node
        );
    }

    private void RequireSameAnswerForAnyNode(PetSetObservation set, List<string> unconfirmedNodes)
    {
        if (!NodeLoss.KeepsQuorumWithoutAnyOthers(set, Node, unconfirmedNodes.Count, Graceful))
        {
            throw new ConsulPetsException(
                ErrorId.KubernetesForbidden,
                $"No server runs on '{unconfirmedNodes[0]}', and your account cannot check whether that node exists. "
                    + "If the name is mistyped, the node that you mean can be needed for quorum.",
                "Get the permission to list nodes. Or name the servers that would fail with -Without.",
                unconfirmedNodes[0]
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
}
