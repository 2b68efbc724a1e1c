using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads the data of <see cref="ServingCheck"/>. No failure ends the command, and all servers are asked at once.
/// </summary>
internal sealed class ServingSurvey(EvidenceStore store, PetSetObservation set)
{
    // A server refuses requests for a moment during an election, and if the checks have used up a small rate limit.
    private const int MaxAttempts = 3;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1.5);

    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ObservedWorkload workload = set.Workload;

    public async Task<ObservedServing> ReadAsync(CancellationToken cancellationToken)
    {
        Task<Dictionary<string, ObservedReads>> reads = ProbeServersAsync(cancellationToken);
        Task<ServerResults<LogTail>> logs = cluster.ReadFromPodsAsync<LogTail>(
            set.Pods.Where(static pod => pod is { Running: true, Deleting: false }),
            async (pod, timeoutToken) => await ReadLogAsync(pod, timeoutToken),
            cancellationToken
        );
        Result<IReadOnlyList<ListedService>> services = await store.TryAsync(
            timeoutToken => ServiceLister.ReadAsync(store, workload, timeoutToken),
            EvidenceStore.ShortTimeout
        );
        ServerResults<ObservedThrottling> throttling = await store.GetAsync(SetReaders.Throttling);
        Dictionary<string, ObservedReads> answers = await reads;
        ServerResults<ContainerUsage> usages = await store.GetAsync(SetReaders.Usage);
        string clientService = ServiceSelectors.GetClientServiceName(workload.Name);
        TemporarySelector? selector = services.TryGet(out IReadOnlyList<ListedService>? listedServices, out _)
            ? TemporarySelector.FindMostUrgent(listedServices.Select(static service => service.Temporary))
            : null;
        ServerResults<LogTail> localLogs = (await logs).SelectMany<LogTail>(log =>
            [WithLocalTimes(log, answers.GetValueOrDefault(log.Pod)?.ClockOffset ?? default)]
        );
        var serving = new ObservedServing
        {
            Reads = answers,
            Services = services,
            Selector = selector,
            IsSelectorAbandoned = selector is not null && await IsAbandonedAsync(selector, cancellationToken),
            Outage = selector is null ? null : await FindOutageAsync(cancellationToken),
            ClientService = ExpectedObjects.IsFromParameters(workload) ? clientService : null,
            LimitedClients = [.. usages.Items.SelectMany(static usage => usage.Clients).Where(IsAtConnectionLimit)],
            ServersWithoutUsage = [.. usages.UnreadPods, .. throttling.UnreadPods],
            Throttling = throttling.Items,
            Logs = localLogs.SelectMany<LogTail>(log =>
                [log.Filter(line => set.ObservedAt - line.Time < RepeatedLine.Window)]
            ),
            SnapshotLogs =
            [
                .. localLogs.Items.Select(static log =>
                    log.Filter(static line => FailedSnapshotRule.IsRelevant(line.Text))
                ),
            ],
        };
        return serving with { Pods = await FindClientPodsAsync(serving, cancellationToken) };
    }

    private static LogTail WithLocalTimes(LogTail log, TimeSpan offset) =>
        log with
        {
            Lines = [.. log.Lines.Select(line => line with { Time = line.Time - offset })],
        };

    private async Task<Dictionary<string, ObservedReads>> ProbeServersAsync(CancellationToken cancellationToken)
    {
        PetSetObservation pendingSet = set with { Pods = [.. ServingCheck.GetServingPods(set)] };
        var results = new Dictionary<string, ObservedReads>();
        for (int attempt = 1; attempt <= MaxAttempts && pendingSet.Pods.Count > 0; attempt++)
        {
            if (attempt > 1)
            {
                ReadAhead.DiscardPrefetchedResponses();
                await Task.Delay(RetryDelay, cluster.Clock, cancellationToken);
            }

            // A distant or busy server gets more time in each attempt.
            var reader = new ServingReader(cluster)
            {
                FirstAttemptTimeout = TimeSpan.FromSeconds(2 * attempt * attempt),
            };
            await reader.ProbeAsync(pendingSet, cancellationToken);
            foreach (ObservedPod pod in pendingSet.Pods)
            {
                results[pod.Name] = reader.GetResults(pendingSet)[pod.Uid];
            }

            pendingSet = pendingSet with
            {
                Pods = [.. pendingSet.Pods.Where(pod => results[pod.Name].Result != ReadResult.Answered)],
            };
        }

        return results;
    }

    private Task<bool> IsAbandonedAsync(TemporarySelector selector, CancellationToken cancellationToken) =>
        cluster.TryAsync("cannot check the selector", () =>
            new AbandonedSelector(cluster, workload).ExistsInServiceAsync(selector.Service, cancellationToken)
        );

    private Task<SelectorOutage?> FindOutageAsync(CancellationToken cancellationToken) =>
        cluster.TryAsync("cannot check the selected servers", () =>
            new SelectorProbe(cluster, workload).FindOutageAsync(cancellationToken)
        );

    private Task<LogTail> ReadLogAsync(ObservedPod pod, CancellationToken cancellationToken) =>
        LogStreams.ReadRecentAsync(
            cluster.Api,
            workload.Namespace,
            pod,
            FailedSnapshotRule.Window,
            RepeatedLine.MaxLines,
            static line => RepeatedLine.IsWorthParsing(line) || FailedSnapshotRule.IsRelevant(line),
            cancellationToken
        );

    private bool IsAtConnectionLimit(ObservedClient client) =>
        LimitRules.FindConnectionLimit(set, client) is { } limit && client.Connections >= limit.Value;

    private async Task<Dictionary<string, string>> FindClientPodsAsync(
        ObservedServing serving,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string?> senders = RepeatedLine
            .FindAll(serving.Logs.Items, set.ObservedAt)
            .Take(ServingCheck.MaxQuotations)
            .Select(static line => line.Sender);
        string[] addresses =
        [
            .. serving.LimitedClients.Take(1).Select(static client => client.Address).Union(senders.OfType<string>()),
        ];
        string?[] pods = await Task.WhenAll(
            addresses.Select(address => FindPodByAddressAsync(address, cancellationToken))
        );
        var podsByAddress = new Dictionary<string, string>();
        foreach ((string address, string? pod) in addresses.Zip(pods))
        {
            if (pod is not null)
            {
                podsByAddress.Add(address, pod);
            }
        }

        return podsByAddress;
    }

    // Most accounts can list Pods only in the set's namespace. The Pods on the host's network share an address.
    private async Task<string?> FindPodByAddressAsync(string address, CancellationToken cancellationToken)
    {
        foreach (string? namespaceName in (string?[])[workload.Namespace, null])
        {
            IReadOnlyList<JsonElement>? pods = await cluster.ReadOptionalAsync(
                timeoutToken =>
                    cluster.Api.ListAsync(
                        KubernetesResource.Pods,
                        namespaceName,
                        null,
                        $"status.podIP={address},status.phase=Running",
                        timeoutToken
                    ),
                cancellationToken
            );
            if (pods is [var pod] && !pod.Is("spec", "hostNetwork"))
            {
                return $"{pod.Namespace()}/{pod.Name()}";
            }
        }

        return null;
    }
}
