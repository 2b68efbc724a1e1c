using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds out whether servers can get a start guard that the user has not asked for.</summary>
internal sealed class GuardChecker(ClusterConnection cluster)
{
    /// <summary>Returns whether the user has removed the guard, or has rolled back a complete update with it.</summary>
    public async Task<bool> WasRemovedAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (workload.IsGuardRemoved)
        {
            return true;
        }

        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        return revisions
            .Where(revision => !workload.IncompleteRevisions.Contains(revision.Name()))
            .Select(static revision => revision.Find("data", "spec", "template", "metadata", "annotations"))
            .Any(static annotations => annotations?.Find(ServerStart.Annotation) is not null);
    }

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
}
