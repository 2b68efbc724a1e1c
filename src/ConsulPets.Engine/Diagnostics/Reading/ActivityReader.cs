using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads an <see cref="ObservedActivity"/>. Slow writes and a lost peering count only if a second read confirms them.
/// </summary>
internal sealed class ActivityReader(ClusterConnection cluster, PetSetObservation set, CapacityReader capacity)
{
    private const int MostLines = 20_000;

    // The interval of Consul's metrics. A new leader has connected to its peers by then.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestRead = TimeSpan.FromSeconds(10);

    public async Task<ObservedActivity> ReadAsync(
        Task<Fact<IReadOnlyList<ObservedLoad>>> loads,
        CancellationToken cancellationToken
    )
    {
        Task<LogEnd[]?> logs = ElectionLogsAsync(cancellationToken);
        var activity = new ObservedActivity
        {
            Peerings = await PeeringsAsync(cancellationToken),
            ElectionLogs = await logs,
        };
        bool isSlow = WritesCheck.IsSlow((await loads).Value ?? []);
        if (!isSlow && !HasLostPeer(activity))
        {
            return activity;
        }

        ReadAhead.End();
        cluster.OnWaiting?.Invoke(isSlow ? "measuring the writes again" : "checking the peerings again");
        await Task.Delay(Interval, cluster.Clock, cancellationToken);
        activity = activity with
        {
            LaterLoads = isSlow ? (await capacity.LoadsAsync(cancellationToken)).Value ?? [] : [],
            Peerings = HasLostPeer(activity) ? await PeeringsAsync(cancellationToken) : activity.Peerings,
        };
        return HasLostPeer(activity)
            ? activity with
            {
                DeadGateways = await DeadGatewaysAsync(cancellationToken) ?? [],
            }
            : activity;
    }

    private bool HasLostPeer(ObservedActivity activity) =>
        activity.Peerings.Value?.Any(peering => peering.IsDown(set)) == true;

    private async Task<Fact<IReadOnlyList<ObservedPeering>>> PeeringsAsync(CancellationToken cancellationToken)
    {
        return PeeringsCheck.CanBeRead(set)
            ? await ClusterConnection.ReadAsync(ListAsync, LongestRead, cancellationToken)
            : new(null, null);

        async Task<IReadOnlyList<ObservedPeering>?> ListAsync(CancellationToken cancellationToken) =>
            [
                .. from one in (
                    await cluster
                        .Agent(set.Workload, ReadOrder.Leader(set))
                        .LookUpAsync("peerings", "peering:read", cancellationToken)
                ).Items()
                select new ObservedPeering(
                    one.Text("ID"),
                    one.Text("Name"),
                    one.Text("State"),
                    [.. one.Texts("PeerServerAddresses").Select(PlainText.Of)]
                )
                {
                    WasConnected = one.Text("Remote", "Datacenter").Length > 0,
                },
            ];
    }

    private Task<string[]?> DeadGatewaysAsync(CancellationToken cancellationToken)
    {
        return new LargeReader(cluster, set).ReadOptionalAsync(
            "mesh gateways",
            static sizes => sizes.Catalog / 4,
            FindAsync,
            cancellationToken
        );

        static async Task<string[]> FindAsync(ConsulClient agent, CancellationToken cancellationToken)
        {
            if (
                !(await agent.LookUpAsync("config/mesh/mesh", "mesh:read", cancellationToken)).Is(
                    "Peering",
                    "PeerThroughMeshGateways"
                )
            )
            {
                return [];
            }

            string filter = Uri.EscapeDataString("ServiceKind == `mesh-gateway`");
            string[] names =
            [
                .. (await agent.LookUpAsync($"catalog/services?filter={filter}", "service:read", cancellationToken))
                    .Map()
                    .Keys,
            ];
            bool[] works = await Task.WhenAll(
                names.Select(name => agent.HasHealthyInstanceAsync(name, cancellationToken))
            );
            return works.Contains(true) ? [] : [.. names.Select(PlainText.Of)];
        }
    }

    private async Task<LogEnd[]?> ElectionLogsAsync(CancellationToken cancellationToken)
    {
        if (!ElectionsCheck.CanHaveRepeated(set))
        {
            return [];
        }

        IEnumerable<ObservedPod> pods = set.Pods.Where(pod => set.Servers.Any(server => server.Pod == pod.Name));
        LogEnd?[] logs = await Task.WhenAll(
            pods.Select(pod =>
                cluster.ReadOptionalAsync(timeoutToken => LogAsync(pod, timeoutToken), cancellationToken)
            )
        );
        return logs.OfType<LogEnd>().ToArray() is [_, ..] found ? found : null;

        Task<LogEnd> LogAsync(ObservedPod pod, CancellationToken cancellationToken) =>
            LogStreams.RecentAsync(
                cluster.Api,
                set.Workload.Namespace,
                pod,
                ElectionsCheck.Window,
                MostLines,
                ElectionsCheck.Matters,
                cancellationToken
            );
    }
}
