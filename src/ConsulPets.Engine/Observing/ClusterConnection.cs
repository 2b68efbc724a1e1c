using System.Collections.Concurrent;
using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>The connection of a command to a Kubernetes cluster, and through it to Consul agents.</summary>
internal sealed record ClusterConnection(KubernetesApi Api)
{
    private static readonly TimeSpan EvidenceTimeout = TimeSpan.FromSeconds(5);

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Connects to agents; null for the API server's Pod proxy.</summary>
    public IAgentRoute? Route { get; init; }

    /// <summary>Receives problems that do not stop the command, for example an agent that does not respond.</summary>
    public Action<string>? OnVerbose { get; init; }

    /// <summary>Receives what is wrong although the command continues. A script can stop at it.</summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>Receives a part of the result, which the user sees and which does not stop a script.</summary>
    public Action<string>? OnInformation { get; init; }

    /// <summary>Receives what belongs in the plan but is not wrong, such as a check that was not possible.</summary>
    public Action<string>? OnPlanNote { get; init; }

    /// <summary>Receives the reason when a check is repeated.</summary>
    public Action<string>? OnRepeat { get; init; }

    /// <summary>Receives the reason for waiting.</summary>
    public Action<string>? OnWaiting { get; init; }

    /// <summary>Receives each write with its target, for example <c>Trust consul</c>.</summary>
    public Action<string>? OnWritten { get; init; }

    /// <summary>Receives the set that the command works with, so that an error can name its cause.</summary>
    public Action<ObservedWorkload>? OnUsed { get; init; }

    /// <summary>Returns why a set is not healthy. Null if nothing is wrong.</summary>
    public Func<PetSetObservation, CancellationToken, Task<Cause?>> FindCause { get; init; } =
        static (_, _) => Task.FromResult<Cause?>(null);

    /// <summary>Returns why the Pods of another workload do not run. Null if they run, or if it is unknown.</summary>
    public Func<UnmanagedWorkload, CancellationToken, Task<Cause?>> FindUnmanagedCause { get; init; } =
        static (_, _) => Task.FromResult<Cause?>(null);

    /// <summary>
    /// Returns the error for a namespace, and optionally a name, whose Helm release has not created its servers.
    /// </summary>
    public Func<string, string?, CancellationToken, Task<ConsulPetsException?>> FindReleaseError { get; init; } =
        static (_, _, _) => Task.FromResult<ConsulPetsException?>(null);

    /// <summary>Returns why the servers of a set can fail to catch up after an operation has restarted them.</summary>
    public Func<PetSetObservation, OperationKind, CancellationToken, Task<string[]>> FindRisks { get; init; } =
        static (_, _, _) => Task.FromResult<string[]>([]);

    /// <summary>
    /// The state of <see cref="LargeReader"/>, by the UID of the set. All copies of this connection share it.
    /// </summary>
    public ConcurrentDictionary<string, MemoryWatch> MemoryWatches { get; } = new();

    /// <summary>The state of <see cref="TemporarySelectorReader"/>. All copies of this connection share it.</summary>
    public ConcurrentDictionary<(string SetUid, string Service), TemporarySelector> WrittenSelectors { get; } = new();

    public PetSetObserver Observer => new(this);

    public ConsulClient Agent(PetSetObservation set, ObservedPod pod) =>
        Agent(set.Workload, pod, set.Servers.FirstOrDefault(server => server.Pod == pod.Name));

    public ConsulClient Agent(ObservedWorkload workload, ObservedPod pod, ObservedServer? server = null)
    {
        OnUsed?.Invoke(workload);
        AgentConnection connection = Route?.Connect(workload, pod)
            ?? AgentConnection.ThroughApiServer(Api, workload.Namespace, pod, token: null);
        return new ConsulClient(connection) { Server = server };
    }

    public PodCommand CreatePodCommand(ObservedWorkload workload, ObservedPod pod) =>
        new(Api.Connection, workload.Namespace, pod.Name, pod.Container);

    /// <summary>Returns an observation with its cause.</summary>
    public async Task<PetSetObservation> DiagnoseAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        set with
        {
            Cause = await FindCause(set, cancellationToken),
        };

    /// <summary>Returns the agent that responded for an observation.</summary>
    public ConsulClient Agent(PetSetObservation observation) =>
        Agent(observation, ReadOrder.GetRespondingPod(observation));

