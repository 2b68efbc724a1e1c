using ConsulPets.Agents;
using ConsulPets.Engine.Agents;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Runs a confirmed operation under the set's Lease. If a server rejects a reload or a resize, or is harmed by it, the
/// change is taken back.
/// </summary>
internal sealed class OperationRunner(ClusterConnection cluster)
{
    /// <summary>Called before each step.</summary>
    public Action<OperationStep>? OnStep { get; init; }

    /// <summary>
    /// Called with each observation and its decision, for example to count the servers that are done.
    /// </summary>
    public Action<OperationObservation, OperationDecision>? OnObserved { get; init; }

    /// <param name="timeout">The longest time without a step.</param>
    /// <returns>The server after which the operation has paused. Null if it is complete.</returns>
    public async Task<string?> RunAsync(PreparedRollout rollout, TimeSpan timeout, CancellationToken cancellationToken)
    {
        OperationLoop? loop = null;
        var agents = new AgentReconnector(cluster, rollout.Workload, rollout.Observation.Set);
        await (
            rollout.Operation.Purpose == RunPurpose.Protection
                ? ChangeAsync(cancellationToken)
                : OperationLoop.Steps(cluster, rollout).RunAsync(ChangeAsync, cancellationToken)
        );

        // A warning can end the script, so it follows the release of the Lease.
        agents.Report();
        if (loop!.Warning is { } warning)
        {
            cluster.OnWarning?.Invoke(warning);
        }

        return loop.Decision!.PausedAfter;

        async Task ChangeAsync(CancellationToken running)
        {
            PreparedRollout current = await rollout.ConfirmAsync(running);
            OperationRequest operation = current.Operation;
            bool reconnects = !operation.NoWait && AgentRules.CanLoseAgents(operation.Kind, current.Observation.Set);
            loop = new OperationLoop(cluster, current, timeout)
            {
                OnStep = OnStep,
                OnObserved = OnObserved,
                BeforeRelease = reconnects ? agents.RunAsync : null,
            };
            try
            {
                await loop.RunAsync(running, cancellationToken);
            }
            catch (ConsulPetsException failure)
                when (loop.Decision is { TakeBack: { } back } last
                    && failure.ErrorId == (last.Refusal?.ErrorId ?? ErrorId.WaitTimedOut)
                )
            {
                throw await TakeBackAsync(current, back, failure, timeout, running, cancellationToken);
            }

            // A run that pauses after its canary, or that repairs a server for another operation, releases nothing.
            if (reconnects)
            {
                await agents.RunAsync(running);
            }
        }
    }

    // Returns the error that ends the command.
    private async Task<ConsulPetsException> TakeBackAsync(
        PreparedRollout failed,
        TakeBack back,
        ConsulPetsException failure,
        TimeSpan timeout,
        CancellationToken running,
        CancellationToken stopping
    )
    {
        (string result, Advice advice) = ("The command has taken the change back.", back.Advice);
        try
        {
            cluster.OnWaiting?.Invoke($"taking the change of {back.Server} back");
            PreparedRollout rollback = await failed.TakeBackAsync(back, running);
            await new OperationLoop(cluster, rollback, timeout) { OnStep = OnStep }.RunAsync(running, stopping);
        }
        catch (ConsulPetsException problem)
        {
            result = $"The command could not take all of the change back: {problem.Message}";
            advice =
                problem.ErrorId == ErrorId.ChangeRejected
                    ? Advice.Run(
                        "To complete the rollback with a new Pod",
                        $"Undo-ConsulPetSet {failed.Workload.Name} -ReplacePods"
                    )
                    : Advice.Run("To complete the rollback", new Suggestion.Undo().For(failed.Workload.Name));
        }

        return new ConsulPetsException(failure.ErrorId, $"{failure.Message} {result}", advice, failure.Target, failure)
        {
            HasCause = true,
        };
    }
}
