using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Keys;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the evidence for a set that is not healthy, and finds the cause. No request fails the command, or delays it for long.</summary>
internal sealed class CauseReader(ClusterConnection cluster)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<Cause?> FindAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        (set, Evidence evidence) = await ReadAsync(set, cancellationToken);
        return Causes.Find(set, evidence);
    }

    /// <summary>Returns the observation with what each server reports itself, and the evidence. A healthy set of its own needs no request.</summary>
    public async Task<(PetSetObservation Set, Evidence Evidence)> ReadAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        var evidence = new Evidence { Catalogs = await TryAsync(limit => new MergeReader(cluster).ReadAsync(set, limit), cancellationToken) };
        if (!Causes.NeedsEvidence(set))
        {
            return (set, evidence);
        }

        ReadAhead.End();
        ObservedWorkload workload = set.Workload;
        ObservedPod[] notReady = [.. set.Pods.Where(static pod => !pod.Ready)];
        IEnumerable<string> subjects = notReady
            .Select(static pod => pod.Uid)
            .Concat(set.Claims.Where(static claim => claim.Phase == "Pending").Select(static claim => claim.Uid))
            .Concat(set.Pods.Count < workload.Replicas ? [workload.Uid] : []);
        Task<ObservedWarning[]> warnings = EachAsync(subjects, (uid, limit) => WarningsAsync(workload, uid, limit), cancellationToken);
        Task<ObservedNode[]> nodes = EachAsync(notReady.Select(static pod => pod.Node).OfType<string>().Distinct(), NodeAsync, cancellationToken);
        Task<LogEnd[]> logs = EachAsync(
            from pod in set.Pods
            from container in pod.Containers
            where !pod.Deleting && (container.Running || container.End is not null) && (container.Name == pod.Container || !container.Ready)
            select (pod, container),
            (one, limit) => LogAsync(set, one.pod, one.container, limit),
            cancellationToken
        );
        Task<IReadOnlyList<ObservedCertificate>> certificates = TryAsync(limit => CertificateReader.InUseAsync(cluster, set, limit), cancellationToken);
        Task<IReadOnlyList<ObservedServer>> servers =
            set.Servers.Count > 0
                ? Task.FromResult(set.Servers)
                : TryAsync(limit => cluster.Observer.ServersAsync(workload, set.Pods, limit), cancellationToken);
        await Task.WhenAll(warnings, nodes, logs, certificates, servers);
        set = set with { Servers = await servers };
        evidence = evidence with { Warnings = await warnings, Nodes = await nodes, Logs = await logs, Certificates = await certificates };
        CauseKind? kind = Causes.Find(set, evidence)?.Kind;
        bool canBeFull =
            kind is CauseKind.VolumeFull or CauseKind.NotKnown
            || (kind is null && set.Consul is { Health: null, IsDenied: false } && !BootstrapRules.HasNothingToLose(set));
        return (set, canBeFull || kind == CauseKind.OutOfMemory ? await AddCapacityAsync(set, evidence, canBeFull, cancellationToken) : evidence);
    }

    /// <summary>Returns a timeout or a refusal with the cause that the set has now.</summary>
    /// <inheritdoc cref="CauseErrors.Explain"/>
    public async Task<ConsulPetsException> ExplainAsync(
        ConsulPetsException error,
        ObservedWorkload workload,
        string command,
        IEnumerable<string> parameters,
        CancellationToken cancellationToken
    )
    {
        if (!CauseErrors.IsSymptom(error))
        {
            return error;
        }

        ReadAhead.End();
        return
            await TryAsync<PetSetObservation>(
                async limit => [await cluster.Observer.ObserveAgainAsync(workload, new(ToleratesRefusal: true), limit)],
                cancellationToken
            )
                is [var set]
            ? CauseErrors.Explain(error, set with { Cause = await FindAsync(set, cancellationToken) }, command, parameters)
            : error;
    }

    // These cost more, because df runs in each Pod.
    private async Task<Evidence> AddCapacityAsync(PetSetObservation set, Evidence evidence, bool canBeFull, CancellationToken cancellationToken)
    {
        var capacity = new CapacityReader(cluster, set);
        ObservedLimits[] limits =
        [
            .. await TryAsync<ObservedLimits>(async limit => [capacity.Limits(await cluster.GetAsync(set.Workload, limit))], cancellationToken),
        ];
        IReadOnlyList<JsonElement> classes = canBeFull
            ? await TryAsync(limit => cluster.Api.ListAsync(KubernetesResource.StorageClasses, null, null, null, limit), cancellationToken)
            : [];
        return evidence with
        {
            Limits = limits.FirstOrDefault() ?? new(),
            Disks = canBeFull ? (await capacity.DisksAsync(cancellationToken)).Value ?? [] : [],
            CannotExpand = classes.Any(found => !found.Is("allowVolumeExpansion") && set.Claims.Any(claim => claim.StorageClass == found.Name())),
        };
    }

    private async Task<IReadOnlyList<LogEnd>> LogAsync(PetSetObservation set, ObservedPod pod, ObservedContainer container, CancellationToken cancellationToken)
    {
        // For a container that waits for its next start, the node returns the run that has ended.
        (string, string?) run =
            !container.Running ? default
            : pod.IsFailing(container, set.Taken) ? ("previous", "true")
            : ("sinceSeconds", FormattableString.Invariant($"{LogEnd.Recent.TotalSeconds}"));
        var log = new LogEnd(pod.Name, container.Name, await ReadAsync(run, ("tailLines", "400"), ("limitBytes", "400000")));
        return [container.Name == pod.Container && Causes.HasNotJoined(set, pod) ? log with { Start = await ReadAsync(("limitBytes", "16000")) } : log];

        async Task<IReadOnlyList<LogLine>> ReadAsync(params (string, string?)[] options)
        {
            var lines = new List<(DateTimeOffset, string)>();
            var source = new LogSource(pod, container.Name, false, default);
            await foreach ((DateTimeOffset, string) line in LogStreams.ReadAsync(cluster.Api, set.Workload.Namespace, source, options, cancellationToken))
            {
                lines.Add(line);
            }

            return LogEnd.Parse(lines);
        }
    }

    private async Task<IReadOnlyList<ObservedWarning>> WarningsAsync(ObservedWorkload workload, string uid, CancellationToken cancellationToken) =>
        [
            .. (await cluster.Api.ListAsync(KubernetesResource.Events, workload.Namespace, null, $"involvedObject.uid={uid}", cancellationToken))
                .Where(static item => item.Text("type") == "Warning")
                .OrderByDescending(static item => item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created())
                .Select(static item => new ObservedWarning(
                    item.Text("involvedObject", "name"),
                    item.Text("reason"),
                    SecretPatterns.Hide(item.Text("message")).Trim()
                )),
        ];

    private async Task<IReadOnlyList<ObservedNode>> NodeAsync(string name, CancellationToken cancellationToken) =>
        [.. (await cluster.Api.ListAsync(KubernetesResource.Nodes, null, null, $"metadata.name={name}", cancellationToken)).Select(PlacementReader.Node)];

    private async Task<TResult[]> EachAsync<T, TResult>(
        IEnumerable<T> items,
        Func<T, CancellationToken, Task<IReadOnlyList<TResult>>> read,
        CancellationToken cancellationToken
    ) => [.. (await Task.WhenAll(items.Select(item => TryAsync(limit => read(item, limit), cancellationToken)))).SelectMany(static found => found)];

    private async Task<IReadOnlyList<T>> TryAsync<T>(Func<CancellationToken, Task<IReadOnlyList<T>>> read, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        try
        {
            return await read(limit.Token);
        }
        catch (Exception exception)
            when ((LogStreams.IsFailure(exception) || exception is OperationCanceledException) && !cancellationToken.IsCancellationRequested)
        {
            cluster.OnDetail?.Invoke($"cannot read all evidence: {exception.Message}");
            return [];
        }
    }
}
