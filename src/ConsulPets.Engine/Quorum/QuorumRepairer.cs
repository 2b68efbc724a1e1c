using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Raft;
using ConsulPets.Engine.Storage;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>Brings back a set that has permanently lost its leader. If a run is interrupted, the next one continues it.</summary>
/// <param name="folder">The folder on this computer that receives the data of the survivors.</param>
internal sealed class QuorumRepairer(ClusterConnection cluster, ObservedWorkload workload, string folder)
{
    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromSeconds(30);

    // With Consul's default timers, each round of an election takes up to 10 s.
    private static readonly TimeSpan LongestElection = TimeSpan.FromMinutes(1);
    private readonly TimeProvider clock = cluster.Clock;
    private readonly ServerConfigMaps configuration = new(cluster.Api);
    private readonly LogReplay replay = new(cluster.Api, workload);
    private readonly Dictionary<string, long> attempts = new(StringComparer.Ordinal);
    private readonly HashSet<string> cured = new(StringComparer.Ordinal);
    private bool isStarted;
    private bool onlyRejoins;
    private bool isSaved;
    private bool isRestarting;
    private bool hasEnded;
    private RaftLog? agreed;
    private ObservedPod? unread;

    /// <summary>The servers that will never return, according to the user.</summary>
    public IReadOnlyCollection<string> LostServers { get; init; } = [];

    /// <summary>Receives the path of each file with the data of a survivor.</summary>
    public Func<string, Task>? OnSaved { get; init; }

    /// <summary>The warning that the file peers.json may remain on a server. Null if the cleanup succeeded or was not needed.</summary>
    public string? CleanupWarning { get; private set; }

