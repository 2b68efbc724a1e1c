using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Keys;

namespace ConsulPets.Engine.Diagnostics;

/// <content>What the causes need. No request fails the command, or delays it for long.</content>
internal sealed partial class DiagnosisReader
{
    /// <summary>
    /// Returns the observation with its cause and what each server reports itself, and the evidence. A healthy set
    /// needs no request.
    /// </summary>
    public async Task<(PetSetObservation Set, Evidence Evidence)> DiagnoseAsync(CancellationToken cancellationToken)
    {
        var evidence = new Evidence
        {
            Catalogs = await ListAsync(
                timeoutToken => new MergeReader(cluster).ReadAsync(set, timeoutToken),
                cancellationToken
            ),
        };
        if (!Causes.NeedsEvidence(set))
        {
            return (set with { Cause = Causes.Find(set, evidence) }, evidence);
        }

        ReadAhead.End();
        Task<Evidence> symptoms = AddSymptomsAsync(evidence, cancellationToken);
        IReadOnlyList<ObservedServer> servers = set.Servers;
        if (servers.Count == 0)
        {
            servers = await ListAsync(
                timeoutToken => cluster.Observer.ServersAsync(workload, set.Pods, timeoutToken),
                cancellationToken
            );
        }

        PetSetObservation asked = set with { Servers = servers };
        evidence = await symptoms;

        // Each restart of a server gets this far. The rest costs more, so it is read only if the trouble lasts.
        Cause? cause = Causes.Find(asked, evidence);
        bool hasNoReport = set.Consul is { Health: null, IsDenied: false } && !BootstrapRules.HasNothingToLose(asked);
        if (
            cause is { Kind: CauseKind.VolumeFull or CauseKind.OutOfMemory } or { IsVague: true }
            || (cause is null && hasNoReport)
        )
        {
            evidence = await AddCapacityAsync(evidence, cancellationToken);
        }

        if (cause is { CanFollowChange: true } or { IsVague: true })
        {
            evidence = await AddOriginsAsync(asked, evidence, cancellationToken);
        }

        return (asked with { Cause = Causes.Find(asked, evidence) }, evidence);
    }

    private async Task<Evidence> AddSymptomsAsync(Evidence evidence, CancellationToken cancellationToken)
    {
        ObservedPod[] notReady = [.. set.Pods.Where(static pod => !pod.Ready)];
        IEnumerable<string> subjects = notReady
            .Select(static pod => pod.Uid)
            .Concat(set.Claims.Where(static claim => claim.Phase == "Pending").Select(static claim => claim.Uid))
            .Concat(set.Pods.Count < workload.Replicas ? [workload.Uid] : []);
        Task<ObservedWarning[]> warnings = EachAsync(subjects, WarningsAsync, cancellationToken);

        // A list of all nodes is slow in a large cluster, but the checks have it anyway.
        IEnumerable<string?> names = nodes is null
            ? notReady.Select(static pod => pod.Node).Where(static node => node is not null).Distinct()
            : [null];
        Task<ObservedNode[]> used = EachAsync(
            names,
            (name, timeoutToken) => nodes ?? NodesAsync(name, timeoutToken),
            cancellationToken
        );
        Task<LogEnd[]> logs = EachAsync(
            from pod in set.Pods
            from container in pod.Containers
            where
                !pod.Deleting
                && (container.Running || container.End is not null)
                && (container.Name == pod.Container || !container.Ready)
            select (pod, container),
            (one, timeoutToken) => LogAsync(one.pod, one.container, timeoutToken),
            cancellationToken
        );
        Task<IReadOnlyList<ObservedCertificate>> inUse = ListAsync(CertificatesAsync, cancellationToken);
        await Task.WhenAll(warnings, used, logs, inUse);
        return evidence with
        {
            Warnings = await warnings,
            Nodes = await used,
            Logs = await logs,
            Certificates = await inUse,
        };
    }

    private async Task<Evidence> AddCapacityAsync(Evidence evidence, CancellationToken cancellationToken)
    {
        Task<ObservedLimits?> limits = cluster.ReadOptionalAsync(
            async timeoutToken => capacity.Limits(await LiveAsync(timeoutToken)),
            cancellationToken
        );
        IReadOnlyList<JsonElement> classes = await ListAsync(
            timeoutToken => cluster.Api.ListAsync(KubernetesResource.StorageClasses, null, null, null, timeoutToken),
            cancellationToken
        );
        return evidence with
        {
            Limits = await limits ?? new(),
            Disks = (await capacity.DisksAsync(cancellationToken)).Value ?? [],
            Throttling = await capacity.ThrottlingAsync(await limits ?? new(), cancellationToken),
            CannotExpand = classes.Any(found =>
                !found.Is("allowVolumeExpansion") && set.Claims.Any(claim => claim.StorageClass == found.Name())
            ),
        };
    }

