using System.Text.Json;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Services;
using ConsulPets.Engine.Sessions;
using ConsulPets.Snapshots;

namespace ConsulPets.Completion;

/// <summary>
/// Completes names from the data of one set. It uses the set's own token, and never one from the environment.
/// </summary>
public abstract class DataCompleter : ObjectCompleter
{
    private protected sealed override async Task<IEnumerable<string>> RequestAsync(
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
        IEnumerable<string> names = await RequestAsync(cluster, set, target.Parent, cancellationToken);
        return names.Where(static name => PlainText.Sanitize(name) == name && !name.Contains('\n'));
    }

    private protected abstract Task<IEnumerable<string>> RequestAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        string parent,
        CancellationToken cancellationToken
    );
}

/// <summary>Completes the services in Consul's catalog.</summary>
public sealed class ServiceCompleter : DataCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        string parent,
        CancellationToken cancellationToken
    )
    {
        using var reads = new ServiceReads(cluster, set, cancellationToken);
        string[] names = await reads.ListServiceNamesAsync();
        return names.Where(static name => !name.EndsWith("-sidecar-proxy", StringComparison.Ordinal));
    }
}

/// <summary>Completes keys, one folder at a time.</summary>
public class KeyCompleter : DataCompleter
{
    protected override bool HasTreeOfNames => true;

    private protected override async Task<IEnumerable<string>> RequestAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        string parent,
        CancellationToken cancellationToken
    )
    {
        var source = new DataSource(cluster, set, ReadOrder.PreferLeader(set));
        string[] names = await new KeyReader(source).ListFolderAsync(parent, cancellationToken);
        return names.Select(Format);
    }

    private protected virtual string Format(string name) => KeyPattern.Escape(name);
}

/// <summary>Completes keys for a parameter that has no wildcards.</summary>
public sealed class LiteralKeyCompleter : KeyCompleter
{
    private protected override string Format(string name) => name;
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
