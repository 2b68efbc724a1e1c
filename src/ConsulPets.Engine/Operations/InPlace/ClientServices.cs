using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Carries out <see cref="ServiceMembership"/>. The selector of the set's own Service changes only while a server is
/// outside. A permanent label would empty that Service after a rollback to a revision without it. Except for
/// <see cref="ChartServices"/>, any other Service must have the label in its selector already.
/// </summary>
internal sealed class ClientServices(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(5);

    private readonly string clientServiceName = ServiceSelectors.GetClientServiceName(workload.Name);
    private readonly ChartServices chartServices = new(cluster, workload);
    private IReadOnlyList<JsonElement>? services;

    public async Task<ObservedServices> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        bool hasLabel = ServiceLabel.IsOnAllRevisions(set.Workload, set.Pods);
        string[] chartNames = await chartServices.FindChangeableAsync(cancellationToken);
        var leavableNames = new List<string>();
        var otherNames = new List<string>();
        foreach (JsonElement service in await ListClientServicesAsync(cancellationToken))
        {
            if (CanLeave(service, hasLabel) || chartNames.Contains(service.Name()))
            {
                leavableNames.Add(service.Name());
            }
            else
            {
                otherNames.Add(service.Name());
            }
        }

        return new ObservedServices(leavableNames, otherNames);
    }

    public async Task<bool> RestoreSelectorAsync(TemporarySelector selector, CancellationToken cancellationToken)
    {
        if (selector.Service != clientServiceName)
        {
            await chartServices.RestoreAsync(cancellationToken);
            return true;
        }

        return await PatchClientServiceAsync(selector.CreateRemovalPatch(), cancellationToken);
    }

    /// <summary>Removes a server from the Services' endpoints, and waits until Kubernetes has noticed that.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RemoveServerAsync(
        OperationStep step,
        IReadOnlyList<string> serviceNames,
        CancellationToken cancellationToken
    )
    {
        // The Pod is marked first and unmarked last, so a temporary selector without a marked Pod is never in use.
        string? podLabel = step.OnlyServer is null ? "false" : null;
        var podWriter = new ServerPodWriter(cluster.Api, workload, step.Target);
        Task<bool> markTask = podWriter.PatchAsync(CreateMark(step, isOutside: true, podLabel), cancellationToken);
        await Task.WhenAll(markTask, ListClientServicesAsync(cancellationToken));
        if (!await markTask)
        {
            return false;
        }

        await SetSelectorAsync(
            step.OnlyServer is null ? ServiceLabel.ServingValue : null,
            step.OnlyServer,
            cancellationToken
        );
        (string, string) label = step.OnlyServer is { } server
            ? (TemporarySelector.PodNameLabel, server)
            : (ServiceLabel.Name, ServiceLabel.ServingValue);
        await chartServices.NarrowAsync(serviceNames, label, cancellationToken);
        string selector = $"kubernetes.io/service-name in ({string.Join(',', serviceNames)})";
        var waiter = new ClusterWaiter(cluster.Clock, RemovalTimeout)
        {
            PollInterval = static () => TimeSpan.FromMilliseconds(50),
        };
        await waiter.TryWaitAsync(CheckEndpointsAsync, cancellationToken);
        return true;

        async Task<string?> CheckEndpointsAsync()
        {
            IReadOnlyList<JsonElement> slices = await ListAsync(
                KubernetesResource.EndpointSlices,
                selector,
                cancellationToken
            );
            bool hasPod = slices
                .SelectMany(static slice => slice.Items("endpoints"))
                .Any(endpoint => endpoint.Text("targetRef", "name") == step.Target);
            return hasPod ? "the Service still has the Pod" : null;
        }
    }

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestoreServerAsync(OperationStep step, ObservedPod pod, CancellationToken cancellationToken)
    {
        string? podLabel = pod.HasServingLabel == false ? ServiceLabel.ServingValue : null;
        JsonObject patch = CreateMark(step, isOutside: false, podLabel);
        var podWriter = new ServerPodWriter(cluster.Api, workload, step.Target);
        Task<PodPreview?> previewTask = podWriter.CheckAsync(patch, cancellationToken);
        Task selectorTask = cluster.TryAsync(
            "cannot restore the selector",
            async () =>
            {
                await chartServices.RestoreAsync(cancellationToken);
                return await SetSelectorAsync(null, null, cancellationToken);
            },
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        await Task.WhenAll(selectorTask, previewTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        await selectorTask;
        PodPreview? preview = await previewTask;
        return preview is not null && await podWriter.SendAsync(preview, patch, cancellationToken);
    }

    private static bool UsesLabel(JsonElement service) =>
        service.Map("spec", "selector").ContainsKey(ServiceLabel.Name);

    private bool CanLeave(JsonElement service, bool allPodsHaveLabel)
    {
        if (allPodsHaveLabel)
        {
            return UsesLabel(service) || CanChangeSelector(service);
        }

        return CanChangeSelector(service) && workload.Kind == PetSetKind.StatefulSet;
    }

    // Another tool or a GitOps controller can have taken over the set's own Service.
    private bool CanChangeSelector(JsonElement service) =>
        service.Name() == clientServiceName
        && workload is { DeploymentTool: null, GitOpsController: null }
        && PetSetLabels.IsManagedByModule(service)
        && (!UsesLabel(service) || service.Annotations().ContainsKey(TemporarySelector.Annotation));

    private async Task<IReadOnlyList<JsonElement>> ListClientServicesAsync(CancellationToken cancellationToken)
    {
        if (services is null)
        {
            IReadOnlyList<JsonElement> allServices = await ListAsync(
                KubernetesResource.Services,
                null,
                cancellationToken
            );
            services = [.. allServices.Where(service => ServiceSelectors.IsForClients(service, workload))];
        }

        return services;
    }

    // Null removes an entry from the selector.
    private async Task<bool> SetSelectorAsync(string? label, string? server, CancellationToken cancellationToken)
    {
        bool isTemporary = label is not null || server is not null;
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["annotations"] = new JsonObject { [TemporarySelector.Annotation] = isTemporary ? "true" : null },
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
        IReadOnlyList<JsonElement> clientServices = await ListClientServicesAsync(cancellationToken);
        if (!clientServices.Any(CanChangeSelector))
        {
            return false;
        }

        return await PatchClientServiceAsync(patch, cancellationToken);
    }

    private async Task<bool> PatchClientServiceAsync(JsonObject patch, CancellationToken cancellationToken)
    {
        JsonElement? service = await cluster.Api.MergeAsync(
            KubernetesResource.Services,
            workload.Namespace,
            clientServiceName,
            patch,
            dryRun: false,
            cancellationToken
        );
        if (service is not null)
        {
            new TemporarySelectorReader(cluster, workload).Remember(service.Value);
        }

        return service is not null;
    }

    /// <param name="label">Null to leave the label as it is.</param>
    private static JsonObject CreateMark(OperationStep step, bool isOutside, string? label)
    {
        var metadata = new JsonObject
        {
            ["uid"] = step.Uid,
            ["annotations"] = new JsonObject { [ServiceLabel.OutsideAnnotation] = isOutside ? "true" : null },
            ["labels"] = label is null ? [] : new JsonObject { [ServiceLabel.Name] = label },
        };
        return new JsonObject { ["metadata"] = metadata };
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
