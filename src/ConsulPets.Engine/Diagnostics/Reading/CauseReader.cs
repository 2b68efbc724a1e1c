using ConsulPets.Diagnostics;
using ConsulPets.Engine.Security;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the causes need. No request fails the command, or delays it for long.</summary>
/// <param name="store">It has the rows of <see cref="SetReaders"/>.</param>
internal sealed class CauseReader(EvidenceStore store, PetSetObservation set)
{
    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ObservedWorkload workload = set.Workload;

    /// <summary>Creates a reader that shares no evidence with the checks.</summary>
    public CauseReader(ClusterConnection cluster, PetSetObservation set, CancellationToken cancellationToken)
        : this(SetReaders.AddTo(new(cluster, EvidenceStore.ShortTimeout, cancellationToken), set), set) { }

    /// <inheritdoc cref="UnmanagedCauses.Find"/>
    public async Task<Cause?> FindUnmanagedCauseAsync(UnmanagedWorkload unmanaged) =>
        UnmanagedCauses.Find(unmanaged, await AddSymptomsAsync(new Evidence()));

    /// <summary>Returns the observation with its cause and what each server reports itself, and the evidence.</summary>
    public async Task<(PetSetObservation Set, Evidence Evidence)> DiagnoseAsync()
    {
        Task<DataHistory> history = store.GetAsync(SetReaders.History);
        var evidence = new Evidence
        {
            Catalogs = await ReadOrEmptyAsync(timeoutToken => new MergeReader(cluster).ReadAsync(set, timeoutToken)),
            Loss = DataLoss.Find(set, await history),
            Identity = DataIdentity.Find(set, await history),
        };
        if (!Causes.HasSymptoms(set))
        {
            return (set with { Cause = Causes.Find(set, evidence) }, evidence);
        }

        ReadAhead.DiscardPrefetchedResponses();
        Task<Evidence> symptoms = AddSymptomsAsync(evidence);
        IReadOnlyList<ObservedServer> servers = set.Servers;
        if (servers.Count == 0)
        {
            servers = await ReadOrEmptyAsync(timeoutToken =>
                cluster.Observer.ReadServersAsync(workload, set.Pods, timeoutToken)
            );
        }

        PetSetObservation observation = set with { Servers = servers };
        evidence = await symptoms;

        // Each restart of a server gets this far. The rest costs more, so it is read only if the trouble lasts.
        Cause? cause = Causes.Find(observation, evidence);
        bool hasNoReport =
            set.Consul is { Health: null, IsDenied: false } && !BootstrapRules.HasNothingToLose(observation);
        bool mayLackCapacity = cause is { Kind: CauseKind.VolumeFull or CauseKind.OutOfMemory } or { IsVague: true };
        if (mayLackCapacity || (cause is null && hasNoReport))
        {
            evidence = await AddCapacityAsync(evidence);
        }

        if (cause is { CanFollowChange: true } or { IsVague: true })
        {
            evidence = await AddConfigurationAsync(observation, evidence);
        }

        return (observation with { Cause = Causes.Find(observation, evidence) }, evidence);
    }

    private async Task<Evidence> AddSymptomsAsync(Evidence evidence)
    {
        ObservedPod[] unreadyPods = [.. set.Pods.Where(static pod => !pod.Ready)];
        IEnumerable<string> objectUids = unreadyPods
            .Select(static pod => pod.Uid)
            .Concat(set.Claims.Where(static claim => claim.Phase == "Pending").Select(static claim => claim.Uid))
            .Concat(set.Pods.Count < workload.Replicas ? [workload.Uid] : []);
        Task<ObservedWarning[]> warnings = ReadEachAsync(objectUids, ReadEventsAsync);

        Task<IReadOnlyList<ObservedNode>> podNodes = ReadNodesAsync(unreadyPods);
        IEnumerable<(ObservedPod, ObservedContainer)> logSources =
            from pod in set.Pods
            from container in pod.Containers
            where ShouldReadLog(pod, container)
            select (pod, container);
        Task<LogTail[]> logs = ReadEachAsync(logSources, ReadLogAsync);
        Task<IReadOnlyList<ObservedCertificate>?> serverCertificates = store.FindAsync(SetEvidence.Certificates);
        await Task.WhenAll(warnings, podNodes, logs, serverCertificates);
        return evidence with
        {
            Warnings = await warnings,
            Nodes = await podNodes,
            Logs = await logs,
            Certificates = await serverCertificates ?? [],
        };
    }

