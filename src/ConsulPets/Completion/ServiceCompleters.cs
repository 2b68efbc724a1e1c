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
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        ClusterConnection cluster = target.Cluster with
        {
            Route = new SessionRoute(target.Cluster.Api, Guid.Empty, null, null, null),
        };
        string namespaceName = target.Namespace;
        string? setName = target.PetSet;
        if (setName?.Split('/') is [var namespacePart, var namePart])
        {
            namespaceName = namespacePart;
            setName = namePart;
        }

        IReadOnlyList<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            setName,
            cancellationToken
        );
        if (workloads is not [var workload])
        {
            return [];
        }

        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
        string[] names = await new ServiceReads(cluster, set, cancellationToken).ListServiceNamesAsync();
        return names.Where(static name =>
            !name.EndsWith("-sidecar-proxy", StringComparison.Ordinal) && PlainText.Sanitize(name) == name
        );
    }
}

/// <summary>Completes Pods as <c>namespace/name</c>, in all namespaces if the account can list them.</summary>
public sealed class PodCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        List<string>? allPods = await target.Cluster.TryAsync(
            "Pods",
            () => ListPodsAsync(null),
            ErrorId.KubernetesForbidden
        );
        return allPods ?? await ListPodsAsync(target.Namespace);

        async Task<List<string>> ListPodsAsync(string? namespaceName)
        {
            var names = new List<string>();
            await target.Cluster.Api.ForEachAsync(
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
