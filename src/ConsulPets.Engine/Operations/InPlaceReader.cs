using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Finds out why Consul cannot restart inside a Pod. It checks each Pod once.</summary>
/// <param name="template">The template that the operation writes. Null if it does not change.</param>
internal sealed class InPlaceReader(ClusterConnection cluster, PreparedTemplate? template)
{
    private readonly ConcurrentDictionary<string, string?> obstacles = new(StringComparer.Ordinal);

    /// <returns>The obstacle of each Pod that responded, by UID. Null for Pods without one.</returns>
    public async Task<IReadOnlyDictionary<string, string?>> ReadAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        ObservedPod[] unknown = [.. pods.Where(pod => pod is { Running: true, Deleting: false } && !obstacles.ContainsKey(pod.Uid))];
        await Task.WhenAll(
            unknown.Select(async pod =>
            {
                try
                {
                    obstacles[pod.Uid] = await ObstacleAsync(workload, pod, cancellationToken);
                }
                catch (ConsulPetsException exception) when (IsObstacle(exception))
                {
                    obstacles[pod.Uid] = Reason(exception);
                }
                catch (ConsulPetsException exception) when (!exception.EndsCommand)
                {
                    cluster.OnDetail?.Invoke($"{pod.Name}: {exception.Message}");
                }
            })
        );
        return new Dictionary<string, string?>(obstacles);
    }

    public static bool IsObstacle(ConsulPetsException exception) =>
        exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid or ErrorId.PodCommandFailed or ErrorId.ConsulPermissionDenied;

    /// <summary>Remembers a step that failed although it was tried out, so that the remaining servers get new Pods.</summary>
    public void Add(ConsulPetsException failure)
    {
        cluster.OnWarning?.Invoke($"The remaining servers get new Pods, because {Reason(failure)}.");
        foreach (string pod in obstacles.Keys)
        {
            obstacles[pod] = Reason(failure);
        }
    }

    /// <summary>Returns what the specification of a Pod has against a restart in place.</summary>
    /// <param name="templates">The template of the Pod's revision, and the new one. Null if the template does not change.</param>
    internal static string? Obstacle(JsonElement json, (JsonObject? Own, JsonElement Next)? templates)
    {
        ObservedPod pod = WorkloadReader.Pod(json);
        JsonElement spec = json.GetProperty("spec");
        if (templates is var (own, next))
        {
            if (own?.ObjectsAt("spec.containers[]").FirstOrDefault(container => (string?)container["name"] == pod.Container) is not { } server)
            {
                return "its revision is unknown";
            }

            string? image = (string?)server["image"];
            server["image"] = ConsulContainer.Find(next.GetProperty("spec")).Text("image");
            if (!JsonNode.DeepEquals(Comparable(own), Comparable(JsonObject.Create(next)!)))
            {
                return "more than the image changes";
            }

            // A webhook can change the registry of new Pods only.
            if (image != pod.Image)
            {
                return "its image differs from its template";
            }
        }

        if (spec.Is("hostPID") || spec.Is("shareProcessNamespace"))
        {
            return "its container shares its processes";
        }

        return pod.DataClaim is not null || DataFolder.Mount(ConsulContainer.Find(spec), pod.DataFolder) is not null ? null : "its data is not on a volume";
    }

    // A revision is stored as a patch. Kubernetes before 1.34 adds an empty time to it.
    private static JsonObject Comparable(JsonObject podTemplate)
    {
        podTemplate.Remove("$patch");
        (podTemplate["metadata"] as JsonObject)?.Remove("creationTimestamp");
        return podTemplate;
    }

    private static string Reason(ConsulPetsException exception) => $"of this error: {exception.Message.TrimEnd('.')}";

    private async Task<string?> ObstacleAsync(ObservedWorkload workload, ObservedPod pod, CancellationToken cancellationToken)
    {
        if (template is { AddsRecoveryToken: true })
        {
            return "it needs the recovery token";
        }

        JsonElement? next = template?.Template;
        IReadOnlyList<JsonElement> revisions = next is null ? [] : await new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken);
        JsonObject? own = revisions
            .Where(revision => TemplatePreparer.Revision(revision).PodRevision == pod.Revision)
            .Select(static revision => TemplatePreparer.Template(revision.GetProperty("data")))
            .FirstOrDefault();
        JsonElement? json = await cluster.Api.FindInListAsync(KubernetesResource.Pods, workload.Namespace, pod.Name, cancellationToken);
        if ((json is null ? "it was deleted" : Obstacle(json.Value, next is null ? null : (own, next.Value))) is { } obstacle)
        {
            return obstacle;
        }

        if (await cluster.Agent(workload, pod).StaysOnInterruptAsync(cancellationToken) != true)
        {
            return "skip_leave_on_interrupt is false";
        }

        string? image = next is null ? null : ConsulContainer.Find(next.Value.GetProperty("spec")).Text("image");
        await new InPlaceRestarter(cluster, workload, pod).TryOutAsync(image, cancellationToken);
        return null;
    }
}