    /// <summary>Returns the sessions of all nodes. Null if they cannot be read.</summary>
    public Task<IReadOnlyList<ObservedSession>?> ReadSessionsAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    ) =>
        new LargeReader(this, set).ReadOptionalAsync(
            "sessions",
            static sizes => sizes.UncountedList,
            static (agent, deadline) => agent.ReadSessionsAsync(deadline),
            cancellationToken
        );

    /// <summary>Returns the StatefulSet or DaemonSet of a set.</summary>
    /// <exception cref="ConsulPetsException">PetSetNotFound.</exception>
    public async Task<JsonElement> GetAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        await Api.FindAsync(
            KubernetesResource.FromKind(workload.Kind),
            workload.Namespace,
            workload.Name,
            cancellationToken
        ) ?? throw PetSetObserver.CreateNotFoundError(workload.Namespace, workload.Name);

    /// <summary>
    /// Returns the result of <see cref="TolerantRead.RunWithTimeoutAsync"/>, and writes a failure as a verbose message.
    /// </summary>
    /// <param name="timeout">Null for five seconds.</param>
    public async Task<Result<T>> ReadEvidenceAsync<T>(
        Func<CancellationToken, Task<T?>> read,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null
    )
        where T : class
    {
        Result<T> result = await TolerantRead.RunWithTimeoutAsync(read, timeout ?? EvidenceTimeout, cancellationToken);
        ReportMissingEvidence(result.Failure);
        return result;
    }

    /// <summary>
    /// Returns a value, or the default if the read has failed. It is <see cref="ReadEvidenceAsync"/> for a caller that
    /// does not need the reason.
    /// </summary>
    public async Task<T?> ReadOptionalAsync<T>(
        Func<CancellationToken, Task<T>> read,
        CancellationToken cancellationToken
    )
    {
        T? value = default;
        await RunOptionalAsync(async timeoutToken => value = await read(timeoutToken), cancellationToken);
        return value;
    }

    /// <summary>
    /// Returns why a call has failed, or null if it has succeeded. It is <see cref="ReadEvidenceAsync"/> for a call
    /// without a value.
    /// </summary>
    /// <param name="timeout">Null for five seconds.</param>
    public async Task<ObservedFailure?> RunOptionalAsync(
        Func<CancellationToken, Task> call,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null
    )
    {
        ObservedFailure? failure = await TolerantRead.CatchFailureAsync(
            call,
            timeout ?? EvidenceTimeout,
            cancellationToken
        );
        ReportMissingEvidence(failure);
        return failure;
    }

    /// <summary>Asks several servers at once. A server for which the read returns null counts as unread.</summary>
    public async Task<ServerResults<T>> ReadFromPodsAsync<T>(
        IEnumerable<ObservedPod> pods,
        Func<ObservedPod, CancellationToken, Task<T?>> read,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null
    )
        where T : class
    {
        var items = new List<T>();
        var unreadServers = new List<UnreadServer>();
        foreach ((string pod, Result<T> result) in await Task.WhenAll(pods.Select(ReadPodAsync)))
        {
            if (result.TryGet(out T? item, out ObservedFailure? failure))
            {
                items.Add(item);
            }
            else
            {
                unreadServers.Add(new UnreadServer(pod, failure));
            }
        }

        return new ServerResults<T>(items) { Unread = unreadServers };

        async Task<(string, Result<T>)> ReadPodAsync(ObservedPod pod) =>
            (pod.Name, await ReadEvidenceAsync(timeoutToken => read(pod, timeoutToken), cancellationToken, timeout));
    }

    /// <summary>
    /// Returns the value of a read or a write that is allowed to fail. After a failure, it writes a verbose message and
    /// returns the default. Unlike <see cref="ReadOptionalAsync"/>, it has no timeout and tolerates only some errors.
    /// </summary>
    /// <param name="subject">The start of the message, for example <c>consul-0</c>.</param>
    /// <param name="allowedErrors">The errors that are allowed. None for all that do not end the command.</param>
    public async Task<T?> TryAsync<T>(string subject, Func<Task<T>> call, params ErrorId[] allowedErrors)
    {
        try
        {
            return await call();
        }
        catch (ConsulPetsException exception)
            when (allowedErrors.Length == 0 ? !exception.EndsCommand : allowedErrors.Contains(exception.ErrorId))
        {
            OnVerbose?.Invoke($"{subject}: {exception.Message}");
            return default;
        }
    }

    private void ReportMissingEvidence(ObservedFailure? failure)
    {
        if (failure is not null)
        {
            OnVerbose?.Invoke($"cannot read all evidence: {failure.Message}");
        }
    }
}
