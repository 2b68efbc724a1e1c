using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Runs an operation in a loop: observe, decide, write one step. The state is in the cluster, so an interrupted operation continues when it is run again.
/// </summary>
internal sealed class OperationRunner(ClusterConnection cluster)
{
    private const int MostLastSteps = 4;
    private static readonly TimeSpan LongestWithdrawal = TimeSpan.FromSeconds(5);
    private readonly TimeProvider clock = cluster.Clock;

    /// <summary>Called before each step.</summary>
    public Action<OperationStep>? OnStep { get; init; }

    /// <summary>Called with each observation and its decision, for example to count the servers that are done.</summary>
    public Action<OperationObservation, OperationDecision>? OnObserved { get; init; }

    /// <param name="patience">The longest time without a step.</param>
    /// <returns>The server after which the operation has paused. Null if it is complete.</returns>
    public async Task<string?> RunAsync(PreparedRollout rollout, TimeSpan patience, CancellationToken cancellationToken)
    {
        (ObservedWorkload workload, OperationRequest operation) = (rollout.Workload, rollout.Operation);
        var writer = new OperationWriter(cluster, rollout.Template) { Saver = rollout.Checks.Saver, InPlace = rollout.InPlace };
        var operationObserver = OperationObserver.For(cluster, operation, rollout.Template, rollout.InPlace);
        string? pausedAfter = null;
        string? difference = null;
        OperationStep? previous = null;
        bool? canTransfer = null;
        long? refused = null;
        long? budgetRefused = null;
        var causes = new CauseWatch(cluster);
        var runner = new StepRunner(cluster, workload, "The operation on")
        {
            LossMessage =
                $"The operation on '{workload.Name}' lost its lock, because the API server did not respond, this computer slept, or another command took over.",
            Advice =
                "Fix the reported problem, then run the command again to continue. "
                + (
                    operation.Kind != OperationKind.Update || operation.IsProtection ? Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}")
                    : workload.Controller is null ? Advice.Run("To return to the previous revision", $"Undo-ConsulPetSet {workload.Name}")
                    : Advice.Run("To roll back, revert the commit. After the sync", $"Update-ConsulPetSet {workload.Name} -UnhealthyFirst")
                ),
        };
        if (operation.IsProtection)
        {
            await ChangeAsync(cancellationToken);
        }
        else
        {
            await runner.RunAsync(ChangeAsync, cancellationToken);
        }

        if (difference is not null)
        {
            cluster.OnWarning?.Invoke(difference);
        }

        return pausedAfter;

        async Task ChangeAsync(CancellationToken running)
        {
            try
            {
                await rollout.Checks.UnderLeaseAsync(rollout.Findings, running);
                await writer.PrepareAsync(workload, running);
                await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
                    .Watch(KubernetesResource.Pods, workload.Selector, null)
                    .Watch(KubernetesResource.Of(workload.Kind), null, $"metadata.name={workload.Name}");
                await runner.RepeatAsync(NextAsync, patience, events, running);
            }
            catch (ConsulPetsException)
            {
                await WithdrawAsync(workload, operation, writer, running);
                throw;
            }
            catch (OperationCanceledException) when (operation.InPlace && cancellationToken.IsCancellationRequested)
            {
                using var limit = new CancellationTokenSource(LongestWithdrawal);
                await WithdrawAsync(workload, operation, writer, limit.Token);
                throw;
            }
        }