    // A list of all nodes is slow in a large cluster, but the checks have it anyway.
    private async Task<IReadOnlyList<ObservedNode>> ReadNodesAsync(ObservedPod[] pods)
    {
        if (store.HasStarted(SetEvidence.Nodes))
        {
            return await store.FindAsync(SetEvidence.Nodes) ?? [];
        }

        IEnumerable<string> names = pods.Select(static pod => pod.Node).OfType<string>().Distinct();
        return await ReadEachAsync(names, (name, token) => SetReaders.ReadNodesAsync(cluster.Api, name, token));
    }

    private static bool ShouldReadLog(ObservedPod pod, ObservedContainer container)
    {
        bool hasLog = container.Running || container.End is not null;
        bool isRelevant = container.Name == pod.Container || !container.Ready;
        return !pod.Deleting && hasLog && isRelevant;
    }

    private async Task<Evidence> AddCapacityAsync(Evidence evidence)
    {
        Task<ObservedLimits?> limits = store.FindAsync(SetEvidence.Limits);
        var storageClasses = await store.ListOptionalAsync(KubernetesResource.StorageClasses, null) ?? [];
        return evidence with
        {
            Limits = await limits ?? new ObservedLimits(),
            Disks = (await store.GetAsync(SetEvidence.Disks)).Items,
            Throttling = (await store.GetAsync(SetReaders.Throttling)).Items,
            CannotExpand = storageClasses.Any(storageClass =>
                !storageClass.Is("allowVolumeExpansion")
                && set.Claims.Any(claim => claim.StorageClass == storageClass.Name())
            ),
        };
    }

    private async Task<Evidence> AddConfigurationAsync(PetSetObservation observation, Evidence evidence)
    {
        ObservedPod[] unhealthyPods = [.. new Clues(observation, new Evidence()).PersistentlyUnhealthyPods];
        Task<Dictionary<string, string>> keys = DescribeGossipKeysAsync(observation, unhealthyPods);
        IEnumerable<ObservedPod> unreachablePods = unhealthyPods.Where(pod =>
            set.ConsulRefusal is null && observation.Servers.All(server => server.Pod != pod.Name)
        );
        Task<(string Pod, string Answer)[]> answers = ReadEachAsync(unreachablePods, QueryInsidePodAsync);
        TemplateSources? template = await store.ReadOptionalAsync(token =>
            SetReaders.ReadSourcesAsync(store, set, token)
        );
        return evidence with
        {
            Start = template is null ? null : StartReader.Read(observation, template),
            Changes = template is null ? [] : await new ChangeReader(store, observation, template).ReadAsync(),
            GossipKeys = await keys,
            LocalApiResponses = (await answers).ToDictionary(),
        };
    }

    // The API server reports only that a connection has failed. A request from inside the Pod shows the reason.
    private async Task<IReadOnlyList<(string Pod, string Answer)>> QueryInsidePodAsync(
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        const string Script =
            """command -v curl > /dev/null && curl -sSk --noproxy '*' -m 3 "$0" 2>&1 | head -c 1000""";
        string address = FormattableString.Invariant(
            $"{pod.ConsulPort.Scheme}://127.0.0.1:{pod.ConsulPort.Number}/v1/status/leader"
        );
        string output = await cluster
            .CreatePodCommand(workload, pod)
            .ReadAsync(["sh", "-c", Script, address], cancellationToken);
        return [(pod.Name, SecretPatterns.Hide(PlainText.Sanitize(output)).Trim())];
    }