    private async Task<Evidence> AddOriginsAsync(
        PetSetObservation asked,
        Evidence evidence,
        CancellationToken cancellationToken
    )
    {
        Task<Dictionary<string, string>> keys = GossipKeysAsync(asked, cancellationToken);
        Task<(string Pod, string Answer)[]> answers = EachAsync(
            new Clues(asked, new()).Troubled.Where(pod =>
                set.ConsulRefusal is null && asked.Servers.All(server => server.Pod != pod.Name)
            ),
            AskInsideAsync,
            cancellationToken
        );
        TemplateSources? template = await cluster.ReadOptionalAsync(SourcesAsync, cancellationToken);
        return evidence with
        {
            Start = template is null ? null : StartReader.Read(asked, template),
            Changes = template is null
                ? []
                : await new ChangeReader(cluster, asked, template).ReadAsync(cancellationToken),
            GossipKeys = await keys,
            InsideAnswers = (await answers).ToDictionary(),
        };
    }

    // The API server reports only that a connection has failed. Inside the Pod, the reason shows.
    private async Task<IReadOnlyList<(string Pod, string Answer)>> AskInsideAsync(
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
            .CommandIn(workload, pod)
            .ReadAsync(["sh", "-c", Script, address], cancellationToken);
        return [(pod.Name, SecretPatterns.Hide(PlainText.Of(output)).Trim())];
    }

    // While a key is being enforced, servers with and without one work together.
    private async Task<Dictionary<string, string>> GossipKeysAsync(
        PetSetObservation asked,
        CancellationToken cancellationToken
    )
    {
        if (
            workload.Protection is not null
            || !new Clues(asked, new()).Troubled.Any(pod => Causes.HasNotJoined(asked, pod))
        )
        {
            return [];
        }

        // A request for keys that do not exist makes each server log errors, which the next diagnosis would quote.
        (string Pod, string[] Keys)[] servers = await EachAsync<ObservedServer, (string, string[])>(
            asked.Servers,
            async (server, timeoutToken) =>
                [(server.Pod, server.EncryptsGossip == false ? [] : await KeysAsync(server, timeoutToken))],
            cancellationToken
        );
        return servers.ToDictionary(
            static server => server.Pod,
            server =>
                server.Keys.Length == 0
                    ? "none"
                    : $"that of {servers.First(other => other.Keys.Intersect(server.Keys).Any()).Pod}"
        );

        async Task<string[]> KeysAsync(ObservedServer server, CancellationToken cancellationToken)
        {
            ConsulClient agent = cluster.Agent(workload, set.Pods.First(pod => pod.Name == server.Pod));
            return
            [
                .. (await GossipKeyReader.PoolsAsync(agent, cancellationToken)).SelectMany(static pool =>
                    pool.Keys.Keys
                ),
            ];
        }
    }

    private async Task<IReadOnlyList<LogEnd>> LogAsync(
        ObservedPod pod,
        ObservedContainer container,
        CancellationToken cancellationToken
    )
    {
        // For a container that waits for its next start, the node returns the run that has ended.
        (string, string?) run =
            !container.Running ? default
            : pod.IsFailing(container, set.Taken) ? ("previous", "true")
            : ("sinceSeconds", FormattableString.Invariant($"{LogEnd.Recent.TotalSeconds}"));
        var log = new LogEnd(
            pod.Name,
            container.Name,
            await ReadAsync(run, ("tailLines", "400"), ("limitBytes", "400000"))
        );
        return
        [
            container.Name == pod.Container && Causes.HasNotJoined(set, pod)
                ? log with
                {
                    Start = await ReadAsync(("limitBytes", "16000")),
                }
                : log,
        ];

        async Task<IReadOnlyList<LogLine>> ReadAsync(params (string, string?)[] options)
        {
            var lines = new List<(DateTimeOffset, string)>();
            var source = new LogSource(pod, container.Name, false, default);
            await foreach (
                (DateTimeOffset, string) line in LogStreams.ReadAsync(
                    cluster.Api,
                    workload.Namespace,
                    source,
                    options,
                    cancellationToken
                )
            )
            {
                lines.Add(line);
            }

            return LogEnd.Parse(lines);
        }
    }

    private async Task<IReadOnlyList<ObservedWarning>> WarningsAsync(string uid, CancellationToken cancellationToken) =>
        [
            .. (
                await cluster.Api.ListAsync(
                    KubernetesResource.Events,
                    workload.Namespace,
                    null,
                    $"involvedObject.uid={uid}",
                    cancellationToken
                )
            )
                .OrderByDescending(static item =>
                    (
                        item.Text("type") == "Warning",
                        item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created()
                    )
                )
                .Select(static item => new ObservedWarning(
                    item.Text("involvedObject", "name"),
                    item.Text("reason"),
                    SecretPatterns.Hide(StatusText.WithoutScripts(item.Text("message"))).Trim(),
                    IsNormal: item.Text("type") != "Warning"
                )),
        ];

    private async Task<TResult[]> EachAsync<T, TResult>(
        IEnumerable<T> items,
        Func<T, CancellationToken, Task<IReadOnlyList<TResult>>> read,
        CancellationToken cancellationToken
    ) =>
        [
            .. (
                await Task.WhenAll(
                    items.Select(item => ListAsync(timeoutToken => read(item, timeoutToken), cancellationToken))
                )
            ).SelectMany(static found => found),
        ];

    private async Task<IReadOnlyList<T>> ListAsync<T>(
        Func<CancellationToken, Task<IReadOnlyList<T>>> read,
        CancellationToken cancellationToken
    ) => await cluster.ReadOptionalAsync(read, cancellationToken) ?? [];
}
