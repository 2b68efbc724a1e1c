using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Carries out <see cref="ServiceExit"/>. The selector of the set's own Service changes only while a server is outside.
/// A permanent label would empty that Service after a rollback to a revision without it. Any other Service must have
/// the label in its selector already.
/// </summary>
internal sealed class ClientServices(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly TimeSpan LongestRemoval = TimeSpan.FromSeconds(5);

    private readonly string own = PetSetManifest.ClientServiceName(workload.Name);
    private IReadOnlyList<JsonElement>? services;

    public async Task<ObservedServices> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        bool hasLabel = ServiceLabel.IsOnAll(set.Workload, set.Pods);
        ILookup<bool, string> names = (await ServicesAsync(cancellationToken)).ToLookup(
            service =>
                hasLabel
                    ? UsesLabel(service) || CanChange(service)
                    : CanChange(service) && workload.Kind == PetSetKind.StatefulSet,
            static service => service.Name()
        );
        return new([.. names[true]], [.. names[false]]);
    }

    /// <inheritdoc cref="OperationObservation.Selector"/>
    public async Task<TemporarySelector?> TemporaryAsync(CancellationToken cancellationToken)
    {
        JsonElement? found = await cluster.TryAsync(
            "cannot read the client Service",
            () => cluster.Api.FindInListAsync(KubernetesResource.Services, workload.Namespace, own, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesNotFound
        );
        return found is { } service ? ServiceSelectors.Temporary(service) : null;
    }

    public Task<bool> RestoreAsync(TemporarySelector selector, CancellationToken cancellationToken) =>
        cluster.Api.TryMergeAsync(
            KubernetesResource.Services,
            workload.Namespace,
            selector.Service,
            selector.Removal(),
            cancellationToken
        );

    /// <summary>Takes a server out, and waits until Kubernetes has noticed that.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> LeaveAsync(
        OperationStep step,
        IReadOnlyList<string> names,
        CancellationToken cancellationToken
    )
    {
        // The Pod comes first and returns last, so a temporary selector without a marked Pod is never in use.
        if (!await MarkAsync(step, isOutside: true, label: step.OnlyServer is null ? "false" : null, cancellationToken))
        {
            return false;
        }

        await SelectAsync(step.OnlyServer is null ? ServiceLabel.Inside : null, step.OnlyServer, cancellationToken);
        string selector = $"kubernetes.io/service-name in ({string.Join(',', names)})";
        await new ClusterWaiter(cluster.Clock, LongestRemoval)
        {
            Pause = static () => TimeSpan.FromMilliseconds(50),
        }.TryWaitAsync(
            async () =>
                (await ListAsync(KubernetesResource.EndpointSlices, selector, cancellationToken))
                    .SelectMany(static slice => slice.Items("endpoints"))
                    .Any(endpoint => endpoint.Text("targetRef", "name") == step.Target)
                    ? "the Service still has the Pod"
                    : null,
            cancellationToken
        );
        return true;
    }

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> ReturnAsync(OperationStep step, ObservedPod pod, CancellationToken cancellationToken)
    {
        await cluster.TryAsync(
            "cannot restore the selector",
            () => SelectAsync(null, null, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        return await MarkAsync(
            step,
            isOutside: false,
            label: pod.IsLabeledInside == false ? ServiceLabel.Inside : null,
            cancellationToken
        );
    }

    private static bool UsesLabel(JsonElement service) =>
        service.Map("spec", "selector").ContainsKey(ServiceLabel.Name);

    // Git owns what it writes.
    private bool CanChange(JsonElement service) =>
        service.Name() == own
        && workload is { Tool: null, Controller: null }
        && PetSetLabels.IsOurs(service)
        && (!UsesLabel(service) || service.Annotations().ContainsKey(TemporarySelector.Annotation));

    private async Task<IReadOnlyList<JsonElement>> ServicesAsync(CancellationToken cancellationToken) =>
        services ??= [
            .. from service in await ListAsync(KubernetesResource.Services, null, cancellationToken)
            let selector = ServiceSelectors.Normal(service)
            where service.Text("spec", "clusterIP") != "None" && selector.Count > 0
            where selector.All(label => workload.TemplateLabels.GetValueOrDefault(label.Key) == label.Value)
            select service,
        ];

    // Null removes an entry from the selector.
    private async Task<bool> SelectAsync(string? label, string? server, CancellationToken cancellationToken)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["annotations"] = new JsonObject
                {
                    [TemporarySelector.Annotation] = (label ?? server) is null ? null : "true",
                },
            },
            ["spec"] = new JsonObject
            {
                ["selector"] = new JsonObject
                {
                    [ServiceLabel.Name] = label,
                    [TemporarySelector.PodNameLabel] = server,
                },
            },
        };
        return (await ServicesAsync(cancellationToken)).Any(CanChange)
            && await cluster.Api.TryMergeAsync(
                KubernetesResource.Services,
                workload.Namespace,
                own,
                patch,
                cancellationToken
            );
    }

    /// <param name="label">Null to leave the label as it is.</param>
    private Task<bool> MarkAsync(OperationStep step, bool isOutside, string? label, CancellationToken cancellationToken)
    {
        var metadata = new JsonObject
        {
            ["uid"] = step.Uid,
            ["annotations"] = new JsonObject { [ServiceLabel.OutsideAnnotation] = isOutside ? "true" : null },
            ["labels"] = label is null ? [] : new JsonObject { [ServiceLabel.Name] = label },
        };
        return new ServerPodWriter(cluster.Api, workload, step.Target).PatchAsync(
            new JsonObject { ["metadata"] = metadata },
            cancellationToken
        );
    }

    private async Task<IReadOnlyList<JsonElement>> ListAsync(
        KubernetesResource resource,
        string? selector,
        CancellationToken cancellationToken
    ) =>
        await cluster.TryAsync(
            $"cannot list {resource.Plural}",
            () => cluster.Api.ListAsync(resource, workload.Namespace, selector, null, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesNotFound
        ) ?? [];
}
