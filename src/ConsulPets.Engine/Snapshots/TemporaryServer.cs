using System.Text.Json;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// An empty Consul server with a set's image, in its own Pod. Only the holder of the set's Lease uses it.
/// </summary>
internal sealed class TemporaryServer(ClusterConnection cluster, ObservedWorkload workload)
{
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // Go starts the last message of a crash with it.
    private const string Panic = "panic: ";

    /// <summary>Null for the image of the set.</summary>
    public string? Image { get; init; }

    /// <summary>More options for the server.</summary>
    public string[] Options { get; init; } = [];

    public string Name => $"{workload.Name}-snapshot-test";

    /// <summary>Starts a server, waits until it accepts a snapshot, and does some work with it.</summary>
    /// <exception cref="ConsulPetsException">TemporaryServerFailed, KubernetesForbidden, and others.</exception>
    public async Task<T> UseAsync<T>(Func<ConsulClient, Task<T>> work, CancellationToken cancellationToken)
    {
        JsonElement set = await cluster.GetAsync(workload, cancellationToken);
        string? license = await ServerLicense.ConfiguredPathAsync(
            cluster,
            workload,
            set.GetProperty("spec").GetProperty("template"),
            cancellationToken
        );
        var port = new ConsulPort(Uri.UriSchemeHttp, TemporaryServerPod.HttpPort);
        var pod = new PodPort(
            stop => KubernetesConnection.OpenAsync(cluster.Api.Connection.Choice, stop),
            workload.Namespace,
            Name,
            port.Number
        );
        using HttpClient client = AgentHttpClient.ThroughPortForward(pod, port, ConsulTls.None);
        var agent = new ConsulClient(
            new AgentConnection(Name, ConsulRoute.PortForward, _ => Task.FromResult(client), token: string.Empty)
        );
        return await new ShortPod(cluster).UseAsync(
            TemporaryServerPod.Build(Name, workload, set, license, Image, Options),
            async _ =>
            {
                await WaitUntilReadyAsync(agent, cancellationToken);
                return await work(agent);
            },
            cancellationToken
        );
    }

    /// <summary>Returns why the server has ended.</summary>
    /// <param name="failure">The error if it still runs.</param>
    public async Task<string> GetEndAsync(ConsulPetsException failure, CancellationToken cancellationToken)
    {
        // Kubernetes notices the end of a container after a moment.
        JsonElement? pod = null;
        await new ClusterWaiter(cluster.Clock, EndTimeout) { Pause = static () => Interval }.WaitAsync(
            async () => EndOf(pod = await FindAsync(cancellationToken)) is null ? failure.Message : null,
            _ => failure,
            cancellationToken
        );
        return await LacksMemoryAsync(pod, cancellationToken) is { } limit ? throw TooSmall(limit) : EndOf(pod)!;
    }

    // The rules of the namespace can have lowered the limit. The end of the server then says nothing about the
    // snapshot.
    private async Task<string?> LacksMemoryAsync(JsonElement? pod, CancellationToken cancellationToken)
    {
        if (
            pod is not { } found
            || Own(found.Items("status", "containerStatuses")).Text("state", "terminated", "reason") != "OOMKilled"
        )
        {
            return null;
        }

        string? limit = Own(found.Items("spec", "containers")).TextOrNull("resources", "limits", "memory");
        JsonElement server = ConsulContainer.Find((await cluster.GetAsync(workload, cancellationToken)).PodSpec());
        return Quantity.Parse(limit) < Quantity.Parse(server.TextOrNull("resources", "limits", "memory"))
            ? limit
            : null;
    }

    private static JsonElement Own(IEnumerable<JsonElement> containers) =>
        containers.FirstOrDefault(static one => one.Text("name") == TemporaryServerPod.Container);

    private Task WaitUntilReadyAsync(ConsulClient agent, CancellationToken cancellationToken) =>
        new ClusterWaiter(cluster.Clock, ShortPod.StartTimeout)
        {
            OnWaiting = missing => cluster.OnWaiting?.Invoke($"starting a temporary server: {missing}"),
            Pause = static () => Interval,
        }.WaitAsync(
            async () =>
            {
                JsonElement? pod = await FindAsync(cancellationToken);
                return EndOf(pod) is { } end
                    ? throw Failed(end)
                    : await FindMissingAsync(
                        agent,
                        WorkloadReader.Pod(pod!.Value, TemporaryServerPod.Container),
                        cancellationToken
                    );
            },
            Failed,
            cancellationToken
        );

    private static async Task<string?> FindMissingAsync(
        ConsulClient agent,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        if (!pod.Running)
        {
            return ShortPod.StateOf(pod);
        }

        try
        {
            // A leader registers itself after it has started its work. Before that, it refuses a snapshot.
            return
                await agent.LeaderAddressAsync(cancellationToken) is not null
                && (await agent.CatalogNodesAsync(cancellationToken)).Count > 0
                ? null
                : "it has no leader yet";
        }
        catch (ConsulPetsException exception)
            when (exception.Kind is ErrorKind.ConnectionError or ErrorKind.ResourceUnavailable)
        {
            return exception.Message;
        }
    }

    private Task<JsonElement?> FindAsync(CancellationToken cancellationToken) =>
        cluster.Api.FindInListAsync(KubernetesResource.Pods, workload.Namespace, Name, cancellationToken);

    private static string? EndOf(JsonElement? pod)
    {
        if (pod is not { } found)
        {
            return "its Pod was deleted";
        }

        JsonElement end = Own(found.Items("status", "containerStatuses")).Find("state", "terminated") ?? default;
        if (end.ValueKind == JsonValueKind.Object)
        {
            string[] log = end.Text("message")
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            return Array.Find(log, static line => line.StartsWith(Panic, StringComparison.Ordinal))?[Panic.Length..]
                ?? log.LastOrDefault()
                ?? FormattableString.Invariant($"it ended with code {end.Count("exitCode")}");
        }

        return found.Text("status", "phase") == "Failed"
            ? found.TextOrNull("status", "message") ?? found.Text("status", "reason")
            : null;
    }

    private ConsulPetsException TooSmall(string limit) =>
        new(
            ErrorId.TemporaryServerFailed,
            $"The temporary server for '{workload.Name}' needs more memory than the {limit} that the quota of "
                + "the namespace has left.",
            Advice.Run("Raise the quota, then retry. To show it", $"kubectl describe resourcequota").In(workload.Scope),
            $"{workload.Namespace}/{Name}"
        );

    private ConsulPetsException Failed(string problem) =>
        new(
            ErrorId.TemporaryServerFailed,
            $"Cannot start a temporary server for '{workload.Name}': {problem.TrimEnd('.')}.",
            "Fix the reported problem, then retry. The Pod asks for the resources of a server, "
                + "or for what the quota has left.",
            $"{workload.Namespace}/{Name}"
        );
}
