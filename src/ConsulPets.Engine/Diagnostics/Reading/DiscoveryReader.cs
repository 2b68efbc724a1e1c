using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Stale;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads what applications find in the catalog. No failure ends the command.
/// </summary>
internal sealed class DiscoveryReader(ClusterConnection cluster, PetSetObservation set)
{
    private const int MaxServices = 20;
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(30);
    private static readonly ObservedFailure FailedRead = new(
        ErrorId.ConsulRequestFailed,
        "The list cannot be read.",
        "For the reason, use -Verbose."
    );

    public async Task<ObservedDiscovery> ReadAsync(CancellationToken cancellationToken)
    {
        if (set.Consul is not { HasLeader: true })
        {
            return new();
        }

        ClusterConnection quietCluster = cluster with { OnWarning = cluster.OnVerbose };
        var finder = new LeftoverFinder(quietCluster, [StalePetKind.Service], isOnlyCluster: true) { Waits = false };
        Result<IReadOnlyList<StalePet>> deadInstances = await TolerantRead.RunWithTimeoutAsync<IReadOnlyList<StalePet>>(
            async timeoutToken => await finder.FindAsync(set.Workload, SearchInterval, timeoutToken),
            SearchTimeout,
            cancellationToken
        );
        List<UnavailableService>? unavailableServices = await new LargeReader(cluster, set).ReadOptionalAsync(
            "health checks",
            static sizes => sizes.Catalog,
            FindUnavailableServicesAsync,
            cancellationToken
        );
        IReadOnlyList<ObservedSession>? sessions = await cluster.ReadSessionsAsync(set, cancellationToken);
        return new ObservedDiscovery
        {
            Unavailable = unavailableServices is null ? new(FailedRead) : new(unavailableServices),
            DeadInstances = deadInstances,
            Sessions = sessions is null ? new(FailedRead) : new(sessions),
        };
    }

    // All checks can be critical, and a few services can have all instances.
    private async Task<List<UnavailableService>> FindUnavailableServicesAsync(
        ConsulClient agent,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<JsonElement> checks = (await agent.ReadCriticalChecksAsync(cancellationToken)).DistinctBy(
            static check => check.Text("ServiceName")
        );
        UnavailableService?[] services = await Task.WhenAll(checks.Take(MaxServices).Select(DescribeAsync));
        return [.. services.OfType<UnavailableService>()];

        async Task<UnavailableService?> DescribeAsync(JsonElement check)
        {
            if (await agent.HasHealthyInstanceAsync(check.Text("ServiceName"), cancellationToken))
            {
                return null;
            }

            ObservedPod? server = set.Pods.FirstOrDefault(pod =>
                ServerMatcher.MatchMember(pod, set.Consul!.Members)?.Name == check.Text("Node")
            );
            string output = server is null
                ? check.Text("Output")
                : await cluster
                    .Agent(set.Workload, server)
                    .ReadCheckOutputAsync(check.Text("CheckID"), cancellationToken);
            return new UnavailableService(
                SanitizeFirstLine(check.Text("ServiceName")),
                SanitizeFirstLine(check.Text("CheckID")),
                SanitizeFirstLine(output)
            );
        }

        static string SanitizeFirstLine(string text) =>
            SecretPatterns.Hide(PlainText.Sanitize(text.Trim().Split('\n')[0]));
    }
}
