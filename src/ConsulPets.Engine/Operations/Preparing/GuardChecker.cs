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
        return revisions is not null && !HadGuard(workload, revisions);
    }

    public static bool HasGuard(JsonElement revision) =>
        revision.Find("data", "spec", "template", "metadata", "annotations", ServerStart.Annotation) is not null;

    /// <summary>Tries the image in a Pod. The caller holds the Lease.</summary>
    /// <returns>False if the image cannot run the guard, or if that is unknown.</returns>
    /// <exception cref="ConsulPetsException">PodRejected.</exception>
    public async Task<bool> CanRunAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        PreparedTemplate template = rollout.Template!;
        ObservedPod server = rollout.Observation.Set.Pods[0];
        cluster.OnWaiting?.Invoke($"checking whether {template.Image} can run the start guard");
        JsonObject pod = ImageCheckPod.Build(
            rollout.Workload,
            $"{rollout.Workload.Name}-guard-check",
            template.TrialTemplate,
            template.Image,
            server.Node,
            template.ConfigMap
        );
        string script = ShellScript.ReadWithoutComments("guard-check.sh");
        pod["spec"]!["containers"]![0]!["command"] = new JsonArray("sh", "-c", script);

        // The volume can tie the new Pod to this node. The scheduler also answers an account that cannot read nodes.
        bool asksScheduler = CountNewPods(rollout) > CountNewPods(rollout.WithoutGuard!) && !rollout.Waivers.Preflight;
        if (asksScheduler)
        {
            ScheduleOn(pod, server.Node!);
        }

        TemporaryPodResult? result = await cluster.TryAsync(
            "cannot check whether the image runs the start guard",
            () => new TemporaryPod(cluster) { WaitsForNode = false }.RunAsync(pod, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        if (asksScheduler && result is { ExitCode: null })
        {
            StartGuardRules.CheckNode(server, result.Output)?.Throw(rollout.Workload.FullName);
        }

        return result is { ExitCode: 0 };
    }

    private static int CountNewPods(PreparedRollout rollout) => rollout.Plan(rollout.Observation).NewPods.Count;

    private static void ScheduleOn(JsonObject pod, string node)
    {
        var name = new JsonObject
        {
            ["key"] = "metadata.name",
            ["operator"] = "In",
            ["values"] = new JsonArray(node),
        };
        var term = new JsonObject { ["matchFields"] = new JsonArray(name) };
        var selector = new JsonObject { ["nodeSelectorTerms"] = new JsonArray(term) };
        var nodeAffinity = new JsonObject { ["requiredDuringSchedulingIgnoredDuringExecution"] = selector };
        JsonObject spec = pod["spec"]!.AsObject();
        spec["affinity"] = new JsonObject { ["nodeAffinity"] = nodeAffinity };
        spec.Remove("nodeName");
    }

    // A complete update with the guard shows that the user has rolled it back.
    private static bool HadGuard(ObservedWorkload workload, IEnumerable<JsonElement> revisions) =>
        revisions.Any(revision => HasGuard(revision) && !workload.IncompleteRevisions.Contains(revision.Name()));
}
