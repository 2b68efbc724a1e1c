using ConsulPets.Raft;

namespace ConsulPets.Engine.Raft;

/// <summary>Transfers leadership, and waits for the new leader.</summary>
internal sealed class LeaderMover(ClusterConnection cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestComparison = TimeSpan.FromSeconds(10);

    // Null until the first plan with a transfer.
    private DataComparison? data;

    /// <param name="to">The server that is to lead; null for the most current healthy voter.</param>
    public async Task<(PetSetObservation Observation, LeaderTransfer Move)> PlanAsync(
        ObservedWorkload workload,
        string? to,
        CancellationToken cancellationToken
    )
    {
        (PetSetObservation observation, LeaderTransfer move) = await cluster.Observer.CheckWithRetryAsync(
            workload,
            default,
            seen => LeaderTransferPlanner.Plan(to, seen, data),
            // An older server can be unhealthy for a moment.
            (plan, seen) =>
                WaitRules.CanPassSoon(plan.Plan.Refusal, seen)
                || (to is null && plan.Warning is not null && WaitRules.CanRecoverSoon(seen)),
            cancellationToken
        );
        if (data is not null || move.Plan.Steps.Count == 0)
        {
            return (observation, move);
        }

        data = await CompareAsync(observation, cancellationToken);
        return (observation, LeaderTransferPlanner.Plan(to, observation, data));
    }

    /// <summary>Plans again, transfers leadership, and returns an observation with the new leader.</summary>
    /// <param name="to">The server that is to lead; null for the most current healthy voter.</param>
    public async Task<PetSetObservation> MoveAsync(
        ObservedWorkload workload,
        string? to,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        workload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        (PetSetObservation observation, LeaderTransfer move) = await PlanAsync(workload, to, cancellationToken);
        move.Plan.Refusal?.Throw(to ?? workload.Name);
        if (move.Plan.Steps.Count == 0)
        {
            if (to is null)
            {
                cluster.OnWarning?.Invoke(move.Warning!);
            }

            return observation;
        }

        ObservedPeer from = move.From!;
        ObservedPeer successor = move.To!;
        var choice = new LeaderData(observation, data!);
        ConsulPetsException? failure = null;
        try
        {
            await cluster.Agent(observation).TransferLeaderAsync(successor.Id, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId
                    is ErrorId.ConsulRequestFailed
                        or ErrorId.ConsulBusy
                        or ErrorId.PodUnreachable
                        or ErrorId.NoConsulLeader
                        or ErrorId.NotConsul
            )
        {
            // Consul can close the connection although the transfer succeeds. Only the new leader proves the result.
            failure = exception;
        }

        ObservedPeer? leader = null;
        await new ClusterWaiter(cluster.Clock, timeout)
        {
            OnWaiting = cluster.OnWaiting,
            Pause = static () => Interval,
        }.WaitAsync(
            async () =>
            {
                observation = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
                leader = observation.Consul?.Leader;

                // Consul refused, and the leader is the same. After a lost response, it can still change.
                return leader is null ? "no leader yet"
                    : leader.Id != from.Id ? null
                    : failure is { ErrorId: ErrorId.ConsulRequestFailed or ErrorId.ConsulBusy }
                        ? throw NotTransferred(failure.Message)
                    : $"{from.Name} still leads";
            },
            missing =>
                NotTransferred(
                    FormattableString.Invariant(
                        $"{(leader is null ? "no leader is known" : missing)} after {timeout.TotalSeconds:0} seconds."
                    )
                ),
            cancellationToken
        );
        if (leader!.Id != successor.Id && choice.Warning(leader) is { } warning)
        {
            cluster.OnWarning?.Invoke(warning);
        }

        return leader.Id == successor.Id || to is null
            ? observation
            : throw OtherLeader(workload.Name, leader.Name, to);

        ConsulPetsException NotTransferred(string reason) =>
            new(
                ErrorId.LeaderTransferTimedOut,
                $"Leadership of '{workload.Name}' was not transferred from '{from.Name}' to '{successor.Name}': "
                    + $"{reason}",
                Advice.Run("To check the servers' health", $"Get-ConsulAutopilot -PetSet {workload.Name}"),
                to ?? workload.Name,
                failure
            );
    }

    // It compares only what rollouts compare, and gives up soon, because a transfer can be urgent.
    private async Task<DataComparison> CompareAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        var comparer = new DataComparer(cluster);
        Fact<DataComparison> read = await ClusterConnection.ReadAsync<DataComparison>(
            async timeoutToken =>
            {
                await comparer.CompareAsync(set, timeoutToken);
                return comparer.For(set);
            },
            LongestComparison,
            cancellationToken
        );
        DataComparison result = read.Value ?? new() { Obstacle = read.Failure!.Message.TrimEnd('.') };
        if ((result.Obstacle ?? result.Waiting) is { } reason)
        {
            cluster.OnRemark?.Invoke($"The data of the servers was not compared: {reason}.");
        }

        return result;
    }

    private static ConsulPetsException OtherLeader(string set, string leader, string to) =>
        new(
            ErrorId.LeaderNotInPetSet,
            $"An election made '{leader}' the leader of '{set}' instead of '{to}'.",
            "To transfer leadership to the server that you chose, retry.",
            to
        );
}
