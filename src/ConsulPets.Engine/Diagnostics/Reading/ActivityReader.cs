using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads an <see cref="ObservedActivity"/>. Slow writes and a lost peering count only if a second read confirms them.
/// </summary>
internal sealed class ActivityReader(ClusterConnection cluster, PetSetObservation set, CapacityReader capacity)
{
    private const int MaxLines = 20_000;

    // The interval of Consul's metrics. A new leader has connected to its peers by then.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);

    public async Task<ObservedActivity> ReadAsync(
        Task<Reading<IReadOnlyList<ObservedLoad>>> loads,
        CancellationToken cancellationToken
    )
    {
        Task<LogTail[]?> logs = ReadElectionLogsAsync(cancellationToken);
        var activity = new ObservedActivity
        {
            Peerings = await ReadPeeringsAsync(cancellationToken),
            ElectionLogs = await logs,
        };
        bool isSlow = WritesCheck.IsSlow((await loads).Value ?? []);
        if (!isSlow && !HasLostPeer(activity))
        {
            return activity;
        }

        ReadAhead.DiscardPrefetchedResponses();
        cluster.OnWaiting?.Invoke(isSlow ? "measuring the writes again" : "checking the peerings again");
        await Task.Delay(Interval, cluster.Clock, cancellationToken);
        IReadOnlyList<ObservedLoad>? laterLoads = isSlow
            ? (await capacity.ReadLoadsAsync(cancellationToken)).Value
            : null;
        activity = activity with { LaterLoads = laterLoads ?? [] };
        if (HasLostPeer(activity))
        {
            activity = activity with { Peerings = await ReadPeeringsAsync(cancellationToken) };
        }

        if (!HasLostPeer(activity))
        {
            return activity;
        }

        return activity with
        {
            DeadGateways = await FindDeadGatewaysAsync(cancellationToken) ?? [],
        };
    }

    private bool HasLostPeer(ObservedActivity activity) =>
        activity.Peerings.Value is { } peerings && peerings.Any(peering => peering.IsDown(set));

    private async Task<Reading<IReadOnlyList<ObservedPeering>>> ReadPeeringsAsync(CancellationToken cancellationToken)
    {
        if (!PeeringsCheck.CanBeRead(set))
        {
            return new Reading<IReadOnlyList<ObservedPeering>>(null, null);
        }

        return await ClusterConnection.ReadAsync(ListPeeringsAsync, ReadTimeout, cancellationToken);
    }

    private async Task<IReadOnlyList<ObservedPeering>?> ListPeeringsAsync(CancellationToken cancellationToken)
    {
        ConsulClient leader = cluster.Agent(set.Workload, ReadOrder.PreferLeader(set));
        JsonElement peerings = await leader.LookUpAsync("peerings", "peering:read", cancellationToken);
        return [.. peerings.Items().Select(ParsePeering)];
    }

    private static ObservedPeering ParsePeering(JsonElement peering) =>
        new(
            peering.Text("ID"),
            peering.Text("Name"),
            peering.Text("State"),
            [.. peering.Texts("PeerServerAddresses").Select(PlainText.Sanitize)]
        )
        {
            WasConnected = peering.Text("Remote", "Datacenter").Length > 0,
        };

    private Task<string[]?> FindDeadGatewaysAsync(CancellationToken cancellationToken)
    {
        return new LargeReader(cluster, set).ReadOptionalAsync(
            "mesh gateways",
            static sizes => sizes.Catalog / 4,
            FindAsync,
            cancellationToken
        );

        static async Task<string[]> FindAsync(ConsulClient agent, CancellationToken cancellationToken)
        {
            JsonElement mesh = await agent.LookUpAsync("config/mesh/mesh", "mesh:read", cancellationToken);
            if (!mesh.Is("Peering", "PeerThroughMeshGateways"))
            {
                return [];
            }

            string filter = Uri.EscapeDataString("ServiceKind == `mesh-gateway`");
            JsonElement gateways = await agent.LookUpAsync(
                $"catalog/services?filter={filter}",
                "service:read",
                cancellationToken
            );
            string[] names = [.. gateways.Map().Keys];
            bool[] healthResults = await Task.WhenAll(
                names.Select(name => agent.HasHealthyInstanceAsync(name, cancellationToken))
            );
            return healthResults.Contains(true) ? [] : [.. names.Select(PlainText.Sanitize)];
        }
    }

    private async Task<LogTail[]?> ReadElectionLogsAsync(CancellationToken cancellationToken)
    {
        if (!ElectionsCheck.CanHaveRepeatedElections(set))
        {
            return [];
        }

        IEnumerable<ObservedPod> pods = set.Pods.Where(pod => set.Servers.Any(server => server.Pod == pod.Name));
        LogTail?[] logs = await Task.WhenAll(
            pods.Select(pod =>
                cluster.ReadOptionalAsync(timeoutToken => ReadLogAsync(pod, timeoutToken), cancellationToken)
            )
        );
        LogTail[] readableLogs = [.. logs.OfType<LogTail>()];
        return readableLogs.Length > 0 ? readableLogs : null;

        Task<LogTail> ReadLogAsync(ObservedPod pod, CancellationToken cancellationToken) =>
            LogStreams.ReadRecentAsync(
                cluster.Api,
                set.Workload.Namespace,
                pod,
                ElectionsCheck.Window,
                MaxLines,
                ElectionsCheck.IsElectionLine,
                cancellationToken
            );
    }
}
