using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Finds the Services of a set that have a <see cref="TemporarySelector"/>.</summary>
internal sealed class TemporarySelectorReader(ClusterConnection cluster, ObservedWorkload workload)
{
    /// <summary>The selectors that this command has written, and has not restored.</summary>
    public TemporarySelector[] Written =>
        [
            .. cluster
                .WrittenSelectors.Where(entry => entry.Key.SetUid == workload.Uid)
                .Select(static entry => entry.Value)
                .OrderBy(static selector => selector.Service, StringComparer.Ordinal),
        ];

    /// <summary>Returns the selectors. If the account cannot list Services, it returns <see cref="Written"/>.</summary>
    public async Task<TemporarySelector[]> ReadAsync(CancellationToken cancellationToken) =>
        await cluster.TryAsync(
            "cannot list services",
            () => ListAsync(cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesNotFound
        ) ?? Written;

    /// <summary>Adds a write of this command to <see cref="Written"/>, or removes it.</summary>
    /// <param name="service">The Service after the write.</param>
    public void Remember(JsonElement service)
    {
        if (ServiceSelectors.FindTemporary(service) is { } selector)
        {
            cluster.WrittenSelectors[(workload.Uid, service.Name())] = selector;
        }
        else
        {
            cluster.WrittenSelectors.TryRemove((workload.Uid, service.Name()), out _);
        }
    }

    private async Task<TemporarySelector[]> ListAsync(CancellationToken cancellationToken)
    {
        JsonElement? clientService = await cluster.Api.FindInListAsync(
            KubernetesResource.Services,
            workload.Namespace,
            ServiceSelectors.GetClientServiceName(workload.Name),
            cancellationToken
        );
        JsonElement[] services = await new ChartRelease(cluster, workload).ListServicesAsync(cancellationToken);
        if (clientService is { } service)
        {
            services = [service, .. services];
        }

        return [.. services.Select(ServiceSelectors.FindTemporary).OfType<TemporarySelector>()];
    }
}
