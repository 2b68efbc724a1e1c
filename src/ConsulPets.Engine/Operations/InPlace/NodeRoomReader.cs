using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the nodes, the other servers, and the volume for <see cref="NodeRoomRules"/>.</summary>
internal sealed class NodeRoomReader(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    /// <inheritdoc cref="SizedNode.IsFull"/>
    public bool IsOwnNodeFull { get; init; }

    /// <param name="newPod">The Pod or the template with the new resources.</param>
    public Task<NodeRoom> ReadAsync(JsonElement newPod, CancellationToken cancellationToken) =>
        cluster.TryAsync("cannot read the nodes", () => FindRoomAsync(newPod, cancellationToken));

    private async Task<NodeRoom> FindRoomAsync(JsonElement newPod, CancellationToken cancellationToken)
    {
        JsonElement? ownNode = pod.Node is null
            ? null
            : await cluster.Api.FindAsync(KubernetesResource.Nodes, null, pod.Node, cancellationToken);
        if (ownNode?.Find("status", "allocatable") is null)
        {
            return NodeRoom.Unknown;
        }

        ComputeAmount requests = GetRequests(newPod);

        // With a priority, a new Pod can displace others from a full node.
        bool isFull = IsOwnNodeFull && newPod.Count("spec", "priority") <= 0;
        if (!isFull && GetAllocatable(ownNode.Value).Covers(requests))
        {
            return NodeRoom.OwnNode;
        }

        if (workload.Kind == PetSetKind.DaemonSet)
        {
            return NodeRoom.NoNode;
        }

        IReadOnlyList<JsonElement> nodes = await cluster.Api.ListAsync(
            KubernetesResource.Nodes,
            null,
            null,
            null,
            cancellationToken
        );
        IReadOnlyList<JsonElement> servers = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        ILookup<string, ComputeAmount> otherServersByNode = servers
            .Where(server => server.Name() != pod.Name)
            .ToLookup(static server => server.Text("spec", "nodeName"), GetRequests);
        IEnumerable<SizedNode> sizedNodes = nodes.Select(node => new SizedNode(
            PlacementReader.ParseNode(node),
            GetAllocatable(node),
            HasProvider: node.Text("spec", "providerID").Length > 0,
            [.. otherServersByNode[node.Name()]]
        )
        {
            IsFull = node.Name() == pod.Node && isFull,
        });
        LabelSelector[]? volumeAffinity = await cluster.TryAsync(
            $"cannot read which nodes can use the volume of {pod.Name}",
            () => ReadVolumeAffinityAsync(cancellationToken)
        );
        ObservedPlacement placement = PlacementReader.ParseTemplate(newPod);
        return new NodeRoomRules(requests, placement, volumeAffinity ?? [], [.. sizedNodes]).FindRoom();
    }

    private async Task<LabelSelector[]> ReadVolumeAffinityAsync(CancellationToken cancellationToken)
    {
        if (pod.DataClaim is not { } claimName)
        {
            return [];
        }

        JsonElement? claim = await cluster.Api.FindInListAsync(
            KubernetesResource.Claims,
            workload.Namespace,
            claimName,
            cancellationToken
        );
        if (claim?.TextOrNull("spec", "volumeName") is not { } volumeName)
        {
            return [];
        }

        JsonElement? volume = await cluster.Api.FindAsync(
            KubernetesResource.Volumes,
            null,
            volumeName,
            cancellationToken
        );
        return volume is null ? [] : PlacementReader.ParseVolumeAffinity(volume.Value);
    }

    private static ComputeAmount GetRequests(JsonElement podJson) =>
        new(QuotaExcess.GetPodUse("cpu", podJson), QuotaExcess.GetPodUse("memory", podJson));

    private static ComputeAmount GetAllocatable(JsonElement node) =>
        new(
            Quantity.Parse(node.TextOrNull("status", "allocatable", "cpu")) ?? 0,
            Quantity.Parse(node.TextOrNull("status", "allocatable", "memory")) ?? 0
        );
}
