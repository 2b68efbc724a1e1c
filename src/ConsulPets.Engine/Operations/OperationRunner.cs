using ConsulPets.Agents;
using ConsulPets.Engine.Agents;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Runs a confirmed operation under the set's Lease. If a server rejects a reload or a resize, or is harmed by it, the
/// change is rolled back automatically.
/// </summary>
/// <param name="preparer">
/// The preparer of the rollout. It repeats the checks of an outdated plan, and prepares the rollback.
/// </param>
internal sealed class OperationRunner(ClusterConnection cluster, RolloutPreparer preparer)
{
    /// <summary>Called before each step.</summary>
    public Action<OperationStep>? OnStep { get; init; }

    /// <summary>
    /// Called with each observation and its decision, for example to count the servers that are done.
    /// </summary>
    public Action<OperationObservation, OperationDecision>? OnObserved { get; init; }

    /// <summary>Receives what a run that fails or was stopped has not restored.</summary>
    public Action<string>? OnFailureWarning { get; init; }

    /// <param name="timeout">The longest time without a step.</param>
    /// <returns>The server after which the operation has paused. Null if it is complete.</returns>
    public async Task<string?> RunAsync(PreparedRollout rollout, TimeSpan timeout, CancellationToken cancellationToken)
    {
        OperationLoop? loop = null;
        var reconnector = new AgentReconnector(cluster, rollout.Workload, rollout.Observation.Set);
        var borrowed = new BorrowedSettingsTracker(cluster, rollout.Workload);
        try
        {
            await OperationLoop.CreateStepRunner(cluster, rollout).RunAsync(ChangeAsync, cancellationToken);
        }
        catch
        {
            Warn(OnFailureWarning, await borrowed.GetWarningsAsync(hasFailed: true));
            throw;
        }

        // A warning can end the script, so it follows the release of the Lease.
        Warn(cluster.OnWarning, [loop!.Warning, .. await borrowed.GetWarningsAsync(hasFailed: false)]);
        reconnector.Report();
        return loop.Decision!.PausedAfter;

        async Task ChangeAsync(CancellationToken leaseToken)
        {
            PreparedRollout confirmedRollout = await preparer.RefreshAsync(rollout, leaseToken);
            OperationRequest operation = confirmedRollout.Operation;
            bool shouldReconnect =
                !operation.NoWait && AgentRules.CanLoseAgents(operation.Kind, confirmedRollout.Observation.Set);
            loop = new OperationLoop(cluster, confirmedRollout, timeout, borrowed)
            {
                OnStep = OnStep,
                OnObserved = OnObserved,
                OnFirstLeader = shouldReconnect ? reconnector.JoinEarlyAsync : null,
                BeforeRelease = shouldReconnect ? reconnector.RunAsync : null,
            };
            try
            {
                await loop.RunAsync(leaseToken, cancellationToken);
            }
            catch (ConsulPetsException failure) when (FindRollback(loop.Decision, failure) is { } automaticRollback)
            {
                throw await RollBackAsync(
                    confirmedRollout.Workload,
                    automaticRollback,
                    failure,
                    timeout,
                    borrowed,
                    leaseToken,
                    cancellationToken
                );
            }
            finally
            {
                // The error does not always show this, for example if the Lease is lost during a rollback.
                borrowed.HasLostLease = RequestPrecondition.FindRefusal() is { ErrorId: ErrorId.LeaseLost };
            }

            // A run that pauses after its canary, or that repairs a server for another operation, releases nothing.
            if (shouldReconnect)
            {
                await reconnector.RunAsync(leaseToken);
            }
        }
    }

    // They form one warning, because the first warning can end the script.
    private static void Warn(Action<string>? onWarning, IEnumerable<string?> warnings)
    {
        string text = string.Join('\n', warnings.OfType<string>());
        if (text.Length > 0)
        {
            onWarning?.Invoke(text);
        }
    }

    // The rollback of a decision applies only if that decision has caused the failure, with a refusal or a wait.
    private static AutomaticRollback? FindRollback(OperationDecision? decision, ConsulPetsException failure)
    {
        if (decision is null)
        {
            return null;
        }

        ErrorId expectedError = decision.Refusal?.ErrorId ?? ErrorId.WaitTimedOut;
        return failure.ErrorId == expectedError ? decision.Rollback : null;
    }

    // Returns the error that ends the command.
    private async Task<ConsulPetsException> RollBackAsync(
        ObservedWorkload workload,
        AutomaticRollback automaticRollback,
        ConsulPetsException failure,
        TimeSpan timeout,
        BorrowedSettingsTracker borrowed,
        CancellationToken leaseToken,
        CancellationToken userToken
    )
    {
        string result = "The command has taken the change back.";
        Advice advice = automaticRollback.Advice;
        try
        {
            cluster.OnWaiting?.Invoke($"taking the change of {automaticRollback.Server} back");
            PreparedRollout undoRollout = await preparer.PrepareRollbackAsync(workload, automaticRollback, leaseToken);

            // With -WarningAction Stop, a warning would end the command in the middle of the rollback.
            ClusterConnection quietCluster = cluster with { OnWarning = cluster.OnInformation };
            var loop = new OperationLoop(quietCluster, undoRollout, timeout, borrowed) { OnStep = OnStep };
            await loop.RunAsync(leaseToken, userToken);
        }
        catch (ConsulPetsException rollbackError)
        {
            result = $"The command could not take all of the change back: {rollbackError.Message}";
            advice =
                rollbackError.ErrorId == ErrorId.ChangeRejected
                    ? Advice.Run(
                        "To complete the rollback with a new Pod",
                        $"Undo-ConsulPetSet {workload.Name} -ReplacePods"
                    )
                    : Advice.Run("To complete the rollback", new Suggestion.Undo().ToCommand(workload.Name));
        }

        return new ConsulPetsException(failure.ErrorId, $"{failure.Message} {result}", advice, failure.Target, failure)
        {
            HasCause = true,
        };
    }
}
