using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the nodes, Pods, and volumes for <see cref="SpreadRules"/>.</summary>
internal sealed class SpreadChecker(ClusterConnection cluster, OperationView view)
{
    public async Task<PlanRefusal?> CheckAsync(
        IEnumerable<ObservedPod> deletedPods,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] servers = [.. deletedPods.Where(pod => SpreadRules.Applies(view, pod))];
        if (servers.Length == 0)
        {
            return null;
        }

        SpreadRules? rules = await cluster.TryAsync(
            "cannot check the topology spread",
            () => ReadAsync(cancellationToken),
            ErrorId.KubernetesForbidden
        );
        foreach (ObservedPod server in servers)
        {
            PlanRefusal? refusal = rules is null
                ? SpreadRules.CheckWithoutNodes(view, server)
                : rules.Check(server, await ReadVolumeAffinityAsync(server, cancellationToken));
            if (refusal is not null)
            {
                return refusal;
            }
        }

        return null;
    }

    private async Task<SpreadRules> ReadAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> nodes = await cluster.Api.ListAsync(
            KubernetesResource.Nodes,
            null,
            null,
            null,
            cancellationToken
        );
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            view.Workload.Namespace,
            null,
            null,
            cancellationToken
        );
        IEnumerable<PlacedPod> placedPods =
            from pod in pods
            where !pod.IsDeleting() && pod.Text("status", "phase") is not ("Succeeded" or "Failed")
            select new PlacedPod(pod.Name(), pod.Text("spec", "nodeName"), pod.Labels());
        return new SpreadRules(view, [.. nodes.Select(PlacementReader.ParseNode)], [.. placedPods]);
    }

    private async Task<LabelSelector[]?> ReadVolumeAffinityAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        bool getsNewVolume = view.Operation.Kind == OperationKind.Reset;
        if (getsNewVolume || view.FindDataClaim(pod) is not { Deleting: false, Volume: { } name })
        {
            return [];
        }

        JsonElement? volume = await cluster.TryAsync($"cannot read which nodes can use the volume of {pod.Name}", () =>
            cluster.Api.FindAsync(KubernetesResource.Volumes, null, name, cancellationToken)
        );
        return volume
            ?.Items("spec", "nodeAffinity", "required", "nodeSelectorTerms")
            .Select(PlacementReader.ParseNodeTerm)
            .ToArray();
    }
}
