using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Storage;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

// Writes the steps that the planner decides.
internal sealed partial class QuorumRepairer
{
    private async Task<StepResult> WriteAsync(
        QuorumRepairStep step,
        Decision<QuorumRepairStep> decision,
        QuorumRepairObservation observation,
        CancellationToken cancellationToken
    )
    {
        string server = decision.Target!;
        ObservedServer? observedServer = observation.Set.Servers.FirstOrDefault(candidate => candidate.Pod == server);
        watch.Add(observation.Set);
        switch (step)
        {
            case QuorumRepairStep.JoinServers:
                return await JoinAsync(observedServer!, decision.OtherServers!, observation.Set, cancellationToken);
            case QuorumRepairStep.SetBootstrapExpect:
                await new ServerConfigWriter(cluster.Api).SetBootstrapExpectAsync(
                    workload,
                    observation.Set.Workload.Replicas,
                    cancellationToken
                );
                break;
            case QuorumRepairStep.StartRepair when !HasConfirmedData(observedServer!):
                throw new ConsulPetsException(
                    ErrorId.PetSetChanged,
                    "The data on the remaining servers changed after you confirmed. "
                        + $"Now, {server} has the newest data.",
                    "Run the command again.",
                    server
                );
            case QuorumRepairStep.StartRepair:
                await Data.SaveAsync(observation.Set, observedServer!, cancellationToken);
                return observation.RecoveryServer == server
                    ? StepResult.Written
                    : await AnnotateAsync(step, server, cancellationToken);
            case QuorumRepairStep.WritePeersFile
            or QuorumRepairStep.RestartServer when !Data.IsPrepared(observation.Set, observedServer!):
                // This can take minutes, in which other servers can return. So the planner decides again.
                await Data.PrepareAsync(observation.Set, observedServer!, cancellationToken);
                return StepResult.Written;
            case QuorumRepairStep.WritePeersFile
            or QuorumRepairStep.RestartServer when FindServerRelyingOnGuard() != serverRelyingOnGuard:
                // After the restart, no run could find out whether the recovery has relied on the guard.
                await cluster.AnnotateAsync(
                    workload,
                    new JsonObject { [UnfinishedOperation.GuardedRepairAnnotation] = FindServerRelyingOnGuard() },
                    cancellationToken
                );
                return StepResult.Written;
            case QuorumRepairStep.WritePeersFile:
                isRestarting = false;
                podWithPeersFile = GetPod(observation.Set, server);
                await GetRaftFolder(observation.Set, server)
                    .WritePeersFileAsync(observedServer!.Member!, cancellationToken);
                await Data.InstallAsync(observation.Set, observedServer, cancellationToken);
                break;
            case QuorumRepairStep.RemovePeersFile:
                await GetRaftFolder(observation.Set, server).RemovePeersFileAsync(cancellationToken);
                Data.MarkUnprepared();
                podWithPeersFile = null;
                break;
            case QuorumRepairStep.MovePeersFile:
                return await MovePeersFileAsync(observation.Set, server, cancellationToken);
            case QuorumRepairStep.RestartServer when !TryBeginAttempt(server):
                return StepResult.Wait($"{server} is stopping");
            case QuorumRepairStep.RestartServer:
                // An interrupted run can have written only the file.
                await Data.InstallAsync(observation.Set, observedServer!, cancellationToken);
                if (await HasServerReturnedAsync(observation.Set, cancellationToken))
                {
                    attemptTimes.Remove(server);
                    return StepResult.Wait("another server has returned");
                }

                await RestartAsync(observation.Set, server, cancellationToken);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(step), step, null);
        }

        Report(step, server);
        return StepResult.Written;

