using System.Net;
using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <content>The kinds that the cluster serves.</content>
internal sealed partial class KubernetesApi
{
    private KubernetesResource? cronJobResource;
    private static readonly KubernetesResource[] KnownResources =
    [
        KubernetesResource.StatefulSets,
        KubernetesResource.DaemonSets,
        KubernetesResource.Services,
        KubernetesResource.ConfigMaps,
        KubernetesResource.Secrets,
        KubernetesResource.ServiceAccounts,
    ];

    /// <summary>
    /// Returns PodDisruptionBudgets in the best version that the cluster serves; null if it serves none.
    /// </summary>
    public async Task<KubernetesResource?> FindBudgetResourceAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<string> versions = await ListVersionsAsync("policy", cancellationToken);
        return versions.Count == 0
            ? null
            : KubernetesResource.DisruptionBudgets(versions.Contains("v1") ? "v1" : versions[0]);
    }

    /// <summary>Returns the resource of an object in a manifest.</summary>
    public async Task<KubernetesResource> GetResourceAsync(
        string apiVersion,
        string kind,
        CancellationToken cancellationToken
    )
    {
        if (
            Array.Find(KnownResources, resource => resource.ApiVersion == apiVersion && resource.Kind == kind) is
            { } knownResource
        )
        {
            return knownResource;
        }

        // Kubernetes 1.20 has PodDisruptionBudgets and CronJobs only as beta versions, with the same fields.
        KubernetesResource? servedResource = await FindResourceAsync(apiVersion, kind, cancellationToken);
        if (servedResource is null && apiVersion is "policy/v1" or "batch/v1")
        {
            servedResource = await FindResourceAsync($"{apiVersion}beta1", kind, cancellationToken);
        }

        return servedResource
            ?? throw new ConsulPetsException(
                ErrorId.ManifestKindNotServed,
                $"The cluster does not serve the kind {kind} of '{apiVersion}'.",
                Advice.Run(
                    "Use an API version that the cluster serves, or remove the object from the manifest. "
                        + "To list versions",
                    $"kubectl api-versions"
                ),
                kind
            );
    }

    /// <summary>
    /// Returns CronJobs in the best version that the cluster serves (v1 since Kubernetes 1.21); null if it serves none.
    /// </summary>
    public async Task<KubernetesResource?> FindCronJobResourceAsync(CancellationToken cancellationToken)
    {
        cronJobResource ??= await FindResourceAsync("batch/v1", "CronJob", cancellationToken);
        cronJobResource ??= await FindResourceAsync("batch/v1beta1", "CronJob", cancellationToken);
        return cronJobResource;
    }

    /// <summary>Returns the resource of a kind; null if the cluster does not serve it.</summary>
    public async Task<KubernetesResource?> FindResourceAsync(
        string apiVersion,
        string kind,
        CancellationToken cancellationToken
    )
    {
        KubernetesResource[] resources = await ListResourcesAsync(apiVersion, cancellationToken);
        return resources.FirstOrDefault(resource => resource.Kind == kind);
    }

    /// <summary>Returns the resources of an API version; none if the cluster does not serve it.</summary>
    public async Task<KubernetesResource[]> ListResourcesAsync(string apiVersion, CancellationToken cancellationToken)
    {
        string[] parts = apiVersion.Split('/');
        string path =
            parts.Length == 1
                ? $"api/{Uri.EscapeDataString(apiVersion)}"
                : $"apis/{string.Join('/', parts.Select(Uri.EscapeDataString))}";
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, path, null, cancellationToken);
        if (response.StatusCode == HttpStatusCode.NotFound)
        {
            return [];
        }

        JsonElement answer = await ReadAsync(new KubernetesCall("get", path, null, null), response, cancellationToken);
        return
        [
            .. answer
                .Items("resources")
                .Where(static resource => !resource.Text("name").Contains('/', StringComparison.Ordinal))
                .Select(resource => new KubernetesResource(
                    parts.Length == 1 ? string.Empty : parts[0],
                    parts[^1],
                    resource.Text("name"),
                    resource.Text("kind"),
                    resource.Is("namespaced")
                )),
        ];
    }
}