        async Task<StepResult> NextAsync(CancellationToken running)
        {
            try
            {
                (OperationObservation observation, string version) = await operationObserver.ObserveAsync(workload, running);
                OperationDecision decision = OperationPlanner.Decide(operation, observation with { CanTransferLeadership = canTransfer });
                OnObserved?.Invoke(observation, decision);
                pausedAfter = decision.PausedAfter;
                if (decision.LeavesWork)
                {
                    cluster.OnWarning?.Invoke(decision.Message);
                }

                difference = SameData.Warning(observation);
                refused = decision.Refusal is null ? null : refused ?? clock.GetTimestamp();
                if (
                    decision is { Kind: OperationDecisionKind.Hold } or { Step.Kind: OperationStepKind.JoinGossip }
                    && await causes.LastingAsync(observation.Set, running) is { } cause
                    && new OperationView(operation, observation).IsPreventedBy(cause)
                )
                {
                    throw CauseWatch.Error(cause, workload, "cannot complete the operation");
                }

                return decision switch
                {
                    { Step: { } step } => await WriteAsync(step, observation, version, running),
                    { Refusal: { } refusal } when !CanPass(refusal, observation.Set) => throw refusal.ToException(workload.FullName),
                    { Kind: OperationDecisionKind.Done } => StepResult.Done,
                    _ => StepResult.Wait(decision.Message) with
                    {
                        EndsSoon = observation.Set.Pods.Any(pod => pod.Restarted?.IsWithin(InPlaceReturn.SurelyNoticed, observation.Set.Taken) == true),
                    },
                };
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.LeaderTransferUnsupported)
            {
                canTransfer = false;
                return await NextAsync(running);
            }
            catch (ConsulPetsException exception) when (IsTemporary(exception, operation))
            {
                return StepResult.Wait(exception.Message);
            }
        }

        bool CanPass(PlanRefusal refusal, PetSetObservation set) =>
            WaitRules.CanPassSoon(refusal, set) && clock.GetElapsedTime(refused!.Value) < PetSetObserver.LongestRecovery;

        // A short timeout shortens the wait, because scripts expect DisruptionBudgetExceeded and not WaitTimedOut.
        bool WaitsForBudget(PetSetObservation set)
        {
            budgetRefused ??= clock.GetTimestamp();
            TimeSpan waited = clock.GetElapsedTime(budgetRefused.Value);
            return WaitRules.BudgetCanLag(set) && waited < WaitRules.LongestBudgetLag && waited < patience / 2;
        }

        async Task<StepResult> WriteAsync(OperationStep step, OperationObservation observation, string version, CancellationToken running)
        {
            OnStep?.Invoke(step);
            try
            {
                if (!await writer.WriteAsync(step, observation, version, running))
                {
                    return StepResult.Wait("checking the set again because it changed");
                }
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && WaitsForBudget(observation.Set))
            {
                return StepResult.Wait(exception.Message);
            }
            catch (ConsulPetsException exception)
            {
                if (!rollout.InPlace.FallBack(step, exception))
                {
                    throw;
                }

                return StepResult.Wait(exception.Message);
            }

            cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
            if (IsRepeated(step, previous))
            {
                // The same step again is no progress, because something reverts it.
                return StepResult.Wait(step.Description);
            }

            previous = step;
            budgetRefused = null;
            causes.Reset();
            if (step.Kind != OperationStepKind.ReleaseOperation)
            {
                return StepResult.Written;
            }

            await writer.CleanUpAsync(workload, running);
            return StepResult.Done;
        }
    }

    private static bool IsRepeated(OperationStep step, OperationStep? last) =>
        last is not null && (step.Kind, step.Target, step.Id, step.Uid, step.Number) == (last.Kind, last.Target, last.Id, last.Uid, last.Number);

    // Restores Autopilot's setting, or removes the state of a refused restart that would block the command that fixes the problem.
    private async Task WithdrawAsync(ObservedWorkload workload, OperationRequest operation, OperationWriter writer, CancellationToken cancellationToken)
    {
        if (operation.Pets is not { Count: > 0 } && !operation.InPlace)
        {
            return;
        }

        try
        {
            var observer = new OperationObserver(cluster, operation.Kind);
            for (int attempt = 0; attempt < MostLastSteps; attempt++)
            {
                (OperationObservation observation, string version) = await observer.ObserveAsync(workload, cancellationToken);
                if (OperationPlanner.Cancellation(operation, observation) is not { } step)
                {
                    return;
                }

                if (await writer.WriteAsync(step, observation, version, cancellationToken))
                {
                    cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
                }
            }
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            // The user needs the error that ended the run. The same command can remove the annotation later.
            cluster.OnDetail?.Invoke($"{workload.FullName}: cannot withdraw the operation: {exception.Message}");
        }
    }

    // Returns whether a retry can succeed. A disruption budget fails a restart by name, because the budget can be waiting for that very server.
    private static bool IsTemporary(ConsulPetsException exception, OperationRequest operation) =>
        exception.IsTemporary
        || exception.ErrorId is ErrorId.KubernetesConflict or ErrorId.KubernetesNotFound
        || (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && operation.Pets is not { Count: > 0 });
}