    // While a key is being enforced, servers with and without one work together.
    private async Task<Dictionary<string, string>> DescribeGossipKeysAsync(
        PetSetObservation observation,
        ObservedPod[] unhealthyPods
    )
    {
        if (workload.Protection is not null || !unhealthyPods.Any(pod => Causes.HasNotJoined(observation, pod)))
        {
            return [];
        }

        // A request for keys that do not exist makes each server log errors, which the next diagnosis would quote.
        (string Pod, string[] Keys)[] servers = await ReadEachAsync<ObservedServer, (string, string[])>(
            observation.Servers,
            async (server, timeoutToken) => [(server.Pod, await ReadKeysAsync(server, timeoutToken))]
        );
        return servers.ToDictionary(static server => server.Pod, server => DescribeKeys(server.Keys));

        string DescribeKeys(string[] keys)
        {
            if (keys.Length == 0)
            {
                return "none";
            }

            string firstPodWithKey = servers.First(server => server.Keys.Intersect(keys).Any()).Pod;
            return $"that of {firstPodWithKey}";
        }

        async Task<string[]> ReadKeysAsync(ObservedServer server, CancellationToken cancellationToken)
        {
            if (server.EncryptsGossip is false)
            {
                return [];
            }

            ConsulClient agent = cluster.Agent(workload, set.Pods.First(pod => pod.Name == server.Pod));
            var pools = await GossipKeyReader.ReadPoolsAsync(agent, cancellationToken);
            return [.. pools.SelectMany(static pool => pool.Keys.Keys)];
        }
    }

    private async Task<IReadOnlyList<LogTail>> ReadLogAsync(
        (ObservedPod, ObservedContainer) source,
        CancellationToken cancellationToken
    )
    {
        (ObservedPod pod, ObservedContainer container) = source;
        var wholeLog = new LogRequest(workload.Namespace, pod.Name, container.Name);
        bool isFailing = pod.IsFailing(container, set.ObservedAt);
        LogRequest end = wholeLog with
        {
            Previous = container.Running && isFailing,
            Since = container.Running && !isFailing ? LogTail.RecentWindow : null,

            // After a fatal error, the stacks of all threads follow the reason.
            MaxLines = isFailing ? 1500 : 400,
            MaxBytes = 1_500_000,
        };
        var log = new LogTail(pod.Name, container.Name, await ReadAsync(end));
        bool isSilent = pod.Running && set is { Consul: null, ConsulRefusal: null };
        if (container.Name == pod.Container && (isSilent || Causes.HasNotJoined(set, pod)))
        {
            log = log with { Start = await ReadAsync(wholeLog with { MaxBytes = 16_000 }) };
        }

        return [log];

        async Task<IReadOnlyList<LogLine>> ReadAsync(LogRequest request)
        {
            var lines = new List<(DateTimeOffset, string)>();
            await LogStreams.CopyAsync(cluster.Api, request, lines, cancellationToken);
            return LogTail.Parse(lines);
        }
    }

    private Task<IReadOnlyList<ObservedWarning>> ReadEventsAsync(string uid, CancellationToken cancellationToken) =>
        new PodExplainer(cluster).ReadEventsAsync(workload.Namespace, uid, cancellationToken);

    private async Task<TResult[]> ReadEachAsync<T, TResult>(
        IEnumerable<T> items,
        Func<T, CancellationToken, Task<IReadOnlyList<TResult>>> read
    )
    {
        IReadOnlyList<TResult>[] lists = await Task.WhenAll(
            items.Select(item => ReadOrEmptyAsync(timeoutToken => read(item, timeoutToken)))
        );
        return [.. lists.SelectMany(static list => list)];
    }

    private async Task<IReadOnlyList<T>> ReadOrEmptyAsync<T>(Func<CancellationToken, Task<IReadOnlyList<T>>> read) =>
        await store.ReadOptionalAsync(read) ?? [];
}
