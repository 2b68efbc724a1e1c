using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Reads the Pods of the injector, and the custom resources that it copies to Consul.</summary>
internal sealed class InjectorReader(ServiceReads reads)
{
    public async Task<Result<MeshPod[]>> ReadPodsAsync()
    {
        string namespaceName = reads.Set.Workload.Namespace;
        var list = await reads.Store.ListAsync(KubernetesResource.Pods, namespaceName, "component=connect-injector");
        return list.Select(static pods => pods.Select(new MeshPodReader().Read).OfType<MeshPod>().ToArray());
    }

    public async Task<InjectionFacts> ReadInjectionAsync(ServiceState service)
    {
        WebhookMatch? webhook = null;
        if (service.PodWithoutSidecar is { } pod)
        {
            var reader = new WebhookReader(reads.Cluster, reads.Set.Workload);
            webhook = await reader.ReadAsync(pod.Id.Namespace, pod.Labels, reads.StopToken);
        }

        if (service.WaitingPod is not { Id: var id })
        {
            return new InjectionFacts(webhook, []);
        }

        string filter =
            $"ServiceKind == `` and ServiceMeta[`pod-name`] == `{id.Name}` "
            + $"and ServiceMeta[`k8s-namespace`] == `{id.Namespace}`";
        return new InjectionFacts(webhook, await reads.ListServiceNamesAsync(filter));
    }

    public async Task<Dictionary<ResourceKind, Result<MeshResource[]>>> ReadResourcesAsync(
        string service,
        ServicePods pods,
        bool withIntentions
    )
    {
        // An injector without Pods applies no resource, which only matters to a service that it has injected.
        MeshPod[]? injectors = await reads.Store.FindAsync(ServiceEvidence.Injectors);
        bool usesInjector = injectors is not [] || pods.Found.Any(static pod => pod.IsInjected);
        if (!usesInjector || !ServiceDiscoveryCheck.IsDnsLabel(service))
        {
            return [];
        }

        ResourceKind[] kinds =
        [
            .. ResourceKind.All.Where(kind =>
                kind == ResourceKind.Intentions
                    ? withIntentions
                    : kind.Entry.StartsWith("service-", StringComparison.Ordinal)
            ),
        ];
        Result<MeshResource[]>[] lists = await Task.WhenAll(kinds.Select(kind => ListKindAsync(kind, service)));
        return kinds.Zip(lists).ToDictionary();
    }

    // Only the resource for intentions can have another name than its service, or apply to several services.
    private async Task<Result<MeshResource[]>> ListKindAsync(ResourceKind kind, string service)
    {
        var resource = new KubernetesResource(ResourceKind.Group, ResourceKind.Version, kind.Plural, kind.Name);
        string? fieldSelector = kind == ResourceKind.Intentions ? null : $"metadata.name={service}";
        Result<IReadOnlyList<JsonElement>> list = await reads.Store.ListAsync(resource, null, null, fieldSelector);
        if (!list.TryGet(out IReadOnlyList<JsonElement>? items, out ObservedFailure? failure))
        {
            bool isKindUnknown = failure.ErrorId == ErrorId.KubernetesNotFound;
            return isKindUnknown ? new(Array.Empty<MeshResource>()) : new(failure);
        }

        var resources = new List<MeshResource>();
        foreach (MeshResource item in items.Select(item => MeshResourceReader.Read(kind, item)))
        {
            if (!item.HasConflict || await IsConflictRelevantAsync(item, service))
            {
                resources.Add(item);
            }
        }

        return new(resources.ToArray());
    }

    // Another datacenter can apply the same rules. The check 'Mesh' compares those of all other services.
    private async Task<bool> IsConflictRelevantAsync(MeshResource item, string service)
    {
        if (item.Entry != service && item.Entry != "*")
        {
            return false;
        }

        Result<MeshEntry[]> result = await reads.ReadConsulAsync<MeshEntry[]>(
            $"config/{item.Kind.Entry}/{Uri.EscapeDataString(item.Entry)}",
            "service:read",
            json => json.ValueKind == JsonValueKind.Object ? [new MeshEntry(item.Kind, JsonObject.Create(json)!)] : []
        );
        return result.IfRead() is { } entries
            ? !item.IsAppliedElsewhere(entries.FirstOrDefault(), reads.Set.Consul!.Datacenter)
            : item.Entry == service;
    }
}
