using System.Text.Json;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Raft;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// Brings back a set that has permanently lost its leader. If a run is interrupted, the next one continues it.
/// </summary>
/// <param name="folder">The folder on this computer that receives the data of the survivors.</param>
internal sealed partial class QuorumRepairer(ClusterConnection cluster, ObservedWorkload workload, string folder)
{
    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromSeconds(30);

    // With Consul's default timers, each round of an election takes up to 10 s.
    private static readonly TimeSpan LongestElection = TimeSpan.FromMinutes(1);
    private readonly TimeProvider clock = cluster.Clock;
    private readonly ServerConfigMaps configuration = new(cluster.Api);
    private readonly SurvivorWatch watch = new(cluster, workload);
    private readonly Dictionary<string, long> attempts = new(StringComparer.Ordinal);
    private readonly HashSet<string> cured = new(StringComparer.Ordinal);
    private bool isStarted;
    private bool onlyRejoins;
    private bool isRestarting;
    private bool hasEnded;
    private RaftLog? agreed;
    private ObservedPod? unread;
    private string? trusted;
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
        Decision<QuorumRepairStep> first = new();
        PlanRefusal? refusal = null;
        await new ClusterWaiter(cluster.Clock, timeout < LongestElection ? timeout : LongestElection)
        {
            OnWaiting = cluster.OnWaiting,
            Pause = static () => TimeSpan.FromSeconds(1),
        }.WaitAsync(
            async () =>
            {
                observation = await ObserveAsync(cancellationToken);
                first = QuorumRepairPlanner.Decide(observation);
                refusal = QuorumRepairPlanner.StartRefusal(observation, first);
                return refusal is null || QuorumRepairPlanner.CanPass(refusal, observation.Set)
                    ? refusal?.Message
                    : throw refusal.ToException(workload.FullName);
            },
            _ => refusal!.ToException(workload.FullName),
            cancellationToken
        );
        onlyRejoins = QuorumRepairPlanner.OnlyRejoins(observation);
        bool writesWorkload = !first.IsDone && !onlyRejoins;
        if (
            writesWorkload
            && await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken) is { } mutation
        )
        {
            cluster.OnRemark?.Invoke(mutation.Note);
        }

        agents = new AgentReconnector(cluster, workload, observation.Set);
        return (observation, first);
    }

    /// <param name="confirmed">
    /// The end of the data that the user agreed to continue with. Null if no data is lost.
    /// </param>
    /// <param name="timeout">The maximum time without progress.</param>
    /// <exception cref="ConsulPetsException">
    /// The refusals of the planner, PetSetIsLocked, LeaseLost, WaitTimedOut, and others.
    /// </exception>
    public async Task RunAsync(RaftLog? confirmed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        isStarted = true;
        agreed = confirmed;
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
        async Task RepairAsync(CancellationToken running)
        {
            try
            {
                await runner.RepeatAsync(NextAsync, timeout, null, running);
            }
            finally
            {
                await RemoveUnreadFileAsync();
            }

            if (hasEnded)
            {
                var comparer = new DataComparer(cluster) { TrustsGuard = true };
                await runner.RepeatAsync(token => CompareAsync(comparer, token), timeout, null, running);
            }
        }
    }

    // The other servers can return before this server restarts. It would then form its own cluster. But if it is
    // already stopping, it needs the file: without it, it would have neither a leader nor its tokens.
    private async Task RemoveUnreadFileAsync()
    {
        if (isRestarting || unread is null)
        {
            return;
        }

        using var atMost = new CancellationTokenSource(TimeSpan.FromSeconds(5), clock);
        try
        {
            await new RaftFolder(cluster.Api, workload, unread).RemovePeersFileAsync(atMost.Token);
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            cluster.OnDetail?.Invoke($"Cannot remove the file peers.json: {exception.Message}");
            CleanupWarning =
                $"The command cannot remove the file peers.json from {unread.Name}. "
                + "If this server restarts with the file, it can form its own cluster. Unless another user is "
                + $"repairing the set, run this command now: {new Suggestion.Repair().Text(workload)}";
            cluster.OnWarning?.Invoke(CleanupWarning);
        }
    }

    private async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        QuorumRepairObservation observation = await ObserveAsync(cancellationToken);
        unread = observation.HasPeersFile switch
        {
            true => observation.Set.Pods.First(pod => pod.Name == observation.Repaired),
            false => null,
            null => unread,
        };
        Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(observation);
        if (decision.Step is null && !decision.IsDone)
        {
            return StepResult.Without(decision, workload);
        }

        if (decision.Step is { } step and not QuorumRepairStep.EndRepair)
        {
            return await WriteAsync(step, decision, observation, cancellationToken);
        }

        var corrector = new CatalogCorrector(cluster, workload)
        {
            OnReplaced = server => Report(QuorumRepairStep.DeregisterNode, server),
        };
        StepResult corrected = await corrector.NextAsync(cancellationToken);
        if (corrected.IsDone)
        {
            await agents.RunAsync(cancellationToken);
        }

        return corrected.IsDone && decision.Step is not null
            ? await AnnotateAsync(QuorumRepairStep.EndRepair, null, cancellationToken)
            : corrected;
    }

    private async Task<StepResult> CompareAsync(DataComparer comparer, CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(
            workload,
            new ConsulQuestions(EveryServer: trusted is not null),
            cancellationToken
        );
        if (!set.CanDropWrites)
        {
            return StepResult.Done;
        }

        await comparer.CompareAsync(set, cancellationToken);
        if (comparer.For(set).Obstacle is { } reason)
        {
            cluster.OnRemark?.Invoke($"The data of the servers was not compared: {reason}.");
        }

        return StepResult.Without(QuorumRepairPlanner.AfterRepair(set, comparer.For(set), trusted), workload);
    }

    private async Task<QuorumRepairObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload current = WorkloadReader.Workload(json, workload.Kind) with { Scope = workload.Scope };
        PetSetObservation set = await cluster.Observer.ObserveAsync(
            current,
            new ConsulQuestions(Leader: true, EveryServer: true),
            cancellationToken
        );
        string? repaired = current.Repaired;
        trusted = json.Annotations().GetValueOrDefault(UnfinishedOperation.GuardedRepairAnnotation);
        return new QuorumRepairObservation
        {
            Set = set with { LostServers = LostServers },
            Repaired = repaired,
            HasPeersFile = set.Servers.Any(server => server.Pod == repaired)
                ? await HasPeersFileAsync(set, repaired!, cancellationToken)
                : false,
            IsSaved = Data.IsSaved,
            Cured = cured,
            GossipKeys =
                set.Consul is { HasLeader: false } && new Survivors(set).Newest is { } newest
                    ? await new GossipKeyReader(cluster).ReadAsync(set, cancellationToken, newest.Pod)
                    : null,
            Bootstrap = set.Consul is { HasLeader: true }
                ? new([], null)
                : await configuration.BootstrapAsync(current, json, cancellationToken),
            IsStarted = isStarted || repaired is not null,
            OnlyRejoins = onlyRejoins && repaired is null,
        };
    }

    private async Task<bool?> HasPeersFileAsync(
        PetSetObservation set,
        string server,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await Folder(set, server).HasPeersFileAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodCommandFailed)
        {
            cluster.OnDetail?.Invoke(exception.Message);
            return null;
        }
    }
}
