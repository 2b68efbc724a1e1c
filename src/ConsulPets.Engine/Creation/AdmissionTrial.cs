using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Operations;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Asks the API server in dry runs whether it accepts the Pods of a set. It accepts a StatefulSet or DaemonSet whatever
/// its Pods violate.
/// </summary>
/// <param name="existing">The set, if it exists. Its Pods free their part of a quota.</param>
internal sealed class AdmissionTrial(
    ClusterConnection cluster,
    PetSetSpecification specification,
    ObservedWorkload? existing,
    bool isFromManifest
)
{
    /// <summary>
    /// Returns the note about a rejection; null if the Pods are accepted, or if the API server does not say.
    /// </summary>
    /// <param name="workload">The StatefulSet or DaemonSet as it will be.</param>
    /// <param name="planned">The objects that the command creates.</param>
    public Task<string?> NoteAsync(
        JsonObject workload,
        IReadOnlyList<ManifestObject> planned,
        CancellationToken cancellationToken
    ) =>
        cluster.TryAsync("cannot check whether Kubernetes accepts the Pods", () =>
            AskAsync(workload.DeepClone(), planned, cancellationToken)
        );

    private async Task<string?> AskAsync(
        JsonNode workload,
        IReadOnlyList<ManifestObject> planned,
        CancellationToken cancellationToken
    )
    {
        workload["metadata"]!["uid"] = existing?.Uid ?? $"{Guid.NewGuid()}";
        JsonElement json = JsonSerializer.SerializeToElement(workload);
        ObservedWorkload set = WorkloadReader.Workload(json, existing?.Kind ?? specification.Kind);
        JsonObject pod = ReturnReader.Pod(set, json, json.GetProperty("spec").GetProperty("template"));
        JsonObject spec = pod["spec"]!.AsObject();

        // Admission looks for these objects before it applies a quota or a policy, and they do not exist yet.
        if (IsPlanned("ServiceAccount", (string?)(spec["serviceAccountName"] ?? spec["serviceAccount"])))
        {
            spec.Remove("serviceAccountName");
            spec.Remove("serviceAccount");
        }

        if (IsPlanned("PriorityClass", (string?)spec["priorityClassName"]))
        {
            spec.Remove("priorityClassName");
        }

        if (await RejectionAsync(set, pod, cancellationToken) is { Reason: var reason })
        {
            // A new namespace gets its default account after a moment.
            bool lacksDefault = reason.Contains("serviceaccount \"default\" not found", StringComparison.Ordinal);
            return lacksDefault ? null : RejectedPods.Note(reason, isFromManifest);
        }

        int servers = set.Kind == PetSetKind.StatefulSet ? set.Replicas : specification.Replicas;
        return
            servers > 1
            && await RejectionAsync(set, ForAll(pod, servers), cancellationToken) is { Quota.Count: > 0 } total
            ? RejectedPods.NoteForAll(total.Reason, servers, isFromManifest)
            : null;

        bool IsPlanned(string kind, string? name) =>
            planned.Any(item => item.Resource.Kind == kind && item.Json.Name() == name);
    }

    private async Task<AdmissionRejection?> RejectionAsync(
        ObservedWorkload set,
        JsonObject pod,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await cluster.Api.TryOutCreateAsync(KubernetesResource.Pods, pod, cancellationToken);
            return null;
        }
        catch (ConsulPetsException exception) when (AdmissionRejection.Of(exception) is { } rejection)
        {
            IReadOnlyList<QuotaUse> quota =
                rejection.Quota.Count == 0
                    ? []
                    : await ReturnReader.QuotaAsync(cluster, set, rejection.Quota, cancellationToken);
            return quota.Count > 0 && quota.All(static use => use.Allows(servers: 1)) ? null : rejection;
        }
    }

    // Returns one Pod with the containers of all servers. This needs no permission to read quotas, and Kubernetes
    // applies their scopes and the defaults.
    private static JsonObject ForAll(JsonObject pod, int servers)
    {
        JsonArray containers = pod["spec"]!["containers"]!.AsArray();
        JsonNode[] copies =
        [
            .. Enumerable
                .Range(1, servers - 1)
                .SelectMany(_ => containers.Select(static container => container!.DeepClone())),
        ];
        foreach (JsonNode copy in copies)
        {
            copy["name"] = FormattableString.Invariant($"copy-{containers.Count}");
            copy.AsObject().Remove("ports");
            containers.Add(copy);
        }

        return pod;
    }
}
