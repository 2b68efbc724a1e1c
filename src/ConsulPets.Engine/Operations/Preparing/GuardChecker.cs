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
        bool asksScheduler = rollout.View.IsOnlyServer && CountNewPods(rollout) > CountNewPods(rollout.WithoutGuard!);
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
        if (asksScheduler && result is not null && StartGuardRules.CheckNode(server, result.Output) is { } refusal)
        {
            if (!rollout.Waivers.Preflight)
            {
                throw refusal.ToException(rollout.Workload.FullName);
            }

            cluster.OnWarning?.Invoke($"{refusal.Message} The server keeps its Pod because of -Force.");
        }

        return result is { ExitCode: 0 };
    }

    private static int CountNewPods(PreparedRollout rollout) => rollout.Plan(rollout.Observation).NewPods.Count;

    private static void ScheduleOn(JsonObject pod, string node)
    {
        const string Required = "requiredDuringSchedulingIgnoredDuringExecution";
        JsonObject spec = pod["spec"]!.AsObject();
        JsonNode selector = spec["affinity"]?["nodeAffinity"]?[Required]?.DeepClone()
            ?? new JsonObject { ["nodeSelectorTerms"] = new JsonArray(new JsonObject()) };
        foreach (JsonNode? term in selector["nodeSelectorTerms"]!.AsArray())
        {
            term!["matchFields"] ??= new JsonArray();
            var name = new JsonObject
            {
                ["key"] = "metadata.name",
                ["operator"] = "In",
                ["values"] = new JsonArray(node),
            };
            term["matchFields"]!.AsArray().Add((JsonNode)name);
        }

        spec["affinity"] = new JsonObject { ["nodeAffinity"] = new JsonObject { [Required] = selector } };
        spec.Remove("nodeName");

        // With the priority of the servers, the scheduler would evict other Pods from a full node.
        spec.Remove("priorityClassName");
    }

    // A complete update with the guard shows that the user has rolled it back.
    private static bool HadGuard(ObservedWorkload workload, IEnumerable<JsonElement> revisions) =>
        revisions.Any(revision => HasGuard(revision) && !workload.IncompleteRevisions.Contains(revision.Name()));
}
