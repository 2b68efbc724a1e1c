using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads the data of the checks 'Writes', 'Elections', and 'Peerings'. Slow writes and a lost peering count only if a
/// second read confirms them.
/// </summary>
internal sealed class ActivityReader(EvidenceStore store, PetSetObservation set)
{
    // Limits how much the search for elections downloads from the log of a busy server.
    private const int MaxLines = 20_000;

    // The interval of Consul's metrics. A new leader has connected to its peers by then.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);

    private readonly ClusterConnection cluster = store.Cluster;

    public async Task<ServerResults<ObservedLoad>?> ReadLaterLoadsAsync()
    {
        ServerResults<ObservedLoad> loads = await store.GetAsync(SetEvidence.Loads);
        if (!WritesCheck.NeedsSecondMeasurement(loads.Items))
        {
            return null;
        }

        await WaitAsync("measuring the writes again");
        return await new CapacityReader(cluster, set).ReadLoadsAsync(store.StopToken);
    }

    public async Task<Result<IReadOnlyList<ObservedPeering>>> ReadPeeringsAsync()
    {
        Result<IReadOnlyList<ObservedPeering>> peerings = PeeringsCheck.CanBeRead(set)
            ? await store.TryAsync(ListPeeringsAsync, ReadTimeout)
            : new(ObservedFailure.NotApplicable);
        if (!HasLostPeer(peerings))
        {
            return peerings;
        }

        await WaitAsync("checking the peerings again");
        return await store.TryAsync(ListPeeringsAsync, ReadTimeout);
    }

    private Task WaitAsync(string reason)
    {
        ReadAhead.DiscardPrefetchedResponses();
        cluster.OnWaiting?.Invoke(reason);
        return Task.Delay(Interval, cluster.Clock, store.StopToken);
    }

    private bool HasLostPeer(Result<IReadOnlyList<ObservedPeering>> result) =>
        result.Shows(peerings => peerings.Any(peering => peering.IsDown(set)));

    private async Task<IReadOnlyList<ObservedPeering>> ListPeeringsAsync(CancellationToken cancellationToken)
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
            Deleted = peering.Time("DeletedAt"),
        };

    public async Task<string[]?> FindDeadGatewaysAsync(CancellationToken cancellationToken)
    {
        if (!HasLostPeer(await store.ReadAsync(SetEvidence.Peerings)))
        {
            return null;
        }

        return await new LargeReader(cluster, set).ReadOptionalAsync(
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

    public async Task<ServerResults<LogTail>> ReadElectionLogsAsync(CancellationToken cancellationToken)
    {
        if (!ElectionsCheck.CanHaveRepeatedElections(set))
        {
            return new([]);
        }

        ObservedPod[] pods = [.. set.Pods.Where(pod => set.Servers.Any(server => server.Pod == pod.Name))];
        ServerResults<LogTail> logs = await cluster.ReadFromPodsAsync(pods, ReadLogAsync, cancellationToken);
        return logs.WithUnreachable(set.Pods.Except(pods));

        async Task<LogTail?> ReadLogAsync(ObservedPod pod, CancellationToken cancellationToken) =>
            await LogStreams.ReadRecentAsync(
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
