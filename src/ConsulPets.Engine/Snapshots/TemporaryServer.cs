using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// An empty Consul server with a set's image, in its own Pod. Only the holder of the set's Lease uses it.
/// </summary>
internal sealed class TemporaryServer(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Go starts the last message of a crash with it.
    private const string PanicPrefix = "panic: ";

    /// <summary>Null for the image of the set.</summary>
    public string? Image { get; init; }

    /// <summary>More options for the server.</summary>
    public string[] Options { get; init; } = [];

    public string Name => $"{workload.Name}-snapshot-test";

    /// <summary>Starts a server, waits until it accepts a snapshot, and does some work with it.</summary>
    /// <exception cref="ConsulPetsException">TemporaryServerFailed, KubernetesForbidden, and others.</exception>
    public async Task<T> UseAsync<T>(Func<ConsulClient, Task<T>> work, CancellationToken cancellationToken)
    {
        JsonObject manifest = await BuildPodAsync(cancellationToken);
        var port = new ConsulPort(Uri.UriSchemeHttp, TemporaryServerPod.HttpPort);
        var pod = new PodPort(
            connectToken => KubernetesConnection.OpenAsync(cluster.Api.Connection.Choice, connectToken),
            workload.Namespace,
            Name,
            port.Number
        );
        using HttpClient client = AgentHttpClient.ThroughPortForward(pod, port, ConsulTls.None);
        var agent = new ConsulClient(
            new AgentConnection(Name, ConsulRoute.PortForward, _ => Task.FromResult(client), token: string.Empty)
        );
        return await new TemporaryPod(cluster).UseAsync(
            manifest,
            async _ =>
            {
                await WaitUntilReadyAsync(agent, cancellationToken);
                return await work(agent);
            },
            cancellationToken
        );
    }

    /// <summary>Refuses a server that is known not to start. It creates nothing.</summary>
    /// <exception cref="ConsulPetsException">TemporaryServerFailed.</exception>
    public Task CheckAsync(CancellationToken cancellationToken) => BuildPodAsync(cancellationToken);

    /// <summary>Returns why the server has ended.</summary>
    /// <param name="failure">The error if it still runs.</param>
    public async Task<string> ReadExitReasonAsync(ConsulPetsException failure, CancellationToken cancellationToken)
    {
        // Kubernetes notices the end of a container after a moment.
        JsonElement? pod = null;
        await new ClusterWaiter(cluster.Clock, ExitTimeout) { PollInterval = static () => Interval }.WaitAsync(
            async () =>
            {
                pod = await FindPodAsync(cancellationToken);
                return FindExitReason(pod) is null ? failure.Message : null;
            },
            _ => failure,
            cancellationToken
        );
        string? reducedLimit = await FindReducedLimitAfterOomAsync(pod, cancellationToken);
        if (reducedLimit is not null)
        {
            throw CreateMemoryError(reducedLimit);
        }

        return FindExitReason(pod)!;
    }

    private async Task<JsonObject> BuildPodAsync(CancellationToken cancellationToken)
    {
        JsonElement set = await cluster.GetAsync(workload, cancellationToken);
        string? license = await ServerLicense.FindConfiguredPathAsync(
            cluster,
            workload,
            set.GetProperty("spec").GetProperty("template"),
            cancellationToken
        );
        JsonObject pod = TemporaryServerPod.Build(Name, workload, set, license, Image, Options);
        JsonElement container = JsonSerializer.SerializeToElement(pod["spec"]!["containers"]![0]);
        if (ServerLicense.IsMissingWithoutVault(set.Template(), container))
        {
            throw new ConsulPetsException(
                ErrorId.TemporaryServerFailed,
                $"Cannot start a temporary server for '{workload.Name}', because the servers get their license from "
                    + "Vault, whose agent writes it only into their own Pods.",
                $"Also store the license in a Secret, and pass it to the servers as {ServerLicense.Variable}.",
                $"{workload.Namespace}/{Name}"
            );
        }

        return pod;
    }

    // The rules of the namespace can have lowered the limit. The end of the server then says nothing about the
    // snapshot.
    private async Task<string?> FindReducedLimitAfterOomAsync(JsonElement? pod, CancellationToken cancellationToken)
    {
        if (pod is not { } livePod)
        {
            return null;
        }

        if (ContainerStatus.Read(livePod, TemporaryServerPod.Container).End is not { IsOutOfMemory: true })
        {
            return null;
        }

        string? limit = GetConsulContainer(livePod.Items("spec", "containers"))
            .TextOrNull("resources", "limits", "memory");
        if (Quantity.ParseBytes(limit) is not { } limitBytes)
        {
            return null;
        }

        long? serverLimitBytes = await FindServerLimitAsync(cancellationToken);
        return serverLimitBytes is null || limitBytes < serverLimitBytes.Value ? limit : null;
    }

    private async Task<long?> FindServerLimitAsync(CancellationToken cancellationToken)
    {
        JsonElement set = await cluster.GetAsync(workload, cancellationToken);
        string? templateLimit = ConsulContainer.Find(set.PodSpec()).TextOrNull("resources", "limits", "memory");
        if (templateLimit is not null)
        {
            return Quantity.ParseBytes(templateLimit);
        }

        // A LimitRange can have given the servers a default limit.
        IReadOnlyList<ObservedPod> servers = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        return servers.Min(static server => server.MemoryLimit?.Bytes);
    }

    private static JsonElement GetConsulContainer(IEnumerable<JsonElement> containers) =>
        containers.FirstOrDefault(static container => container.Text("name") == TemporaryServerPod.Container);

    private Task WaitUntilReadyAsync(ConsulClient agent, CancellationToken cancellationToken) =>
        new ClusterWaiter(cluster.Clock, TemporaryPod.StartTimeout)
        {
            OnWaiting = reason => cluster.OnWaiting?.Invoke($"starting a temporary server: {reason}"),
            PollInterval = static () => Interval,
        }.WaitAsync(
            async () =>
            {
                JsonElement? pod = await FindPodAsync(cancellationToken);
                if (FindExitReason(pod) is { } exitReason)
                {
                    throw CreateStartError(exitReason);
                }

                ObservedPod observedPod = WorkloadReader.ParsePod(pod!.Value, TemporaryServerPod.Container);
                return await FindWaitReasonAsync(agent, observedPod, cancellationToken);
            },
            CreateStartError,
            cancellationToken
        );

    private static async Task<string?> FindWaitReasonAsync(
        ConsulClient agent,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        if (!pod.Running)
        {
            return TemporaryPod.DescribeState(pod);
        }

        try
        {
            // A leader registers itself after it has started its work. Before that, it refuses a snapshot.
            bool hasLeader = await agent.FindLeaderAddressAsync(cancellationToken) is not null;
            bool isRegistered = hasLeader && (await agent.ReadCatalogNodesAsync(cancellationToken)).Count > 0;
            return isRegistered ? null : "it has no leader yet";
        }
        catch (ConsulPetsException exception)
            when (exception.Kind is ErrorKind.ConnectionError or ErrorKind.ResourceUnavailable)
        {
            return exception.Message;
        }
    }

    private Task<JsonElement?> FindPodAsync(CancellationToken cancellationToken) =>
        cluster.Api.FindInListAsync(KubernetesResource.Pods, workload.Namespace, Name, cancellationToken);

    private static string? FindExitReason(JsonElement? pod)
    {
        if (pod is not { } livePod)
        {
            return "its Pod was deleted";
        }

        if (ContainerStatus.Read(livePod, TemporaryServerPod.Container).End is { } end)
        {
            string[] log = end.Message.Split(
                '\n',
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            );
            string? panicLine = Array.Find(log, static line => line.StartsWith(PanicPrefix, StringComparison.Ordinal));
            if (panicLine is not null)
            {
                return panicLine[PanicPrefix.Length..];
            }

            return log.LastOrDefault() ?? FormattableString.Invariant($"it ended with code {end.Code}");
        }

        return livePod.Text("status", "phase") == "Failed"
            ? livePod.TextOrNull("status", "message") ?? livePod.Text("status", "reason")
            : null;
    }

    private ConsulPetsException CreateMemoryError(string limit) =>
        new(
            ErrorId.TemporaryServerFailed,
            $"The temporary server for '{workload.Name}' needs more memory than the {limit} that the quota or "
                + "the LimitRange of the namespace allows.",
            Advice
                .Run("Raise that limit, then retry. To show it", $"kubectl describe resourcequota,limitrange")
                .Format(workload.Scope),
            $"{workload.Namespace}/{Name}"
        );

    private ConsulPetsException CreateStartError(string problem) =>
        new(
            ErrorId.TemporaryServerFailed,
            $"Cannot start a temporary server for '{workload.Name}': {problem.TrimEnd('.')}.",
            "Fix the reported problem, then retry.",
            $"{workload.Namespace}/{Name}"
        );
}
