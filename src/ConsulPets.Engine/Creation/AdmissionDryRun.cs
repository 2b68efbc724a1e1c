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
/// <param name="existingSet">The set, if it exists. Its Pods free their part of a quota.</param>
internal sealed class AdmissionDryRun(
    ClusterConnection cluster,
    PetSetSpecification specification,
    ObservedWorkload? existingSet,
    bool isFromManifest
)
{
    /// <summary>
    /// Returns the note about a rejection; null if the Pods are accepted, or if the API server does not say.
    /// </summary>
    /// <param name="workload">The StatefulSet or DaemonSet as it will be.</param>
    /// <param name="plannedObjects">The objects that the command creates.</param>
    public Task<string?> CheckAsync(
        JsonObject workload,
        IReadOnlyList<ManifestObject> plannedObjects,
        CancellationToken cancellationToken
    ) =>
        cluster.TryAsync("cannot check whether Kubernetes accepts the Pods", () =>
            CheckPodsAsync(workload.DeepClone(), plannedObjects, cancellationToken)
        );

    private async Task<string?> CheckPodsAsync(
        JsonNode workload,
        IReadOnlyList<ManifestObject> plannedObjects,
        CancellationToken cancellationToken
    )
    {
        workload["metadata"]!["uid"] = existingSet?.Uid ?? $"{Guid.NewGuid()}";
        JsonElement json = JsonSerializer.SerializeToElement(workload);
        ObservedWorkload set = WorkloadReader.ParseWorkload(json, existingSet?.Kind ?? specification.Kind);
        JsonObject pod = StartPrerequisiteReader.CreateDryRunPod(
            set,
            json,
            json.GetProperty("spec").GetProperty("template")
        );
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

        AdmissionRejection? rejection = await FindRejectionAsync(set, pod, cancellationToken);
        if (rejection is not null)
        {
            string reason = rejection.Reason;
            // A new namespace gets its default account after a moment.
            bool lacksDefaultAccount = reason.Contains(
                "serviceaccount \"default\" not found",
                StringComparison.Ordinal
            );
            return lacksDefaultAccount ? null : RejectedPods.DescribeRejection(reason, isFromManifest);
        }

        int servers = set.Kind == PetSetKind.StatefulSet ? set.Replicas : specification.Replicas;
        if (servers <= 1)
        {
            return null;
        }

        AdmissionRejection? combinedRejection = await FindRejectionAsync(
            set,
            MultiplyContainers(pod, servers),
            cancellationToken
        );
        if (combinedRejection is null || combinedRejection.Quota.Count == 0)
        {
            return null;
        }

        return RejectedPods.DescribeQuotaShortage(combinedRejection.Reason, servers, isFromManifest);

        bool IsPlanned(string kind, string? name) =>
            plannedObjects.Any(item => item.Resource.Kind == kind && item.Json.Name() == name);
    }

    private async Task<AdmissionRejection?> FindRejectionAsync(
        ObservedWorkload set,
        JsonObject pod,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await cluster.Api.DryRunCreateAsync(KubernetesResource.Pods, pod, cancellationToken);
            return null;
        }
        catch (ConsulPetsException exception) when (AdmissionRejection.FromException(exception) is { } rejection)
        {
            if (rejection.Quota.Count == 0)
            {
                return rejection;
            }

            IReadOnlyList<QuotaUse> quota = await StartPrerequisiteReader.ReadQuotaUseAsync(
                cluster,
                set,
                rejection.Quota,
                cancellationToken
            );
            bool fitsQuota = quota.Count > 0 && quota.All(static use => use.Allows(servers: 1));
            return fitsQuota ? null : rejection;
        }
    }

    // Returns one Pod with the containers of all servers. This needs no permission to read quotas, and Kubernetes
    // applies their scopes and the defaults.
    private static JsonObject MultiplyContainers(JsonObject pod, int servers)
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
