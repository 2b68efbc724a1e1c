using System.Collections.Concurrent;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>Finds the resources of many objects, and asks the API server once for each kind.</summary>
internal sealed class ResourceFinder(KubernetesApi api)
{
    private readonly ConcurrentDictionary<(string, string), Lazy<Task<KubernetesResource?>>> resources = [];

    /// <returns>Null if the cluster does not serve the kind.</returns>
    public Task<KubernetesResource?> FindAsync(string apiVersion, string kind, CancellationToken cancellationToken)
    {
        var lookup = new Lazy<Task<KubernetesResource?>>(() =>
            api.FindResourceAsync(apiVersion, kind, cancellationToken)
        );
        return resources.GetOrAdd((apiVersion, kind), lookup).Value;
    }
}
