using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Services;

namespace ConsulPets.Engine.Services;

/// <summary>Sends the requests for one service, and remembers for which checks a request has failed.</summary>
internal sealed class ServiceReads(
    ClusterConnection cluster,
    PetSetObservation set,
    CancellationToken cancellationToken
)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    private Task<bool>? reportsAclFiltering;

    public ClusterConnection Cluster => cluster;

    public ConsulClient Agent { get; } = cluster.Agent(set.Workload, ReadOrder.PreferFollower(set));

    public ConcurrentQueue<(ServiceCheckName Link, ObservedFailure Failure)> FailedReads { get; } = new();

    /// <summary>Returns null if the read fails.</summary>
    /// <param name="link">The check that then reports the failure. Null if the read only adds evidence.</param>
    public async Task<T?> TryReadAsync<T>(ServiceCheckName? link, Func<CancellationToken, Task<T>> read)
        where T : class
    {
        Reading<T> fact = await ClusterConnection.ReadAsync<T>(
            async timeoutToken => await read(timeoutToken),
            ReadTimeout,
            cancellationToken
        );
        if (fact.Failure is { } failure)
        {
            cluster.OnDetail?.Invoke($"cannot read all evidence: {failure.Message}");
            if (link is not null)
            {
                FailedReads.Enqueue((link.Value, failure));
            }
        }

        return fact.TryGet(out T? value, out _) ? value : null;
    }

    public Task<T?> ReadConsulAsync<T>(
        ServiceCheckName? link,
        string path,
        string permission,
        Func<JsonElement, T> read
    )
        where T : class =>
        TryReadAsync(link, async timeoutToken => read(await Agent.LookUpAsync(path, permission, timeoutToken)));

    public Task<IReadOnlyList<JsonElement>?> ListAsync(
        ServiceCheckName? link,
        KubernetesResource kind,
        string? namespaceName,
        string? labels,
        string? fields
    ) => TryReadAsync(link, timeoutToken => cluster.Api.ListAsync(kind, namespaceName, labels, fields, timeoutToken));

    /// <returns>The instances, and whether ACLs are known to hide none.</returns>
    public async Task<(CatalogInstance[] Instances, bool IsComplete)> ReadInstancesAsync(
        string service,
        bool meshOnly = false,
        string options = ""
    )
    {
        reportsAclFiltering ??= Agent.CanDetectFilteringAsync(set.Consul!.Members, cancellationToken);
        (JsonElement list, bool isFiltered) = await Agent.ReadInstancesAsync(
            service,
            meshOnly,
            options,
            cancellationToken
        );

        // A token that sees no member sees no node, and does not show the version of the servers.
        bool isComplete = await reportsAclFiltering && !isFiltered && set.Consul!.Members.Count > 0;
        return (
            [.. list.Items().Select(entry => ServiceJson.ParseInstance(entry, set.Consul!.Datacenter))],
            isComplete
        );
    }

    /// <summary>Returns null if the read fails, or if ACLs can be why there are no instances.</summary>
    public async Task<CatalogInstance[]?> FindVisibleInstancesAsync(
        ServiceCheckName? link,
        string service,
        bool meshOnly,
        string options = ""
    )
    {
        Tuple<CatalogInstance[], bool>? result = await TryReadAsync(link, async _ =>
            (await ReadInstancesAsync(service, meshOnly, options)).ToTuple()
        );
        if (result is null)
        {
            return null;
        }

        (CatalogInstance[] instances, bool isComplete) = result;
        return instances.Length > 0 || isComplete ? instances : null;
    }

    /// <summary>Returns the names in the catalog, if the server has the memory for that.</summary>
    public async Task<string[]> ListServiceNamesAsync(string query = "")
    {
        string[]? names = await new LargeReader(cluster, set).ReadOptionalAsync(
            "names of the services",
            static sizes => sizes.Catalog / 4,
            ReadCatalogAsync,
            cancellationToken
        );
        return names ?? [];

        async Task<string[]> ReadCatalogAsync(ConsulClient agent, CancellationToken timeoutToken)
        {
            JsonElement services = await agent.LookUpAsync($"catalog/services{query}", "service:read", timeoutToken);
            return [.. services.Map().Keys];
        }
    }

    /// <summary>Returns the end of the last hour of a log.</summary>
    public async Task<List<(DateTimeOffset Time, string Text)>> ReadLogAsync(
        ServiceCheckName? link,
        string namespaceName,
        string pod,
        string container
    )
    {
        return await TryReadAsync(link, ReadLinesAsync) ?? [];

        async Task<List<(DateTimeOffset, string)>> ReadLinesAsync(CancellationToken cancellationToken)
        {
            var lines = new List<(DateTimeOffset, string)>();
            (string, string?)[] options =
            [
                ("container", container),
                ("timestamps", "true"),
                ("sinceSeconds", "3600"),
                ("tailLines", "2000"),
            ];
            await foreach (string line in cluster.Api.ReadLogAsync(namespaceName, pod, options, cancellationToken))
            {
                if (line.Split(' ', 2) is [var timestamp, var text] && LogParser.ParseTime(timestamp) is { } time)
                {
                    lines.Add((time, text));
                }
            }

            return lines;
        }
    }
}