    /// <summary>Returns the first step without running it. Waits for up to a minute if the servers can still elect a leader, or notice its loss.</summary>
    /// <exception cref="ConsulPetsException">The refusals of the planner.</exception>
    public async Task<(QuorumRepairObservation Observation, Decision<QuorumRepairStep> First)> PlanAsync(TimeSpan timeout, CancellationToken cancellationToken)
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
        return (observation, first);
    }

    /// <param name="confirmed">The end of the data that the user agreed to continue with. Null if no data is lost.</param>
    /// <param name="timeout">The maximum time without progress.</param>
    /// <exception cref="ConsulPetsException">The refusals of the planner, PetSetIsLocked, LeaseLost, WaitTimedOut, and others.</exception>
    public async Task RunAsync(RaftLog? confirmed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        isStarted = true;
        agreed = confirmed;
        var runner = new StepRunner(cluster, workload, "The repair of");
        await runner.RunAsync(RepairAsync, cancellationToken);

        // The cleanup needs the Lease too. After the Lease is lost, the file can belong to another command, and the runner refuses the request.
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
                var comparer = new DataComparer(cluster);
                await runner.RepeatAsync(token => CompareAsync(comparer, token), timeout, null, running);
            }
        }
    }

    // The other servers can return before this server restarts. It would then form its own cluster. But if it is already stopping, it needs the file: without
    // it, it would have neither a leader nor its tokens.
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
                $"The command cannot remove the file peers.json from {unread.Name}. If this server restarts with the file, it can form its own cluster. "
                + $"Unless another user is repairing the set, run this command now: {new Suggestion.Repair().Text(workload)}";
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

        var corrector = new CatalogCorrector(cluster, workload) { OnReplaced = server => Report(QuorumRepairStep.DeregisterNode, server) };
        StepResult corrected = await corrector.NextAsync(cancellationToken);
        return corrected.IsDone && decision.Step is not null ? await AnnotateAsync(QuorumRepairStep.EndRepair, null, cancellationToken) : corrected;
    }

    private async Task<StepResult> CompareAsync(DataComparer comparer, CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
        if (!set.CanDropWrites)
        {
            return StepResult.Done;
        }

        await comparer.CompareAsync(set, cancellationToken);
        return StepResult.Without(QuorumRepairPlanner.AfterRepair(set, comparer.For(set)), workload);
    }

    private async Task<QuorumRepairObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload current = WorkloadReader.Workload(json, workload.Kind) with { Scope = workload.Scope };
        PetSetObservation set = await cluster.Observer.ObserveAsync(current, new ConsulQuestions(Leader: true, EveryServer: true), cancellationToken);
        string? repaired = current.Repaired;
        return new QuorumRepairObservation
        {
            Set = set with { LostServers = LostServers },
            Repaired = repaired,
            HasPeersFile = set.Servers.Any(server => server.Pod == repaired) ? await HasPeersFileAsync(set, repaired!, cancellationToken) : false,
            IsSaved = isSaved,
            Cured = cured,
            GossipKeys =
                set.Consul is { HasLeader: false } && new Survivors(set).Newest is { } newest
                    ? await new GossipKeyReader(cluster).ReadAsync(set, cancellationToken, newest.Pod)
                    : null,
            Bootstrap = set.Consul is { HasLeader: true } ? new([], null) : await configuration.BootstrapAsync(current, json, cancellationToken),
            IsStarted = isStarted || repaired is not null,
            OnlyRejoins = onlyRejoins && repaired is null,
        };
    }

    private async Task<bool?> HasPeersFileAsync(PetSetObservation set, string server, CancellationToken cancellationToken)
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

    private async Task<StepResult> WriteAsync(
        QuorumRepairStep step,
        Decision<QuorumRepairStep> decision,
        QuorumRepairObservation observation,
        CancellationToken cancellationToken
    )
    {
        string server = decision.Target!;
        ObservedServer? state = observation.Set.Servers.FirstOrDefault(candidate => candidate.Pod == server);
        switch (step)
        {
            case QuorumRepairStep.JoinServers:
                return await JoinAsync(state!, decision.Others!, observation.Set, cancellationToken);
            case QuorumRepairStep.SetBootstrapExpect:
                await new ServerConfigWriter(cluster.Api).SetBootstrapExpectAsync(workload, observation.Set.Workload.Replicas, cancellationToken);
                break;
            case QuorumRepairStep.StartRepair when agreed is not { } end || state!.Log?.CompareTo(end) < 0:
                throw new ConsulPetsException(
                    ErrorId.PetSetChanged,
                    $"The data on the remaining servers changed after you confirmed. Now, {server} has the newest data.",
                    "Run the command again.",
                    server
                );
            case QuorumRepairStep.StartRepair:
                // This comes first, because the snapshot below would make it permanent if the server has dropped writes at its last start.
                cluster.OnWaiting?.Invoke($"reading the Raft log of {server}");
                await replay.PrepareAsync(PodOf(observation.Set, server), state!, cancellationToken);
                foreach (string name in isSaved ? [] : new Survivors(observation.Set).WithData.Select(static survivor => survivor.Pod))
                {
                    cluster.OnWaiting?.Invoke($"saving the data of {name}");
                    string path = await new SurvivorSaver(folder, clock).SaveAsync(
                        Agent(observation.Set, name),
                        Folder(observation.Set, name),
                        cancellationToken
                    );
                    await (OnSaved?.Invoke(path) ?? Task.CompletedTask);
                }

                isSaved = true;
                return observation.Repaired == server ? StepResult.Written : await AnnotateAsync(step, server, cancellationToken);
            case QuorumRepairStep.WritePeersFile:
                isRestarting = false;
                unread = PodOf(observation.Set, server);
                await Folder(observation.Set, server).WritePeersFileAsync(state!.Member!, cancellationToken);
                await replay.InstallAsync(PodOf(observation.Set, server), state, cancellationToken);
                break;
            case QuorumRepairStep.RemovePeersFile:
                await Folder(observation.Set, server).RemovePeersFileAsync(cancellationToken);
                replay.Forget();
                unread = null;
                break;
            case QuorumRepairStep.MovePeersFile:
                return await MovePeersFileAsync(observation.Set, server, cancellationToken);
            case QuorumRepairStep.RestartServer when IsTooSoon(server):
                return StepResult.Wait($"{server} is stopping");
            case QuorumRepairStep.RestartServer:
                // An interrupted run can have written only the file.
                await replay.InstallAsync(PodOf(observation.Set, server), state!, cancellationToken);
                await RestartAsync(observation.Set, server, cancellationToken);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(step), step, null);
        }

        Report(step, server);
        return StepResult.Written;
    }

    private async Task<StepResult> JoinAsync(ObservedServer server, IReadOnlyList<string> others, PetSetObservation set, CancellationToken cancellationToken)
    {
        string names = string.Join(", ", others);
        if (IsTooSoon($"{server.Pod} {names}"))
        {
            return StepResult.Wait($"{names} must join {server.Pod}");
        }

        ConsulClient agent = Agent(set, server.Pod);
        ConsulPetsException? failure = null;
        bool isJoined = false;
        foreach (ObservedServer other in set.Servers.Where(candidate => others.Contains(candidate.Pod) && candidate.Member is not null))
        {
            try
            {
                await agent.JoinAsync(other.Member!.GossipAddress, cancellationToken);
                isJoined = true;
            }
            catch (ConsulPetsException exception) when (exception.ErrorId is ErrorId.ConsulRequestFailed or ErrorId.PodUnreachable)
            {
                failure = exception;
            }
        }

        // With a leader, the set works, and the next attempt can succeed.
        if (!isJoined && set.Consul is not { HasLeader: true })
        {
            throw new ConsulPetsException(
                ErrorId.ServersNotConnected,
                $"{server.Pod} cannot connect to {names}, so the servers cannot elect a leader. {failure?.Message}",
                "Check the network policies and the nodes, then retry.",
                workload.FullName,
                failure
            );
        }

        // This is not progress, because a member can be lost again.
        Report(QuorumRepairStep.JoinServers, server.Pod);
        return StepResult.Wait($"{names} must join {server.Pod}{(isJoined ? string.Empty : $": {failure?.Message}")}");
    }

    private async Task RestartAsync(PetSetObservation set, string server, CancellationToken cancellationToken)
    {
        isRestarting = true;
        try
        {
            await Agent(set, server).LeaveAsync(cancellationToken);
        }
        catch (ConsulPetsException exception)
        {
            // The server can stop before it responds.
            isRestarting = exception.ErrorId == ErrorId.PodUnreachable;
            if (!isRestarting)
            {
                throw;
            }

            cluster.OnDetail?.Invoke(exception.Message);
        }
    }

    private async Task<StepResult> MovePeersFileAsync(PetSetObservation set, string server, CancellationToken cancellationToken)
    {
        cluster.OnWaiting?.Invoke($"checking the volume of {server}");
        ObservedPod pod = PodOf(set, server);
        var helper = new VolumePod(cluster, workload, pod);
        if (!await helper.MovePeersFileAsync(cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.ServersCanReturn,
                $"{server} cannot start, and the reason is not a damaged peers.json. Its data might still be there when it starts.",
                $"To find the reason, run: {Advice.Of($"kubectl logs {server} --previous --tail=50").In(workload.Scope)}. {QuorumRepairPlanner.IfLost}",
                server
            );
        }

        cured.Add(server);
        Report(QuorumRepairStep.MovePeersFile, server);
        return StepResult.Written;
    }

    private async Task<StepResult> AnnotateAsync(QuorumRepairStep step, string? server, CancellationToken cancellationToken)
    {
        await cluster.AnnotateAsync(workload, new JsonObject { [UnfinishedOperation.RepairAnnotation] = server }, cancellationToken);
        Report(step, workload.Name);
        hasEnded = step == QuorumRepairStep.EndRepair;
        return step == QuorumRepairStep.EndRepair ? StepResult.Done : StepResult.Written;
    }

    private void Report(QuorumRepairStep step, string target) => cluster.OnWritten?.Invoke($"{step} {target}");

    private static ObservedPod PodOf(PetSetObservation set, string server) => set.Pods.First(pod => pod.Name == server);

    private ConsulClient Agent(PetSetObservation set, string server) => cluster.Agent(workload, PodOf(set, server));

    private RaftFolder Folder(PetSetObservation set, string server) => new(cluster.Api, workload, PodOf(set, server));

    // A server needs time to stop, or to appear in gossip.
    private bool IsTooSoon(string attempt)
    {
        if (attempts.TryGetValue(attempt, out long last) && clock.GetElapsedTime(last) < BetweenAttempts)
        {
            return true;
        }

        attempts[attempt] = clock.GetTimestamp();
        return false;
    }
}
