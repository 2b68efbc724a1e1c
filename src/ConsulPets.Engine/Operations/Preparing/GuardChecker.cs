using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds out whether servers can get a start guard that the user has not asked for.</summary>
internal sealed class GuardChecker(ClusterConnection cluster)
{
    // With the priority of the servers, the scheduler would evict other Pods from a full node.
    private const string Priority = "priorityClassName";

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
        ObservedPod server = rollout.Observation.Set.Pods[0];
        cluster.OnWaiting?.Invoke($"checking whether {rollout.Template!.Image} can run the start guard");
        JsonObject pod = BuildPod(rollout, server.Node);
        if (!rollout.View.IsOnlyServer || CountNewPods(rollout) <= CountNewPods(rollout.WithoutGuard!))
        {
            return await RunAsync(pod, cancellationToken) is { ExitCode: 0 };
        }

        // The scheduler also answers an account that cannot read nodes and volumes.
        ScheduleOn(pod, server.Node!);
        TemporaryPodResult result = await RunAsync(pod, cancellationToken);
        if (!StartGuardRules.IsNodeClosed(result.Output))
        {
            return result is { ExitCode: 0 };
        }

        TemporaryPodResult move = await RunAsync(BuildPodWithClaims(rollout, server), cancellationToken);
        if (move.ExitCode is not null)
        {
            return move.ExitCode == 0;
        }

        PlanRefusal refusal = StartGuardRules.RefuseNewPod(server, result.Output, move.Output);
        if (!rollout.Waivers.Preflight)
        {
            throw refusal.ToException(rollout.Workload.FullName);
        }

        cluster.OnWarning?.Invoke($"{refusal.Message} The server restarts in its Pod because of -Force.");
        return false;
    }

    private static int CountNewPods(PreparedRollout rollout) => rollout.Plan(rollout.Observation).NewPods.Count;

    private static JsonObject BuildPod(PreparedRollout rollout, string? node)
    {
        PreparedTemplate template = rollout.Template!;
        JsonObject pod = ImageCheckPod.Build(
            rollout.Workload,
            $"{rollout.Workload.Name}-guard-check",
            template.TrialTemplate,
            template.Image,
            node,
            template.ConfigMap
        );
        string script = ShellScript.ReadWithoutComments("guard-check.sh");
        pod["spec"]!["containers"]![0]!["command"] = new JsonArray("sh", "-c", script);
        return pod;
    }

    // The scheduler looks for a node that can use the claims. The kubelet ignores volumes that no container mounts.
    private static JsonObject BuildPodWithClaims(PreparedRollout rollout, ObservedPod server)
    {
        JsonObject pod = BuildPod(rollout, node: null);
        JsonObject spec = pod["spec"]!.AsObject();
        JsonArray volumes = spec["volumes"]!.AsArray();
        foreach (string claim in server.Claims)
        {
            volumes.Add((JsonNode)HelperPod.CreateClaimVolume($"guard-check-{volumes.Count}", claim));
        }

        JsonElement container = ConsulContainer.Find(rollout.Template!.TrialTemplate.GetProperty("spec"));
        if (container.Find("resources") is { } resources)
        {
            spec["containers"]![0]!["resources"] = JsonObject.Create(resources);
        }

        spec.Remove(Priority);
        return pod;
    }

    private async Task<TemporaryPodResult> RunAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        try
        {
            return await new TemporaryPod(cluster) { WaitsForNode = false }.RunAsync(pod, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            cluster.OnVerbose?.Invoke($"cannot check whether the image runs the start guard: {exception.Message}");
            return new TemporaryPodResult(null, exception.Message);
        }
    }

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
        spec.Remove(Priority);
    }

    // A complete update with the guard shows that the user has rolled it back.
    private static bool HadGuard(ObservedWorkload workload, IEnumerable<JsonElement> revisions) =>
        revisions.Any(revision => HasGuard(revision) && !workload.IncompleteRevisions.Contains(revision.Name()));
}
