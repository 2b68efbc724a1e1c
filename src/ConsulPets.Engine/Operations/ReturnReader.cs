using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Keys;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads what a stopped server needs to return, besides the other servers: Kubernetes accepts its Pod, its Secrets
/// exist, and its gossip key fits. It asks again only if the template or the Pods have changed.
/// </summary>
/// <param name="template">The Pod template that the operation writes. Null if it does not change.</param>
internal sealed class ReturnReader(ClusterConnection cluster, OperationRequest operation, JsonElement? template)
{
    /// <summary>The name of the ConfigMap that the operation creates together with the template.</summary>
    public string? CreatedConfigMap { get; init; }

    private string? asked;
    private PlanRefusal? refusal;
    private Fact<GossipKeyUse>? keys;

    /// <param name="live">The StatefulSet or DaemonSet.</param>
    public async Task<OperationObservation> AddAsync(
        OperationObservation observation,
        JsonElement live,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = observation.Set;
        string state = string.Join(
            ' ',
            set.Pods.Select(static pod => pod.Uid).Prepend(operation.TemplateHash ?? observation.TemplateHash)
        );

        // While a Pod is being replaced, the quota can still count the previous one.
        bool isSettled = set.Pods.Count == set.Workload.Replicas && !set.Pods.Any(static pod => pod.Deleting);
        if (asked is null || (isSettled && asked != state))
        {
            refusal = OperationGates.CreatesPods(operation, set.Workload.Replicas)
                ? await PodRefusalAsync(set, live, cancellationToken)
                : null;
            keys = OperationGates.EmptiesServers(operation, set)
                ? await new GossipKeyReader(cluster).ReadAsync(set, cancellationToken)
                : null;
            asked = state;
        }

        return observation with
        {
            PodRefusal = refusal,
            GossipKeys = keys,
        };
    }

    /// <summary>Returns why Kubernetes would reject a new Pod, or would not start it. Null if it would.</summary>
    public async Task<PlanRefusal?> PodRefusalAsync(
        PetSetObservation set,
        JsonElement live,
        CancellationToken cancellationToken
    )
    {
        PlanRefusal?[] refusals = await Task.WhenAll(
            AdmissionRefusalAsync(set, live, cancellationToken),
            new ReferenceChecker(cluster, CreatedConfigMap).RefusalAsync(
                set.Workload,
                Template(live),
                cancellationToken
            ),
            NodeRefusalAsync(set, PlacementReader.Placement(live), cancellationToken)
        );
        return StartGuard.Refusal(set.Workload, Template(live)) ?? refusals.OfType<PlanRefusal>().FirstOrDefault();
    }

    private async Task<PlanRefusal?> AdmissionRefusalAsync(
        PetSetObservation set,
        JsonElement live,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = set.Workload;
        try
        {
            await cluster.Api.TryOutCreateAsync(
                KubernetesResource.Pods,
                Pod(workload, live, Template(live)),
                cancellationToken
            );
        }
        catch (ConsulPetsException exception) when (AdmissionRejection.Of(exception) is { } rejection)
        {
            IReadOnlyList<QuotaUse> quota =
                rejection.Quota.Count == 0
                    ? []
                    : await QuotaAsync(cluster, workload, rejection.Quota, cancellationToken);
            int servers = Math.Max(
                set.Pods.Count,
                operation.Kind == OperationKind.Resize ? workload.Replicas + 1 : workload.Replicas
            );
            return PodRejection.Refusal(workload, rejection.Reason, quota, servers);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            cluster.OnDetail?.Invoke(
                $"{workload.FullName}: cannot check whether Kubernetes accepts a new Pod: {exception.Message}"
            );
        }

        return null;
    }

    private async Task<PlanRefusal?> NodeRefusalAsync(
        PetSetObservation set,
        ObservedPlacement placement,
        CancellationToken cancellationToken
    ) =>
        operation is { Kind: OperationKind.Resize, Waivers.Limits: false, Replicas: { } size }
        && placement.Rules.Any(static rule => rule.Form == SpreadingForm.Required)
        && await cluster.TryAsync("cannot count the nodes", () =>
            cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, null, cancellationToken)
        )
            is { } nodes
            ? ResizeRefusals.OfNodes(set, size, placement, [.. nodes.Select(PlacementReader.Node)])
            : null;

    private JsonElement Template(JsonElement live) => template ?? live.GetProperty("spec").GetProperty("template");

    /// <summary>
    /// Returns the Pod for a dry run, as the controller would create it (kubernetes, pkg/controller/statefulset,
    /// newStatefulSetPod). Admission checks neither its name nor its volumes.
    /// </summary>
    public static JsonObject Pod(ObservedWorkload workload, JsonElement live, JsonElement source)
    {
        JsonObject metadata = source.Find("metadata")?.Copy("labels", "annotations") ?? [];
        metadata["name"] = $"{workload.Name}-dry-run";
        metadata["namespace"] = workload.Namespace;
        JsonObject owner = HelperPod.Owner(KubernetesResource.Of(workload.Kind), live);
        owner["controller"] = true;
        metadata["ownerReferences"] = new JsonArray(owner);
        JsonObject spec = JsonObject.Create(source.GetProperty("spec"))!.DeepClone().AsObject();
        JsonNode?[] others =
        [
            .. (spec["volumes"] as JsonArray ?? [])
                .Where(volume => !workload.ClaimTemplates.Contains((string?)volume!["name"]))
                .Select(static volume => volume!.DeepClone()),
        ];
        IEnumerable<JsonNode> claims = workload.ClaimTemplates.Select(name => new JsonObject
        {
            ["name"] = name,
            ["persistentVolumeClaim"] = new JsonObject
            {
                ["claimName"] = $"{name}-{workload.Name}-{workload.FirstOrdinal}",
            },
        });
        spec["volumes"] = new JsonArray([.. others, .. claims]);
        return new JsonObject
        {
            ["apiVersion"] = KubernetesResource.Pods.ApiVersion,
            ["kind"] = KubernetesResource.Pods.Kind,
            ["metadata"] = metadata,
            ["spec"] = spec,
        };
    }

    /// <summary>Returns the exceeded values of a quota, with what the Pods of the set use.</summary>
    public static async Task<IReadOnlyList<QuotaUse>> QuotaAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        IReadOnlyList<QuotaExcess> exceeded,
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
        JsonElement[] own = [.. pods.Where(pod => WorkloadReader.OwnerUid(pod) == workload.Uid)];
        return
        [
            .. exceeded.Select(excess => new QuotaUse(
                excess.Requested,
                excess.Used,
                excess.Limit,
                own.Sum(excess.UseOfPod)
            )),
        ];
    }
}
