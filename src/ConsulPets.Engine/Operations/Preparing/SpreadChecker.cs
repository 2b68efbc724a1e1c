using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Reads the nodes, Pods, and volumes for <see cref="SpreadRules"/>.</summary>
internal sealed class SpreadChecker(ClusterConnection cluster, OperationView view, RolloutChange change)
{
    public async Task<RolloutFinding> CheckAsync(
        IEnumerable<ObservedPod> deletedPods,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] servers = [.. deletedPods.Where(pod => SpreadRules.Applies(view, pod))];
        if (servers.Length == 0)
        {
            return RolloutFinding.None;
        }

        SpreadRules? rules = await cluster.TryAsync(
            "cannot check the topology spread",
            () => ReadAsync(cancellationToken),
            ErrorId.KubernetesForbidden
        );
        RolloutFinding findings = RolloutFinding.None;
        foreach (ObservedPod server in servers)
        {
            RolloutFinding finding = rules is null
                ? RolloutFinding.Refuse(SpreadRules.CheckWithoutNodes(view, server))
                : rules.CheckChange(server, await ReadVolumeAffinityAsync(server, cancellationToken), change);
            findings = findings.Merge(finding);
        }

        return findings with
        {
            Notes = [.. findings.Notes.Distinct()],
        };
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
        return volume is null ? null : PlacementReader.ParseVolumeAffinity(volume.Value);
    }
}
