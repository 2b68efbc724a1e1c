using System.Text.Json;
using ConsulPets.Engine.Services;
using ConsulPets.Engine.Sessions;

namespace ConsulPets.Completion;

/// <summary>
/// Completes the services in Consul's catalog. It uses the set's own token, and never one from the environment.
/// </summary>
public sealed class ServiceCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        Place place,
        CancellationToken cancellationToken
    )
    {
        ClusterConnection cluster = place.Cluster with
        {
            Route = new SessionRoute(place.Cluster.Api, Guid.Empty, null, null, null),
        };
        (string namespaceName, string? name) = place.PetSet?.Split('/') is [var first, var second]
            ? (first, second)
            : (place.Namespace, place.PetSet);
        if (await cluster.Observer.FindWorkloadsAsync(namespaceName, name, cancellationToken) is not [var workload])
        {
            return [];
        }

        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
        string[] names = await new ServiceReads(cluster, set, cancellationToken).NamesAsync();
        return names.Where(static one =>
            !one.EndsWith("-sidecar-proxy", StringComparison.Ordinal) && PlainText.Of(one) == one
        );
    }
}

/// <summary>Completes Pods as <c>namespace/name</c>, in all namespaces if the account can list them.</summary>
public sealed class PodCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        Place place,
        CancellationToken cancellationToken
    )
    {
        return await place.Cluster.TryAsync("Pods", () => InAsync(null), ErrorId.KubernetesForbidden)
            ?? await InAsync(place.Namespace);

        async Task<List<string>> InAsync(string? namespaceName)
        {
            var names = new List<string>();
            await place.Cluster.Api.ForEachAsync(
                KubernetesResource.Pods,
                namespaceName,
                null,
                null,
                onlyMetadata: true,
                Add,
                cancellationToken
            );
            return names;

            void Add(JsonElement pod) => names.Add($"{pod.Namespace()}/{pod.Name()}");
        }
    }
}
