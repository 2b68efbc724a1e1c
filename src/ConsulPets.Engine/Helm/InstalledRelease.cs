using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>A Helm release with its Consul servers.</summary>
/// <param name="Servers">Null if the release has none.</param>
internal sealed record InstalledRelease(ReleaseHistory History, ObservedWorkload? Servers)
{
    /// <summary>Servers that the release has, but whose StatefulSet or DaemonSet does not exist.</summary>
    public ObservedWorkload? MissingServers { get; private init; }

    /// <summary>The record of an earlier run. Null if there is none, or if Helm has run again since.</summary>
    public ReleaseChange? UnfinishedChange =>
        Servers?.ReleaseChange is { } change && History.Newest.Number <= change.Revision ? change : null;

    /// <param name="name">Null for the only release of Consul in the namespace.</param>
    /// <exception cref="ConsulPetsException">
    /// ReleaseNotFound, ReleaseAmbiguous, PetSetIsManaged, and others.
    /// </exception>
    public static async Task<InstalledRelease> FindAsync(
        ClusterConnection cluster,
        string namespaceName,
        string? name,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedWorkload> sets = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            null,
            cancellationToken
        );
        name ??= await FindOnlyNameAsync(cluster, namespaceName, sets, cancellationToken);

        // Argo CD renders the chart itself, so Helm knows no such release.
        foreach (ObservedWorkload set in sets.Where(set => set.ChartRelease == name || set.Release == name))
        {
            ReleaseRules.CheckController(name, set.GitOpsController)?.Throw($"{namespaceName}/{name}");
        }

        ReleaseHistory history = await ReleaseHistory.ReadAsync(cluster, namespaceName, name, cancellationToken);
        HelmRevision[] revisions =
        [
            await history.ReadAsync(history.Newest, cancellationToken),
            await history.ReadAsync(history.Current, cancellationToken),
        ];
        var servers = new List<ObservedWorkload>();
        ObservedWorkload? missingServers = null;
        foreach ((ObservedWorkload workload, bool isConsul) in ListWorkloads(revisions, namespaceName))
        {
            IReadOnlyList<ObservedWorkload> candidates =
                workload.Namespace == namespaceName
                    ? sets
                    : await cluster.Observer.FindWorkloadsAsync(workload.Namespace, workload.Name, cancellationToken);
            if (candidates.FirstOrDefault(set => (set.Kind, set.Name) == (workload.Kind, workload.Name)) is { } live)
            {
                servers.Add(live);
            }
            else if (isConsul)
            {
                missingServers = workload;
            }
        }

        ReleaseRules.CheckOneSet(name, servers)?.Throw(history.FullName);
        return new InstalledRelease(history, servers.SingleOrDefault())
        {
            MissingServers = servers.Count == 0 ? missingServers : null,
        };
    }

    private static async Task<string> FindOnlyNameAsync(
        ClusterConnection cluster,
        string namespaceName,
        IReadOnlyList<ObservedWorkload> sets,
        CancellationToken cancellationToken
    )
    {
        var store = new EvidenceStore(cluster, defaultTimeout: null, cancellationToken);
        DiagnosticTarget? withoutServers = await new ReleaseFinder(store, namespaceName).FindAsync(null);
        string[] names =
        [
            .. sets.Select(static set => set.Release ?? (set.GitOpsController is null ? null : set.ChartRelease))
                .Append(withoutServers?.Workload.Release)
                .OfType<string>()
                .Distinct(),
        ];
        ReleaseRules.CheckOneRelease(namespaceName, names)?.Throw(namespaceName);
        return names[0];
    }

    // Returns the StatefulSets and DaemonSets of the manifests, and whether each runs Consul servers.
    private static IEnumerable<(ObservedWorkload Workload, bool IsConsul)> ListWorkloads(
        HelmRevision[] revisions,
        string namespaceName
    )
    {
        IEnumerable<(ObservedWorkload Workload, bool IsConsul)> workloads =
            from revision in revisions.Distinct()
            let maps = revision.FindAll("ConfigMap").Select(ToElement).ToArray()
            from kind in Enum.GetValues<PetSetKind>()
            from json in revision.FindAll($"{kind}").Select(ToElement)
            let workload = WorkloadReader.ParseWorkload(json, kind)
            select (
                workload with
                {
                    Namespace = json.TextOrNull("metadata", "namespace") ?? namespaceName,
                },
                ConsulRoles.Detect(json, kind, maps) == ConsulRole.Server
            );
        return workloads.DistinctBy(static item => (item.Workload.Kind, item.Workload.FullName));

        static JsonElement ToElement(JsonObject item) => JsonSerializer.SerializeToElement(item);
    }
}
