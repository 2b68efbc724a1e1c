using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Lists the objects that HashiCorp's chart has installed with a set. Other sets have none.</summary>
internal sealed class ChartRelease(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly string[] ReleaseLabels = ["app", "chart", "release"];

    /// <summary>Returns the Services that lead clients to the servers.</summary>
    public async Task<JsonElement[]> ListServicesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> services = await ListAsync(KubernetesResource.Services, cancellationToken);
        return [.. services.Where(service => ServiceSelectors.IsForClients(service, workload))];
    }

    public async Task<bool> HasInjectorAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> services = await ListAsync(KubernetesResource.Services, cancellationToken);
        return services.Any(static service => service.Text("metadata", "labels", "component") == "connect-injector");
    }

    /// <summary>Returns the Pod labels of each DaemonSet that has a ready client agent.</summary>
    public async Task<Dictionary<string, string>[]> ListReadyAgentLabelsAsync(CancellationToken cancellationToken)
    {
        (string key, string value) = TemporarySelector.AgentLabel;
        return
        [
            .. from daemonSet in await ListAsync(KubernetesResource.DaemonSets, cancellationToken)
            let labels = daemonSet.Template().Labels()
            where labels.GetValueOrDefault(key) == value && daemonSet.Count("status", "numberReady") > 0
            select labels,
        ];
    }

    private async Task<IReadOnlyList<JsonElement>> ListAsync(
        KubernetesResource resource,
        CancellationToken cancellationToken
    )
    {
        if (workload is not { IsFromChart: true, Kind: PetSetKind.StatefulSet })
        {
            return [];
        }

        IEnumerable<string> labels = ReleaseLabels.Select(key =>
            $"{key}={workload.TemplateLabels.GetValueOrDefault(key)}"
        );
        string selector = string.Join(',', labels);
        return await cluster.Api.ListAsync(resource, workload.Namespace, selector, null, cancellationToken);
    }
}
