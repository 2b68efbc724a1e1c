using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Reads the data of <see cref="CapacityChecks"/>. No failure ends the command, and no server delays it for long.
/// </summary>
internal sealed partial class CapacityReader(ClusterConnection cluster, PetSetObservation set)
{
    // The Raft folder can be another file system, or missing.
    private const string Script =
        $"""df -Pk "$0" || exit; df -Pk "$0/raft" 2>/dev/null; {ContainerUsage.CpuScript}; {ContainerUsage.ConnectionScript}; true""";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    // A command in a throttled container is slow too.
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(10);

    private Task<Fact<IReadOnlyList<ContainerUsage>>>? usage;
    private Task<Fact<IReadOnlyList<ObservedThrottling>>>? throttling;

    private ObservedPod? Leader { get; } =
        set.Pods.FirstOrDefault(pod =>
            set.Consul?.Leader is { } leader && ServerMatcher.MemberFor(pod, set.Consul.Members)?.NodeId == leader.Id
        );

    public ObservedLimits Limits(JsonElement workload)
    {
        JsonElement resources = ConsulContainer.Find(workload.PodSpec()).Find("resources") ?? default;
        JsonElement claim = workload
            .Items("spec", "volumeClaimTemplates")
            .FirstOrDefault(template => set.Pods.Any(pod => pod.DataClaim == $"{template.Name()}-{pod.Name}"));
        return new ObservedLimits(
            Quantity.Bytes(claim.TextOrNull("spec", "resources", "requests", "storage")),
            Quantity.Bytes(resources.TextOrNull("limits", "memory")),
            Quantity.Bytes(resources.TextOrNull("requests", "memory")),
            resources.ValueKind == JsonValueKind.Object ? JsonObject.Create(resources) : null
        )
        {
            CpuLimit = Quantity.Parse(resources.TextOrNull("limits", "cpu")),
        };
    }

    /// <summary>
    /// Runs one script in each Consul container, once. It needs no leader, but the permission for <c>pods/exec</c>.
    /// </summary>
    public Task<Fact<IReadOnlyList<ContainerUsage>>> UsageAsync(CancellationToken cancellationToken) =>
        usage ??= EachAsync<ContainerUsage>(
            set.Pods.Where(static pod => pod.Running),
            async (pod, deadline) =>
            {
                // The request only identifies the command, so that a repeated check can start it early.
                using var request = new HttpRequestMessage(
                    HttpMethod.Get,
                    $"df/{set.Workload.Namespace}/{pod.Name}/{pod.Container}/{Uri.EscapeDataString(pod.DataFolder)}"
                );
                using HttpResponseMessage response = await ReadAhead.SendAsync(
                    cluster.Api.Connection,
                    request,
                    Sender(cluster.CommandIn(set.Workload, pod), pod.DataFolder),
                    deadline
                );
                return [new(pod, await response.Content.ReadAsStringAsync(deadline))];
            },
            cancellationToken,
            LongestCommand
        );

    public async Task<Fact<IReadOnlyList<ObservedDisk>>> DisksAsync(CancellationToken cancellationToken)
    {
        Fact<IReadOnlyList<ContainerUsage>> all = await UsageAsync(cancellationToken);
        return new(
            [.. all.Value!.SelectMany(static usage => Disks(usage.Pod.Name, usage.Pod.DataFolder, usage.Output))],
            all.Failure
        );
    }

    /// <summary>Measures for two seconds how the servers that can be at their CPU limit are throttled.</summary>
    public async Task<IReadOnlyList<ObservedThrottling>> ThrottlingAsync(
        ObservedLimits limits,
        CancellationToken cancellationToken
    )
    {
        if (
            limits.CpuLimit is null
            || await UsageAsync(cancellationToken) is not { Failure: not { IsDenied: true }, Value: { } all }
        )
        {
            return [];
        }

        IEnumerable<ObservedPod> pods = set.Pods.Where(pod =>
            LimitRules.CanBeThrottled(
                new(set, new()),
                pod,
                all.FirstOrDefault(usage => usage.Pod == pod)?.Counters.DefaultIfEmpty(new(pod.Name, 0, 0)).First()
            )
        );
        return (await (throttling ??= EachAsync(pods, MeasureAsync, cancellationToken, 2 * LongestCommand))).Value!;
    }

