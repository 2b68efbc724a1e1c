using System.Globalization;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Raft;
using ConsulPets.Engine.Security;
using ConsulPets.Quorum;
using ConsulPets.Security;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// Brings back a set that has permanently lost its leader. If a run is interrupted, the next one continues it.
/// </summary>
/// <param name="folder">The folder on this computer that receives the data of the survivors.</param>
internal sealed partial class QuorumRepairer(ClusterConnection cluster, ObservedWorkload workload, string folder)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    // With Consul's default timers, each round of an election takes up to 10 s.
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromMinutes(1);
    private readonly TimeProvider clock = cluster.Clock;
    private readonly ServerConfigMaps configuration = new(cluster.Api);
    private readonly SurvivorWatch watch = new(cluster, workload);
    private readonly BootstrapStopper stopper = new(cluster, workload);
    private readonly Dictionary<string, long> attemptTimes = new(StringComparer.Ordinal);
    private readonly HashSet<string> fixedServers = new(StringComparer.Ordinal);
    private long observedAt;
    private bool isStarted;
    private bool onlyRejoins;
    private bool isRestarting;
    private bool hasEnded;
    private RaftLog? confirmedLogEnd;
    private string?[] missingVoters = [];
    private ObservedPod? podWithPeersFile;
    private string? serverRelyingOnGuard;
    private SurvivorData? data;
    private AgentReconnector agents = new(cluster, workload, before: null);

    /// <summary>The servers that will never return, according to the user.</summary>
    public IReadOnlyCollection<string> LostServers { get; init; } = [];

    /// <summary>Receives the path of each file with the data of a survivor.</summary>
    public Func<string, Task>? OnSaved { get; init; }

    /// <summary>
    /// The warning that the file peers.json may remain on a server. Null if the cleanup succeeded or was not needed.
    /// </summary>
    public string? CleanupWarning { get; private set; }

    private SurvivorData Data => data ??= new(cluster, workload, folder, OnSaved);

    /// <summary>
    /// Returns the first step without running it. Waits for up to a minute if the servers can still elect a leader, or
    /// notice its loss.
    /// </summary>
    /// <exception cref="ConsulPetsException">The refusals of the planner.</exception>
    public async Task<(QuorumRepairObservation Observation, Decision<QuorumRepairStep> First)> PlanAsync(
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        QuorumRepairObservation observation = null!;
        Decision<QuorumRepairStep> firstDecision = new();
        PlanRefusal? refusal = null;
        await new ClusterWaiter(cluster.Clock, timeout < ElectionTimeout ? timeout : ElectionTimeout)
        {
            OnWaiting = cluster.OnWaiting,
            PollInterval = static () => TimeSpan.FromSeconds(1),
        }.WaitAsync(
            async () =>
            {
                observation = await ObserveAsync(cancellationToken);
                firstDecision = QuorumRepairPlanner.Decide(observation);
                refusal = QuorumRepairPlanner.CheckCanStart(observation, firstDecision);
                if (refusal is not null && !QuorumRepairPlanner.IsTransient(refusal, observation.Set))
                {
                    throw refusal.ToException(workload.FullName);
                }

                return refusal?.Message;
            },
            _ => refusal!.ToException(workload.FullName),
            cancellationToken
        );
        onlyRejoins = QuorumRepairPlanner.OnlyRejoins(observation);
        IReadOnlyList<ObservedServer> servers = observation.Set.Servers;
        missingVoters = workload.ChoosesNodeId
            ? []
            :
            [
                .. servers
                    .SelectMany(static server => server.Voters)
                    .Except(servers.Select(static server => server.NodeId)),
            ];
        bool writesWorkload = !firstDecision.IsDone && !onlyRejoins;
        if (
            writesWorkload
            && await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken) is { } mutation
        )
        {
            cluster.OnPlanNote?.Invoke(mutation.Note);
        }

        agents = new AgentReconnector(cluster, workload, observation.Set);
        return (observation, firstDecision);
    }

    /// <inheritdoc cref="RepairCauses.DescribeRemainingCause"/>
    public async Task<string?> DescribeRemainingCauseAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    ) =>
        RepairCauses.BypassesJoin(set)
            ? RepairCauses.DescribeRemainingCause(await ReadCluesAsync(set, cancellationToken))
            : null;

    /// <param name="confirmedLog">
    /// The end of the data that the user agreed to continue with. Null if no data is lost.
    /// </param>
    /// <param name="timeout">The maximum time without progress.</param>
    /// <exception cref="ConsulPetsException">
    /// The refusals of the planner, PetSetIsLocked, LeaseLost, WaitTimedOut, and others.
    /// </exception>
    public async Task RunAsync(RaftLog? confirmedLog, TimeSpan timeout, CancellationToken cancellationToken)
    {
        isStarted = true;
        confirmedLogEnd = confirmedLog;
        var runner = new StepRunner(cluster, workload, "The repair of");
        try
        {
            await runner.RunAsync(RepairAsync, cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            throw await watch.ExplainAsync(exception, isRestarting, timeout, cancellationToken) ?? exception;
        }

        agents.Report();

        // The cleanup needs the Lease too. After the Lease is lost, the file can belong to another command, and the
        // runner refuses the request.
        async Task RepairAsync(CancellationToken leaseToken)
        {
            try
            {
                await stopper.RunDuringAsync(
                    () => runner.RepeatAsync(NextAsync, timeout, null, leaseToken),
                    leaseToken
                );
            }
            finally
            {
                await RemoveUnusedPeersFileAsync();
            }

            if (hasEnded)
            {
                var comparer = new DataComparer(cluster) { TrustsGuard = true };
                await runner.RepeatAsync(token => CompareAsync(comparer, token), timeout, null, leaseToken);
            }
        }
    }

    // The other servers can return before this server restarts. It would then form its own cluster. But if it is
    // already stopping, it needs the file: without it, it would have neither a leader nor its tokens.
    private async Task RemoveUnusedPeersFileAsync()
    {
        if (isRestarting || podWithPeersFile is null)
        {
            return;
        }

        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(5), Deadline.Clock);
        try
        {
            await new RaftFolder(cluster.Api, workload, podWithPeersFile).RemovePeersFileAsync(timeoutSource.Token);
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            cluster.OnVerbose?.Invoke($"Cannot remove the file peers.json: {exception.Message}");
            CleanupWarning =
                $"The command cannot remove the file peers.json from {podWithPeersFile.Name}. "
                + "If this server restarts with the file, it can form its own cluster. Unless another user is "
                + $"repairing the set, run this command now: {new Suggestion.Repair().ToCommandText(workload)}";
            cluster.OnWarning?.Invoke(CleanupWarning);
        }
    }

    private async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        QuorumRepairObservation observation = await ObserveAsync(cancellationToken);
        podWithPeersFile = observation.HasPeersFile switch
        {
            true => observation.Set.Pods.First(pod => pod.Name == observation.RecoveryServer),
            false => null,
            null => podWithPeersFile,
        };
        Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(observation);
        if (decision.Step is null && !decision.IsDone)
        {
            return StepResult.FromDecision(decision, workload);
        }

        if (decision.Step is { } step and not QuorumRepairStep.EndRepair)
        {
            return await WriteAsync(step, decision, observation, cancellationToken);
        }

        // Clients can have written more to a new cluster than the survivor's log had.
        if (
            observation.RecoveryServer is not null
            && await new DataHistoryReader(cluster, observation.Set).FindLossWithSurvivorsAsync(cancellationToken)
                is { } loss
        )
        {
            QuorumRepairPlanner.RefuseNewCluster(workload, loss.ToCause(workload).Detail).Throw(workload.FullName);
        }

        var corrector = new CatalogCorrector(cluster, workload)
        {
            OnReplaced = server => Report(QuorumRepairStep.DeregisterNode, server),
        };
        StepResult catalogResult = await corrector.NextAsync(cancellationToken);
        if (!catalogResult.IsDone)
        {
            return catalogResult;
        }

        await agents.RunAsync(cancellationToken);
        if (decision.Step is null)
        {
            return catalogResult;
        }

        return await AnnotateAsync(QuorumRepairStep.EndRepair, null, cancellationToken);
    }

    private async Task<StepResult> CompareAsync(DataComparer comparer, CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(
            workload,
            new ConsulReadOptions(EveryServer: serverRelyingOnGuard is not null),
            cancellationToken
        );
        if (!set.CanDropWrites)
        {
            return StepResult.Done;
        }

        await comparer.CompareAsync(set, cancellationToken);
        if (comparer.GetResult(set).SkipReason is { } reason)
        {
            cluster.OnPlanNote?.Invoke($"The data of the servers was not compared: {reason}.");
        }

        return StepResult.FromDecision(
            QuorumRepairPlanner.VerifyRepair(set, comparer.GetResult(set), serverRelyingOnGuard),
            workload
        );
    }

    private async Task<QuorumRepairObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        observedAt = Freshness.Now;
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload currentWorkload = WorkloadReader.ParseWorkload(json, workload.Kind) with
        {
            Scope = workload.Scope,
        };
        PetSetObservation set = await cluster.Observer.ObserveAsync(
            currentWorkload,
            new ConsulReadOptions(Leader: true, EveryServer: true),
            cancellationToken
        );
        string? serverUnderRepair = currentWorkload.RepairSurvivor;
        serverRelyingOnGuard = json.Annotations().GetValueOrDefault(UnfinishedOperation.GuardedRepairAnnotation);
        bool? hasPeersFile = false;
        if (set.Servers.Any(server => server.Pod == serverUnderRepair))
        {
            hasPeersFile = await HasPeersFileAsync(set, serverUnderRepair!, cancellationToken);
        }

        Result<GossipKeyUse>? gossipKeys = null;
        if (set.Consul is { HasLeader: false } && new Survivors(set).NewestServer is { } newestSurvivor)
        {
            gossipKeys = await new GossipKeyReader(cluster).ReadAsync(set, cancellationToken, newestSurvivor.Pod);
        }

        return new QuorumRepairObservation
        {
            Set = set with { LostServers = LostServers },
            RecoveryServer = serverUnderRepair,
            SurvivorIndex = confirmedLogEnd?.Index ?? (serverUnderRepair is null ? null : FindSurvivorIndex(json)),
            MissingVoters = missingVoters,
            HasPeersFile = hasPeersFile,
            IsSaved = Data.IsSaved,
            UnblockedServers = [.. fixedServers.Union(await stopper.FindStoppedServersAsync(set, cancellationToken))],
            ServersWithOtherFault = await FindServersWithOtherFaultAsync(set, cancellationToken),
            GossipKeys = gossipKeys,
            Bootstrap = set.Consul is { HasLeader: true }
                ? new([], null)
                : await configuration.ReadBootstrapAsync(currentWorkload, json, cancellationToken),
            IsStarted = isStarted || serverUnderRepair is not null,
            OnlyRejoins = onlyRejoins && serverUnderRepair is null,
        };
    }

    private static long? FindSurvivorIndex(JsonElement workloadJson)
    {
        string? text = workloadJson.Annotations().GetValueOrDefault(UnfinishedOperation.RepairIndexAnnotation);
        return long.TryParse(text, CultureInfo.InvariantCulture, out long index) ? index : null;
    }

    // After the confirmation, the step itself looks at the volume.
    private async Task<string[]> FindServersWithOtherFaultAsync(
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        bool hasCrashingServer = set.Pods.Any(static pod => pod.IsInCrashLoop);
        if (isStarted || !hasCrashingServer || set.Consul is { HasLeader: true })
        {
            return [];
        }

        return RepairCauses.FindServersWithOtherFault(await ReadCluesAsync(set, cancellationToken));
    }

    private async Task<Clues> ReadCluesAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        var reader = new CauseReader(cluster, set, cancellationToken);
        (PetSetObservation diagnosedSet, Evidence evidence) = await reader.DiagnoseAsync();
        return new Clues(diagnosedSet, evidence);
    }

    private async Task<bool?> HasPeersFileAsync(
        PetSetObservation set,
        string server,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await GetRaftFolder(set, server).HasPeersFileAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodCommandFailed)
        {
            cluster.OnVerbose?.Invoke(exception.Message);
            return null;
        }
    }
}
