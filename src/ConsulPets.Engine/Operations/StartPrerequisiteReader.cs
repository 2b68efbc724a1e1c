using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Operations;
using ConsulPets.Security;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads what a stopped server needs to start again, besides the other servers: Kubernetes accepts its Pod, its Secrets
/// exist, and its gossip key fits. It asks again only if the template or the Pods have changed.
/// </summary>
/// <param name="template">The Pod template that the operation writes. Null if it does not change.</param>
internal sealed class StartPrerequisiteReader(
    ClusterConnection cluster,
    OperationRequest operation,
    JsonElement? template
)
{
    /// <inheritdoc cref="PreparedTemplate.CreatedObjects"/>
    public IReadOnlyList<string> CreatedObjects { get; init; } = [];

    private string? checkedFingerprint;
    private PlanRefusal? refusal;
    private Result<GossipKeyUse>? gossipKeys;

    /// <param name="workloadJson">The StatefulSet or DaemonSet.</param>
    public async Task<OperationObservation> AddAsync(
        OperationObservation observation,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = observation.Set;
        string templateHash = operation.TemplateHash ?? observation.TemplateHash;
        IEnumerable<string> podUids = set.Pods.Select(static pod => pod.Uid);
        string fingerprint = string.Join(' ', podUids.Prepend(templateHash));

        // While a Pod is being replaced, the quota can still count the previous one.
        bool isSettled = set.Pods.Count == set.Workload.Replicas && !set.Pods.Any(static pod => pod.Deleting);
        if (checkedFingerprint is null || (isSettled && checkedFingerprint != fingerprint))
        {
            refusal = OperationPreconditions.CreatesPods(operation, set.Workload.Replicas)
                ? await CheckNewPodAsync(set, workloadJson, cancellationToken)
                : null;
            gossipKeys = OperationPreconditions.StartsEmptyServers(operation, set)
                ? await new GossipKeyReader(cluster).ReadAsync(set, cancellationToken)
                : null;
            checkedFingerprint = fingerprint;
        }

        return observation with
        {
            PodRefusal = refusal,
            Placement = PlacementReader.ParseTemplate(GetDesiredTemplate(workloadJson)),
            GossipKeys = gossipKeys,
        };
    }

    /// <summary>
    /// Returns why Kubernetes would reject a new Pod, or would not start it. Null if the Pod can start.
    /// </summary>
    public async Task<PlanRefusal?> CheckNewPodAsync(
        PetSetObservation set,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        PlanRefusal?[] refusals = await Task.WhenAll(
            CheckAdmissionAsync(set, workloadJson, cancellationToken),
            new ReferenceChecker(cluster, CreatedObjects).FindRefusalAsync(
                set.Workload,
                GetDesiredTemplate(workloadJson),
                cancellationToken
            ),
            CheckNodesAsync(set, PlacementReader.ParsePlacement(workloadJson), cancellationToken),
            CheckNewSpreadAsync(set.Workload, workloadJson, cancellationToken)
        );
        return StartGuard.CheckScriptExists(set.Workload, GetDesiredTemplate(workloadJson))
            ?? refusals.OfType<PlanRefusal>().FirstOrDefault();
    }

    private async Task<PlanRefusal?> CheckAdmissionAsync(
        PetSetObservation set,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = set.Workload;
        try
        {
            await cluster.Api.DryRunCreateAsync(
                KubernetesResource.Pods,
                CreateDryRunPod(workload, workloadJson, GetDesiredTemplate(workloadJson)),
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (KubernetesErrors.IsAboutMissing(exception, CreatedObjects))
        {
            cluster.OnVerbose?.Invoke($"{workload.FullName}: cannot try a new Pod yet: {exception.Message}");
        }
        catch (ConsulPetsException exception) when (AdmissionRejection.FromException(exception) is { } rejection)
        {
            IReadOnlyList<QuotaUse> quota =
                rejection.Quota.Count == 0
                    ? []
                    : await ReadQuotaUseAsync(cluster, workload, rejection.Quota, cancellationToken);
            int replicas = operation.Kind == OperationKind.Resize ? workload.Replicas + 1 : workload.Replicas;
            int serverCount = Math.Max(set.Pods.Count, replicas);
            return PodRejection.Check(workload, rejection.Reason, quota, serverCount);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            cluster.OnVerbose?.Invoke(
                $"{workload.FullName}: cannot check whether Kubernetes accepts a new Pod: {exception.Message}"
            );
        }

        return null;
    }

    private async Task<PlanRefusal?> CheckNodesAsync(
        PetSetObservation set,
        ObservedPlacement placement,
        CancellationToken cancellationToken
    )
    {
        if (operation.Kind != OperationKind.Resize || operation.Waivers.Limits || operation.Replicas is null)
        {
            return null;
        }

        bool requiresSpreading = placement.Rules.Any(static rule => rule.Form == SpreadingForm.Required);
        if (!requiresSpreading)
        {
            return null;
        }

        ObservedNode[]? nodes = await TryReadNodesAsync(cancellationToken);
        return nodes is null ? null : ResizeRefusals.CheckNodes(set, operation.Replicas.Value, placement, nodes);
    }

    private async Task<PlanRefusal?> CheckNewSpreadAsync(
        ObservedWorkload workload,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        if (operation.Kind != OperationKind.Update || operation.Waivers.Preflight)
        {
            return null;
        }

        ObservedPlacement placement = PlacementReader.ParseTemplate(GetDesiredTemplate(workloadJson));
        IEnumerable<SpreadingRule> newRules = placement.Rules.Except(
            PlacementReader.ParsePlacement(workloadJson).Rules
        );
        if (!newRules.Any(static rule => rule.Form == SpreadingForm.Even))
        {
            return null;
        }

        ObservedNode[]? nodes = await TryReadNodesAsync(cancellationToken);
        return nodes is null ? null : PlacementRules.CheckSpreadConstraints(workload, placement, nodes);
    }

    private async Task<ObservedNode[]?> TryReadNodesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement>? nodes = await cluster.TryAsync("cannot count the nodes", () =>
            cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, cancellationToken)
        );
        return nodes?.Select(PlacementReader.ParseNode).ToArray();
    }

    private JsonElement GetDesiredTemplate(JsonElement workloadJson) =>
        template ?? workloadJson.GetProperty("spec").GetProperty("template");

    /// <summary>
    /// Returns the Pod for a dry run, as the controller would create it (kubernetes, pkg/controller/statefulset,
    /// newStatefulSetPod). Admission checks neither its name nor its volumes.
    /// </summary>
    public static JsonObject CreateDryRunPod(
        ObservedWorkload workload,
        JsonElement workloadJson,
        JsonElement podTemplate
    )
    {
        JsonObject metadata = podTemplate.Find("metadata")?.Copy("labels", "annotations") ?? [];
        metadata["name"] = $"{workload.Name}-dry-run";
        metadata["namespace"] = workload.Namespace;
        JsonObject owner = HelperPod.CreateOwnerReference(KubernetesResource.FromKind(workload.Kind), workloadJson);
        owner["controller"] = true;
        metadata["ownerReferences"] = new JsonArray(owner);
        JsonObject spec = JsonObject.Create(podTemplate.GetProperty("spec"))!.DeepClone().AsObject();
        JsonNode?[] otherVolumes =
        [
            .. (spec["volumes"] as JsonArray ?? [])
                .Where(volume => !workload.ClaimTemplates.Contains((string?)volume!["name"]))
                .Select(static volume => volume!.DeepClone()),
        ];
        IEnumerable<JsonNode> claimVolumes = workload.ClaimTemplates.Select(name => new JsonObject
        {
            ["name"] = name,
            ["persistentVolumeClaim"] = new JsonObject
            {
                ["claimName"] = $"{name}-{workload.Name}-{workload.FirstOrdinal}",
            },
        });
        spec["volumes"] = new JsonArray([.. otherVolumes, .. claimVolumes]);
        return new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Pods.ApiVersion,
            ["kind"] = KubernetesResource.Pods.Kind,
            ["metadata"] = metadata,
            ["spec"] = spec,
        };
    }

    /// <summary>Returns the exceeded values of a quota, with what the Pods of the set use.</summary>
    public static async Task<IReadOnlyList<QuotaUse>> ReadQuotaUseAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        IReadOnlyList<QuotaExcess> excesses,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        JsonElement[] serverPods = [.. pods.Where(pod => WorkloadReader.FindOwnerUid(pod) == workload.Uid)];
        return
        [
            .. excesses.Select(excess => new QuotaUse(
                excess.Requested,
                excess.Used,
                excess.Limit,
                excess.GetUse(serverPods)
            )),
        ];
    }
}