    /// <summary>
    /// Returns the file systems in the output of df. The first one has the data folder. BusyBox can name any mount of
    /// the same device.
    /// </summary>
    public static IEnumerable<ObservedDisk> Disks(string pod, string folder, string output) =>
        DfLine()
            .Matches(output)
            .DistinctBy(static line => line.Groups["mount"].Value)
            .Select(
                (line, index) =>
                    new ObservedDisk(
                        pod,
                        index == 0 ? folder : $"{folder}/raft",
                        Bytes(line, "size"),
                        Bytes(line, "free"),
                        IsDataFolder: index == 0
                    )
            )
            .Where(static disk => disk.Size > 0);

    /// <summary>Returns the metrics of the servers that responded to the observation.</summary>
    public Task<Fact<IReadOnlyList<ObservedLoad>>> LoadsAsync(CancellationToken cancellationToken) =>
        LoadsAsync(set.Pods.Where(pod => set.Servers.Any(server => server.Pod == pod.Name)), cancellationToken);

    /// <summary>
    /// Returns the warning of the check 'CatchUp' if an operation restarts servers. It takes one round trip to the
    /// leader.
    /// </summary>
    public async Task<string[]> WarningsAsync(OperationKind operation, CancellationToken cancellationToken) =>
        operation is OperationKind.Restart or OperationKind.Reset or OperationKind.Update or OperationKind.Undo
        && Leader is not null
        && CapacityChecks.CatchUp(set, await LoadsAsync([Leader], cancellationToken))
            is { Result: CheckResult.Warning } verdict
            ? [verdict.Detail]
            : [];

    public async Task<Fact<ObservedMeshCA>> MeshCAAsync(CancellationToken cancellationToken)
    {
        // Without a leader, Consul holds the request for 7 s.
        Fact<ObservedMeshCA> first = set.Consul is { HasLeader: true } ? await ReadAsync() : new(null, null);
        if (first.Failure?.ErrorId != ErrorId.ConsulRequestFailed)
        {
            return first;
        }

        // The error fails the check, but an election causes one too.
        ReadAhead.End();
        await Task.Delay(Timeout, cluster.Clock, cancellationToken);
        return await ReadAsync();

        Task<Fact<ObservedMeshCA>> ReadAsync() =>
            ClusterConnection.ReadAsync(
                deadline => cluster.Agent(set).MeshCAAsync(deadline),
                Timeout,
                cancellationToken
            );
    }

    private Task<Fact<IReadOnlyList<ObservedLoad>>> LoadsAsync(
        IEnumerable<ObservedPod> pods,
        CancellationToken cancellationToken
    ) =>
        EachAsync<ObservedLoad>(
            pods,
            async (pod, deadline) =>
                await cluster.Agent(set.Workload, pod).LoadAsync(pod, pod == Leader, deadline) is { } load
                    ? [load]
                    : [],
            cancellationToken
        );

    private async Task<IEnumerable<ObservedThrottling>> MeasureAsync(
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        const string Twice = $"{ContainerUsage.CpuScript}; sleep 2; {ContainerUsage.CpuScript}; true";
        string output = await cluster.CommandIn(set.Workload, pod).ReadAsync(["sh", "-c", Twice], cancellationToken);
        return new ContainerUsage(pod, output).Counters is [var first, var second]
            ? [new(pod.Name, second.Periods - first.Periods, second.Throttled - first.Throttled)]
            : [];
    }

    private static HttpSender Sender(PodCommand command, string folder) =>
        async (_, cancellationToken) =>
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter(LongestCommand);
            string output = await command.ReadAsync(["sh", "-c", Script, folder], deadline.Token);
            return new HttpResponseMessage { Content = new StringContent(output) };
        };

    // Returns what the servers report, and the first failure.
    private static async Task<Fact<IReadOnlyList<T>>> EachAsync<T>(
        IEnumerable<ObservedPod> pods,
        Func<ObservedPod, CancellationToken, Task<IEnumerable<T>>> read,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null
    )
    {
        Fact<IEnumerable<T>>[] all = await Task.WhenAll(
            pods.Select(pod =>
                ClusterConnection.ReadAsync<IEnumerable<T>>(
                    async deadline => await read(pod, deadline),
                    timeout ?? Timeout,
                    cancellationToken
                )
            )
        );
        return new(
            [.. all.SelectMany(static fact => fact.Value ?? [])],
            Array.Find(all, static fact => fact.Failure is not null)?.Failure
        );
    }

    private static long Bytes(Match line, string column) =>
        Math.Max(0, long.Parse(line.Groups[column].Value, CultureInfo.InvariantCulture)) * 1024;

    [GeneratedRegex(
        @" (?<size>[0-9]{1,15}) +[0-9]+ +(?<free>-?[0-9]{1,15}) +[0-9]+% +(?<mount>/.*)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex DfLine();
}
