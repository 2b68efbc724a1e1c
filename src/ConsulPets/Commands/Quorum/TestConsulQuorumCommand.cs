using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Tests whether a pet set keeps quorum without some of its servers, or without a node.</summary>
[Cmdlet(VerbsDiagnostic.Test, "ConsulQuorum", DefaultParameterSetName = ByPet)]
[OutputType(typeof(bool), typeof(ConsulQuorumTest))]
public sealed class TestConsulQuorumCommand : OnePetSetCmdlet
{
    private const string ByPet = "Pet";
    private const string ByNode = "Node";

    /// <summary>Specifies the servers to test without.</summary>
    [Parameter(Position = 1, ParameterSetName = ByPet)]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string[] Without { get; set; } = [];

    /// <summary>Specifies the nodes to test without. All servers on them count as unavailable.</summary>
    [Parameter(Mandatory = true, ParameterSetName = ByNode)]
    [ValidateNotNullOrEmpty]
    public string[] Node { get; set; } = [];

    /// <summary>Assumes that the servers leave Raft one after another when they stop.</summary>
    [Parameter]
    public SwitchParameter Graceful { get; set; }

    /// <summary>Returns the numbers and the reasons instead of a Boolean.</summary>
    [Parameter]
    public SwitchParameter Detailed { get; set; }

    /// <inheritdoc/>
    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: true);
        foreach (string node in Node)
        {
            await CheckNodeAsync(cluster, node);
        }

        (_, ConsulQuorumTest test) = await cluster.Observer.CheckWithRetryAsync(
            workload,
            default,
            observation => ConsulQuorumTest.Of(observation, ParameterSetName == ByNode ? ServersOnNodes(observation) : Without, Graceful),
            static (test, observation) => test.Answer != QuorumAnswer.Yes && WaitRules.CanRecoverSoon(observation),
            StopToken
        );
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
            if (await cluster.Api.FindAsync(KubernetesResource.Nodes, null, node.ToLowerInvariant(), StopToken) is null)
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
            Detail($"cannot check whether the node '{node}' exists: {exception.Message}");
        }
    }

    private string[] ServersOnNodes(PetSetObservation observation) =>
        [.. observation.Pods.Where(pod => Node.Contains(pod.Node, StringComparer.OrdinalIgnoreCase)).Select(static pod => pod.Name)];
}
