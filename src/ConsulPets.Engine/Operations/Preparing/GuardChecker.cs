using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds out whether servers can get a start guard that the user has not asked for.</summary>
internal sealed class GuardChecker(ClusterConnection cluster)
{
    /// <param name="rollout">The operation without the guard.</param>
    /// <param name="isRollback">See <see cref="StartGuardRules.NeedsGuard"/>.</param>
    public async Task<bool> ShouldAddAsync(
        PreparedRollout rollout,
        bool isRollback,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = rollout.Workload;
        if (workload.HasStartGuard || workload.IsGuardRemoved || !StartGuardRules.NeedsGuard(rollout.View, isRollback))
        {
            return false;
        }

        IReadOnlyList<JsonElement>? revisions = await cluster.TryAsync(
            "cannot add the start guard",
            () => new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(workload, cancellationToken),
            ErrorId.KubernetesForbidden
        );
        if (revisions is null || HadGuard(workload, revisions))
        {
            return false;
        }

        bool replacesPodsAnyway = rollout.Plan(rollout.Observation).NewPods.Count > 0;
        if (
            replacesPodsAnyway
            || rollout.Observation.Set.Pods is not [ObservedPod onlyPod]
            || !await IsCordonedAsync(onlyPod, cancellationToken)
        )
        {
            return true;
        }

        Advice advice = Advice.Run("To prevent that", $"kubectl uncordon {onlyPod.Node}");
        cluster.OnPlanNote?.Invoke(
            $"{onlyPod.Name} gets no new Pod with the start guard, because its node is cordoned. "
                + $"Its snapshot makes dropped writes permanent. {advice.Format(workload.Scope)}"
        );
        return false;
    }

    public static bool HasGuard(JsonElement revision) =>
        revision.Find("data", "spec", "template", "metadata", "annotations", ServerStart.Annotation) is not null;

    /// <summary>Tries the image in a Pod. The caller holds the Lease.</summary>
    /// <returns>False if the image cannot run the guard, or if that is unknown.</returns>
    public async Task<bool> CanRunAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        PreparedTemplate template = rollout.Template!;
        cluster.OnWaiting?.Invoke($"checking whether {template.Image} can run the start guard");
        JsonObject pod = ImageCheckPod.Build(
            rollout.Workload,
            $"{rollout.Workload.Name}-guard-check",
            template.TrialTemplate,
            template.Image,
            rollout.Observation.Set.Pods[0].Node,
            template.ConfigMap
        );
        string script = ShellScript.ReadWithoutComments("guard-check.sh");
        pod["spec"]!["containers"]![0]!["command"] = new JsonArray("sh", "-c", script);
        TemporaryPodResult? result = await cluster.TryAsync(
            "cannot check whether the image runs the start guard",
            () => new TemporaryPod(cluster).RunAsync(pod, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        return result is { ExitCode: 0 };
    }

    // A complete update with the guard shows that the user has rolled it back.
    private static bool HadGuard(ObservedWorkload workload, IEnumerable<JsonElement> revisions) =>
        revisions.Any(revision => HasGuard(revision) && !workload.IncompleteRevisions.Contains(revision.Name()));

    // The volume can tie a new Pod to this node.
    private async Task<bool> IsCordonedAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        JsonElement? node = await cluster.TryAsync(
            $"cannot read the node of {pod.Name}",
            () => cluster.Api.FindAsync(KubernetesResource.Nodes, null, pod.Node!, cancellationToken),
            ErrorId.KubernetesForbidden
        );
        return node is { } json && PlacementReader.ParseNode(json).Cordoned;
    }
}
