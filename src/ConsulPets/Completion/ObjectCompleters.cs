using System.Globalization;
using System.Text.Json;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Completion;

/// <summary>Completes names of Kubernetes and Consul objects.</summary>
public abstract class ObjectCompleter : ClusterCompleter
{
    // Nobody can sign in during tab completion, so a plugin that waits for the user is stopped soon.
    private static readonly TimeSpan PluginTimeout = TimeSpan.FromSeconds(10);

    protected sealed override async Task<IReadOnlyList<string>> RequestAsync(
        CompletionScope scope,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(scope);
        PluginCredentials.RunUnattended(PluginTimeout);
        KubernetesConnection connection = await KubernetesConnection.OpenAsync(
            new ClusterChoice(scope.KubeConfig, scope.Context),
            cancellationToken
        );
        var cluster = new ClusterConnection(new KubernetesApi(connection));
        var target = new CompletionTarget(cluster, scope.Namespace ?? connection.Namespace, scope.PetSet, scope.Parent);
        IEnumerable<string> names = await RequestAsync(target, cancellationToken);
        return [.. names];
    }

    private protected abstract Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    );

    private protected sealed record CompletionTarget(
        ClusterConnection Cluster,
        string Namespace,
        string? PetSet,
        string Parent
    )
    {
        public async Task<IEnumerable<string>> ListNamesAsync(
            KubernetesResource resource,
            CancellationToken cancellationToken
        )
        {
            string? namespaceName = resource.IsNamespaced ? Namespace : null;
            IReadOnlyList<JsonElement> items = await Cluster.Api.ListAsync(
                resource,
                namespaceName,
                null,
                null,
                cancellationToken
            );
            return items.Select(static item => item.Name());
        }
    }
}

/// <summary>Completes namespaces.</summary>
public sealed class NamespaceCompleter : ObjectCompleter
{
    private protected override Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    ) => target.ListNamesAsync(KubernetesResource.Namespaces, cancellationToken);
}

/// <summary>Completes storage classes.</summary>
public sealed class StorageClassCompleter : ObjectCompleter
{
    private protected override Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    ) => target.ListNamesAsync(KubernetesResource.StorageClasses, cancellationToken);
}

/// <summary>Completes pet sets.</summary>
public sealed class PetSetCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await target.Cluster.Observer.FindWorkloadsAsync(
            target.Namespace,
            null,
            cancellationToken
        );
        return sets.Select(static set => set.Name);
    }
}

/// <summary>Completes the Helm releases that have Consul servers.</summary>
public sealed class ReleaseCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await target.Cluster.Observer.FindWorkloadsAsync(
            target.Namespace,
            null,
            cancellationToken
        );
        return sets.Select(static set => set.Release).OfType<string>().Distinct();
    }
}

/// <summary>Completes Consul servers.</summary>
public sealed class PetCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    ) => await target.Cluster.Observer.ReadPodNamesAsync(target.Namespace, target.PetSet, cancellationToken);
}

/// <summary>Completes the Raft IDs of peers that are not alive in gossip. Others cannot be removed.</summary>
public sealed class LostPeerCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await target.Cluster.Observer.FindWorkloadsAsync(
            target.Namespace,
            target.PetSet,
            cancellationToken
        );
        PetSetObservation[] observations = await Task.WhenAll(
            sets.Select(set => target.Cluster.Observer.ObserveAsync(set, default, cancellationToken))
        );
        return observations
            .Select(static observation => observation.Consul)
            .OfType<ObservedConsul>()
            .SelectMany(GetLostPeerIds);
    }

    private static IEnumerable<string> GetLostPeerIds(ObservedConsul consul)
    {
        IEnumerable<string> peerIds = (consul.Peers ?? []).Select(static peer => peer.Id);
        return peerIds.Where(id => !IsAlive(consul, id));
    }

    private static bool IsAlive(ObservedConsul consul, string nodeId) =>
        consul.Members.Any(member => member.NodeId == nodeId && member.Status == ConsulMemberStatus.Alive);
}

/// <summary>Completes ServiceAccounts.</summary>
public sealed class ServiceAccountCompleter : ObjectCompleter
{
    private protected override Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    ) => target.ListNamesAsync(KubernetesResource.ServiceAccounts, cancellationToken);
}

/// <summary>Completes Kubernetes nodes.</summary>
public sealed class NodeCompleter : ObjectCompleter
{
    private protected override Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    ) => target.ListNamesAsync(KubernetesResource.Nodes, cancellationToken);
}

/// <summary>Completes the images that servers in the namespace run, and the default image.</summary>
public sealed class ImageCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await target.Cluster.Observer.FindWorkloadsAsync(
            target.Namespace,
            null,
            cancellationToken
        );
        return sets.Select(static set => set.Image).Append(ConsulRelease.Image).Distinct();
    }
}

/// <summary>Completes the revisions of a pet set, the newest first.</summary>
public sealed class RevisionCompleter : ObjectCompleter
{
    private protected override async Task<IEnumerable<string>> RequestAsync(
        CompletionTarget target,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await target.Cluster.Observer.FindWorkloadsAsync(
            target.Namespace,
            target.PetSet,
            cancellationToken
        );
        if (sets is not [var set])
        {
            return [];
        }

        IReadOnlyList<ConsulRevision> revisions = await new RevisionReader(target.Cluster, set).ListAsync(
            [],
            cancellationToken
        );
        return revisions
            .Select(static revision => revision.Revision)
            .OrderDescending()
            .Select(static number => number.ToString(CultureInfo.InvariantCulture));
    }
}
