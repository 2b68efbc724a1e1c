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
        """df -Pk "$0" || exit; df -Pk "$0/raft" 2>/dev/null; """
        + $"{ContainerUsage.CpuScript}; {ContainerUsage.ConnectionScript}; true";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    // A command in a throttled container is slow too.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    private ObservedPod? Leader { get; } =
        set.Pods.FirstOrDefault(pod =>
            set.Consul?.Leader is { } leader && ServerMatcher.MatchMember(pod, set.Consul.Members)?.NodeId == leader.Id
        );

    public ObservedLimits GetLimits(JsonElement workload)
    {
        JsonElement resources = ConsulContainer.Find(workload.PodSpec()).Find("resources") ?? default;
        JsonElement claim = workload
            .Items("spec", "volumeClaimTemplates")
            .FirstOrDefault(template => set.Pods.Any(pod => pod.DataClaim == $"{template.Name()}-{pod.Name}"));
        return new ObservedLimits(
            Quantity.ParseBytes(claim.TextOrNull("spec", "resources", "requests", "storage")),
            Quantity.ParseBytes(resources.TextOrNull("limits", "memory")),
            Quantity.ParseBytes(resources.TextOrNull("requests", "memory")),
            resources.ValueKind == JsonValueKind.Object ? JsonObject.Create(resources) : null
        )
        {
            CpuLimit = Quantity.Parse(resources.TextOrNull("limits", "cpu")),
        };
    }

    /// <summary>
    /// Runs one script in each Consul container. It needs no leader, but the permission for <c>pods/exec</c>.
    /// </summary>
    public Task<ServerResults<ContainerUsage>> ReadUsageAsync(CancellationToken cancellationToken) =>
        cluster.ReadFromPodsAsync(
            set.Pods.Where(static pod => pod.Running),
            ReadPodUsageAsync,
            cancellationToken,
            CommandTimeout
        );

    private async Task<ContainerUsage?> ReadPodUsageAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        // The request only identifies the command, so that a repeated check can start it early.
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            $"df/{set.Workload.Namespace}/{pod.Name}/{pod.Container}/{Uri.EscapeDataString(pod.DataFolder)}"
        );
        using HttpResponseMessage response = await ReadAhead.SendAsync(
            cluster.Api.Connection,
            request,
            CreateSender(cluster.CreatePodCommand(set.Workload, pod), pod.DataFolder),
            cancellationToken
        );
        string output = await response.Content.ReadAsStringAsync(cancellationToken);
        return new ContainerUsage(pod, output);
    }

    public ServerResults<ObservedDisk> GetDisks(ServerResults<ContainerUsage> usages) =>
        usages
            .SelectMany(static usage => ParseDisks(usage.Pod.Name, usage.Pod.DataFolder, usage.Output))
            .WithUnreachable(set.Pods.Where(static pod => !pod.Running));

    /// <summary>Measures for two seconds how the servers that can be at their CPU limit are throttled.</summary>
    public async Task<ServerResults<ObservedThrottling>> MeasureThrottlingAsync(EvidenceStore store)
    {
        if (await store.FindAsync(SetEvidence.Limits) is not { CpuLimit: not null })
        {
            return new([]);
        }

        ServerResults<ContainerUsage> usages = await store.GetAsync(SetReaders.Usage);
        if (usages.FirstFailure is { IsDenied: true })
        {
            return new([]) { Unread = usages.Unread };
        }

        IEnumerable<ObservedPod> pods = set.Pods.Where(pod => CanBeThrottled(pod, usages.Items));
        return await cluster.ReadFromPodsAsync(pods, MeasureAsync, store.StopToken, 2 * CommandTimeout);
    }

    private bool CanBeThrottled(ObservedPod pod, IReadOnlyList<ContainerUsage> usages)
    {
        ContainerUsage? podUsage = usages.FirstOrDefault(usage => usage.Pod == pod);
        ObservedThrottling? counters = podUsage?.Counters.FirstOrDefault(new ObservedThrottling(pod.Name, 0, 0));
        return LimitRules.CanBeThrottled(new Clues(set, new Evidence()), pod, counters);
    }

    /// <summary>
    /// Returns the file systems in the output of df. The first one has the data folder. BusyBox can name any mount of
    /// the same device.
    /// </summary>
    public static IEnumerable<ObservedDisk> ParseDisks(string pod, string folder, string output) =>
        DfLine()
            .Matches(output)
            .DistinctBy(static line => line.Groups["mount"].Value)
            .Select(
                (line, index) =>
                    new ObservedDisk(
                        pod,
                        index == 0 ? folder : $"{folder}/raft",
                        ParseBytes(line, "size"),
                        ParseBytes(line, "free"),
                        IsDataFolder: index == 0
                    )
            )
            .Where(static disk => disk.Size > 0);

    /// <summary>Returns the metrics of the servers that responded to the observation.</summary>
    public async Task<ServerResults<ObservedLoad>> ReadLoadsAsync(CancellationToken cancellationToken)
    {
        ObservedPod[] pods = [.. set.Pods.Where(pod => set.Servers.Any(server => server.Pod == pod.Name))];
        ServerResults<ObservedLoad> loads = await ReadServerLoadsAsync(pods, cancellationToken);
        return loads.WithUnreachable(set.Pods.Except(pods));
    }

    /// <summary>
    /// Returns the warning of the check 'CatchUp' if an operation restarts servers. It takes one round trip to the
    /// leader.
    /// </summary>
    public async Task<string[]> ReadWarningsAsync(OperationKind operation, CancellationToken cancellationToken)
    {
        bool restartsServers =
            operation is OperationKind.Restart or OperationKind.Reset or OperationKind.Update or OperationKind.Undo;
        if (!restartsServers || Leader is null)
        {
            return [];
        }

        ServerResults<ObservedLoad> loads = await ReadServerLoadsAsync([Leader], cancellationToken);
        CheckVerdict? verdict = CapacityChecks.CheckCatchUp(set, loads);
        return verdict is { Result: CheckResult.Warning } ? [verdict.Detail] : [];
    }

    public async Task<Result<ObservedMeshCA>> ReadMeshCAAsync(CancellationToken cancellationToken)
    {
        // Without a leader, Consul holds the request for 7 s.
        Result<ObservedMeshCA> firstAttempt = set.Consul is { HasLeader: true }
            ? await ReadAsync()
            : new(ObservedFailure.NotApplicable);
        if (firstAttempt.Failure is not { ErrorId: ErrorId.ConsulRequestFailed })
        {
            return firstAttempt;
        }

        // The error fails the check, but an election causes one too.
        ReadAhead.DiscardPrefetchedResponses();
        await Task.Delay(Timeout, cluster.Clock, cancellationToken);
        return await ReadAsync();

        Task<Result<ObservedMeshCA>> ReadAsync() =>
            TolerantRead.RunWithTimeoutAsync(
                timeoutToken => cluster.Agent(set).FindMeshCAAsync(timeoutToken),
                Timeout,
                cancellationToken
            );
    }

    private Task<ServerResults<ObservedLoad>> ReadServerLoadsAsync(
        IEnumerable<ObservedPod> pods,
        CancellationToken cancellationToken
    ) =>
        cluster.ReadFromPodsAsync(
            pods,
            (pod, timeoutToken) => cluster.Agent(set.Workload, pod).ReadLoadAsync(pod, pod == Leader, timeoutToken),
            cancellationToken,
            Timeout
        );

    private async Task<ObservedThrottling?> MeasureAsync(ObservedPod pod, CancellationToken cancellationToken)
    {
        const string MeasurementScript = $"{ContainerUsage.CpuScript}; sleep 2; {ContainerUsage.CpuScript}; true";
        PodCommand command = cluster.CreatePodCommand(set.Workload, pod);
        string output = await command.ReadAsync(["sh", "-c", MeasurementScript], cancellationToken);
        return new ContainerUsage(pod, output).Counters is [var first, var second]
            ? new ObservedThrottling(pod.Name, second.Periods - first.Periods, second.Throttled - first.Throttled)
            : null;
    }

    private static HttpSender CreateSender(PodCommand command, string folder) =>
        async (_, cancellationToken) =>
        {
            using var timeoutSource = new Deadline(CommandTimeout, cancellationToken);
            string output = await command.ReadAsync(["sh", "-c", Script, folder], timeoutSource.Token);
            return new HttpResponseMessage { Content = new StringContent(output) };
        };

    private static long ParseBytes(Match line, string column) =>
        Math.Max(0, long.Parse(line.Groups[column].Value, CultureInfo.InvariantCulture)) * 1024;

    [GeneratedRegex(
        @" (?<size>[0-9]{1,15}) +[0-9]+ +(?<free>-?[0-9]{1,15}) +[0-9]+% +(?<mount>/.*)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex DfLine();
}