        string? FindServerRelyingOnGuard() =>
            observedServer!.Start.IsGuarded && !LogReplay.IsNeeded(observedServer, GetPod(observation.Set, server))
                ? server
                : null;
    }

    // Returns whether the user has confirmed a repair, and the server's log is not known to end before the confirmed
    // one.
    private bool HasConfirmedData(ObservedServer server)
    {
        if (confirmedLogEnd is null)
        {
            return false;
        }

        return server.Log is null || server.Log.Value.CompareTo(confirmedLogEnd.Value) >= 0;
    }

    // A server without a leader can delay an observation by 25 s. These requests are never delayed.
    private async Task<bool> HasServerReturnedAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        if (Freshness.IsFresh(observedAt))
        {
            return false;
        }

        string[] survivors = [.. new Survivors(set).ServersWithData.Select(static server => server.Pod)];
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        bool[] answers = await Task.WhenAll(
            from pod in pods
            where pod.Running
            select cluster.ReadOptionalAsync(
                token => HasReturnedAsync(cluster.Agent(workload, pod), token),
                cancellationToken
            )
        );
        return answers.Contains(true);

        async Task<bool> HasReturnedAsync(ConsulClient agent, CancellationToken token) =>
            survivors.Contains(agent.Name)
                ? await agent.FindLeaderAddressAsync(token) is not null
                : await agent.ReadRaftAddressesAsync(token) is not [];
    }

    private async Task<StepResult> JoinAsync(
        ObservedServer server,
        IReadOnlyList<string> podNames,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        string names = string.Join(", ", podNames);
        if (!TryBeginAttempt($"{server.Pod} {names}"))
        {
            return StepResult.Wait($"{names} must join {server.Pod}");
        }

        ConsulClient agent = GetAgent(set, server.Pod);
        ConsulPetsException? failure = null;
        bool isJoined = false;
        IEnumerable<ObservedServer> serversToJoin = set.Servers.Where(candidate =>
            podNames.Contains(candidate.Pod) && candidate.Member is not null
        );
        foreach (ObservedServer otherServer in serversToJoin)
        {
            try
            {
                await agent.JoinAsync(otherServer.Member!.GossipAddress, cancellationToken);
                isJoined = true;
            }
            catch (ConsulPetsException exception)
                when (exception.ErrorId is ErrorId.ConsulRequestFailed or ErrorId.PodUnreachable)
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
                Advice.Run("To find the reason", Suggestion.ShowFacts(workload.Name).ToCommand(workload)),
                workload.FullName,
                failure
            );
        }

        // This is not progress, because a member can be lost again.
        Report(QuorumRepairStep.JoinServers, server.Pod);
        string detail = isJoined ? string.Empty : $": {failure?.Message}";
        return StepResult.Wait($"{names} must join {server.Pod}{detail}");
    }

    private async Task RestartAsync(PetSetObservation set, string server, CancellationToken cancellationToken)
    {
        isRestarting = true;
        try
        {
            await GetAgent(set, server).LeaveAsync(cancellationToken);
        }
        catch (ConsulPetsException exception)
        {
            // The server can stop before it responds.
            isRestarting = exception.ErrorId == ErrorId.PodUnreachable;
            if (!isRestarting)
            {
                throw;
            }

            cluster.OnVerbose?.Invoke(exception.Message);
        }
    }

    private async Task<StepResult> MovePeersFileAsync(
        PetSetObservation set,
        string server,
        CancellationToken cancellationToken
    )
    {
        cluster.OnWaiting?.Invoke($"checking the volume of {server}");
        ObservedPod pod = GetPod(set, server);
        var helper = new VolumePod(cluster, workload, pod);
        if (!await helper.MovePeersFileAsync(cancellationToken))
        {
            throw QuorumRepairPlanner.RefuseCrashingServer(set, server).ToException(server);
        }

        fixedServers.Add(server);
        Report(QuorumRepairStep.MovePeersFile, server);
        return StepResult.Written;
    }

    private async Task<StepResult> AnnotateAsync(
        QuorumRepairStep step,
        string? server,
        CancellationToken cancellationToken
    )
    {
        var annotations = new JsonObject
        {
            [UnfinishedOperation.RepairAnnotation] = server,
            [UnfinishedOperation.GuardedRepairAnnotation] = null,
            [UnfinishedOperation.RepairIndexAnnotation] = server is null
                ? null
                : confirmedLogEnd?.Index.ToString(CultureInfo.InvariantCulture),
        };
        await cluster.AnnotateAsync(workload, annotations, cancellationToken);
        Report(step, workload.Name);
        hasEnded = step == QuorumRepairStep.EndRepair;
        return step == QuorumRepairStep.EndRepair ? StepResult.Done : StepResult.Written;
    }

    private void Report(QuorumRepairStep step, string target) => cluster.OnWritten?.Invoke($"{step} {target}");

    private static ObservedPod GetPod(PetSetObservation set, string server) =>
        set.Pods.First(pod => pod.Name == server);

    private ConsulClient GetAgent(PetSetObservation set, string server) => cluster.Agent(workload, GetPod(set, server));

    private RaftFolder GetRaftFolder(PetSetObservation set, string server) =>
        new(cluster.Api, workload, GetPod(set, server));

    // Returns false if the last attempt is too recent. A server needs time to stop, or to appear in gossip.
    private bool TryBeginAttempt(string attempt)
    {
        if (attemptTimes.TryGetValue(attempt, out long lastTime) && clock.GetElapsedTime(lastTime) < RetryInterval)
        {
            return false;
        }

        attemptTimes[attempt] = clock.GetTimestamp();
        return true;
    }
}
