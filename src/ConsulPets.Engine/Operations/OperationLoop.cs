using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Repeats the steps of an operation: observe, decide, write. The state is in the cluster, so an interrupted operation
/// continues when it is run again.
/// </summary>
/// <param name="timeout">The longest time without a step.</param>
internal sealed class OperationLoop(ClusterConnection cluster, PreparedRollout rollout, TimeSpan timeout)
{
    private const int MostLastSteps = 6;
    private static readonly TimeSpan LongestCancellation = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestBlindWait = TimeSpan.FromSeconds(3);
    private static readonly StepResult Outdated = StepResult.Wait("checking the set again because it changed");

    private readonly ObservedWorkload workload = rollout.Workload;
    private readonly OperationRequest operation = rollout.Operation;
    private readonly OperationWriter writer = new(cluster, rollout.Template)
    {
        Saver = rollout.Checks.Saver,
        InPlace = rollout.InPlace,
    };
    private readonly OperationObserver observer = OperationObserver.For(
        cluster,
        rollout.Operation,
        rollout.Template,
        rollout.InPlace,
        rollout.Comparer,
        rollout.History
    );
    private readonly CauseWatch causes = new(cluster);
    private readonly List<StepOutcome> outcomes = [];
    private OperationView? firstView;
    private bool isReadyForRelease;
    private bool? canTransfer;
    private long? refused;
    private long? budgetRefused;

    /// <inheritdoc cref="OperationRunner.OnStep"/>
    public Action<OperationStep>? OnStep { get; init; }

    /// <inheritdoc cref="OperationRunner.OnObserved"/>
    public Action<OperationObservation, OperationDecision>? OnObserved { get; init; }

    /// <summary>Runs while the operation is still recorded, so that the run after a killed one repeats it.</summary>
    public Func<CancellationToken, Task>? BeforeRelease { get; init; }

    /// <summary>The planner's latest decision.</summary>
    public OperationDecision? Decision { get; private set; }

    /// <summary>What was still wrong with the servers in the latest observation. Null if nothing.</summary>
    public string? Warning { get; private set; }

    public static StepRunner Steps(ClusterConnection cluster, PreparedRollout rollout) =>
        new(cluster, rollout.Workload, "The operation on")
        {
            LossMessage =
                $"The operation on '{rollout.Workload.Name}' lost its lock, "
                + "because the API server did not respond, this computer slept, or another command took over.",
            Advice =
                "Fix the reported problem, then run the command again to continue. "
                + HarmfulChange.Return(rollout.Workload, rollout.Operation),
        };

    /// <param name="running">Ends with the Lease, which the caller holds, or with Ctrl-C.</param>
    /// <param name="stopping">Ends only with Ctrl-C.</param>
    public async Task RunAsync(CancellationToken running, CancellationToken stopping)
    {
        try
        {
            await rollout.Checks.UnderLeaseAsync(rollout.Findings, running);
            await writer.PrepareAsync(workload, running);
            await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
                .Watch(KubernetesResource.Pods, workload.Selector, null)
                .Watch(KubernetesResource.Of(workload.Kind), null, $"metadata.name={workload.Name}");
            await Steps(cluster, rollout).RepeatAsync(TryNextAsync, timeout, events, running);
        }
        catch (ConsulPetsException)
        {
            await CancelAsync(running);
            throw;
        }
        catch (OperationCanceledException) when (operation.InPlace && stopping.IsCancellationRequested)
        {
            using var timeoutSource = new CancellationTokenSource(LongestCancellation);
            await CancelAsync(timeoutSource.Token);
            throw;
        }
    }

    private async Task<StepResult> TryNextAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await NextAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.LeaderTransferUnsupported)
        {
            canTransfer = false;
            return await TryNextAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (IsTemporary(exception))
        {
            return StepResult.Wait(exception.Message);
        }
    }

    private async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        (OperationObservation observation, string version) = await observer.ObserveAsync(workload, cancellationToken);
        observation = observation with
        {
            CanTransferLeadership = canTransfer,
            Outcomes = [.. outcomes],
            Services = rollout.Observation.Services,
        };
        OperationDecision decision = Decision = OperationPlanner.Decide(operation, observation);
        OnObserved?.Invoke(observation, decision);
        UpdateWarning(observation);
        refused = decision.Refusal is null ? null : refused ?? cluster.Clock.GetTimestamp();
        if (decision.LeavesWork)
        {
            cluster.OnWarning?.Invoke(decision.Message);
        }

        if (decision is { Kind: OperationDecisionKind.Hold } or { Step.Kind: OperationStepKind.JoinGossip })
        {
            await EndIfPreventedAsync(observation, cancellationToken);
        }

        PetSetObservation set = observation.Set;
        return decision switch
        {
            { Step: { } step } => await WriteAsync(step, observation, version, cancellationToken),
            { Refusal: { } refusal } when !CanPass(refusal, set) => throw refusal.ToException(workload.FullName),
            { Kind: OperationDecisionKind.Done } => StepResult.Done,
            _ => await WaitAsync(decision, observation, cancellationToken),
        };
    }

    private void UpdateWarning(OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        firstView ??= view;

        // They form one warning, because the first warning can end the script.
        string?[] warnings =
        [
            SameData.Warning(observation),
            EmptyReturn.Warning(firstView, view),
            .. ServiceExit.Warnings(observation),
        ];
        string text = string.Join(' ', warnings.OfType<string>());
        Warning = text.Length == 0 ? null : text;
    }

    private async Task<StepResult> WaitAsync(
        OperationDecision hold,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        // A large server loads its data for many seconds. One request shows the end of that, and an observation needs
        // twenty.
        if (InPlaceReturn.Loading(observation) is { } loading)
        {
            await new ClusterWaiter(cluster.Clock, LongestBlindWait)
            {
                Pause = static () => TimeSpan.FromMilliseconds(200),
            }.TryWaitAsync(
                async () =>
                    await cluster.ReadOptionalAsync(
                        timeoutToken => cluster.Agent(workload, loading).RaftAddressesAsync(timeoutToken),
                        cancellationToken
                    )
                        is null
                        ? hold.Message
                        : null,
                cancellationToken
            );
        }

        return StepResult.Wait(hold.Message) with
        {
            EndsSoon = hold.Gate == OperationGate.Service || InPlaceReturn.IsExpected(observation),
        };
    }

    private async Task<StepResult> WriteAsync(
        OperationStep step,
        OperationObservation observation,
        string version,
        CancellationToken cancellationToken
    )
    {
        if (step.Kind == OperationStepKind.ReleaseOperation && BeforeRelease is not null && !isReadyForRelease)
        {
            // This can take longer than the timeout of a step, so it counts as a step itself.
            await BeforeRelease(cancellationToken);
            isReadyForRelease = true;
            return StepResult.Written;
        }

        OnStep?.Invoke(step);

        // A failure of this write says nothing about the way of the step.
        if (!await writer.BeginAsync(step, observation, version, cancellationToken))
        {
            return Outdated;
        }

        var view = new OperationView(operation, observation);
        var outcome = new StepOutcome(step);
        try
        {
            if (!await writer.CompleteAsync(step, observation, cancellationToken))
            {
                return Outdated;
            }

            cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && WaitsForBudget(observation.Set))
        {
            return StepResult.Wait(exception.Message);
        }
        catch (ConsulPetsException exception) when (FailedSteps.HasAnswer(view, new(step, exception.ErrorId)))
        {
            // Consul quotes the setting that it rejects.
            outcome = new(step, exception.ErrorId, SecretPatterns.Hide(exception.Message));
            if (FailedSteps.FallbackFor(view, outcome) is { } fallback)
            {
                (fallback.IsWarning ? cluster.OnWarning : cluster.OnRemark)?.Invoke($"{fallback}");
            }

            cluster.OnDetail?.Invoke($"cannot {step.Description}: {outcome.Message}");
        }

        // The same step again is no progress, because something reverts it.
        if (outcomes is [.., var last] && last.Error == outcome.Error && IsSame(step, last.Step))
        {
            return StepResult.Wait(outcome.Error is null ? step.Description : outcome.Message);
        }

        outcomes.Add(outcome with { Time = cluster.Clock.GetUtcNow() });
        budgetRefused = null;
        causes.Reset();
        if (step.Kind != OperationStepKind.ReleaseOperation)
        {
            return StepResult.Written;
        }

        await writer.CleanUpAsync(workload, cancellationToken);
        return StepResult.Done;
    }

    private async Task EndIfPreventedAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        if (
            await causes.LastingAsync(observation.Set, cancellationToken) is { } cause
            && new OperationView(operation, observation).IsPreventedBy(cause)
        )
        {
            throw CauseWatch.Error(cause, workload, "cannot complete the operation");
        }
    }

    // Restores Autopilot's setting, or removes the state of a refused restart that would block the command that fixes
    // the problem.
    private async Task CancelAsync(CancellationToken cancellationToken)
    {
        if (operation.Pets is not { Count: > 0 } && !operation.InPlace)
        {
            return;
        }

        try
        {
            var plain = new OperationObserver(cluster, operation.Kind);
            for (int attempt = 0; attempt < MostLastSteps; attempt++)
            {
                (OperationObservation observation, string version) = await plain.ObserveAsync(
                    workload,
                    cancellationToken
                );
                observation = observation with { Outcomes = [.. outcomes] };
                if (OperationPlanner.Cancellation(operation, observation) is not { } step)
                {
                    return;
                }

                await WriteCancellationAsync(step, observation, version, cancellationToken);
            }
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            // The user needs the error that ended the run. The same command can remove the annotation later.
            cluster.OnDetail?.Invoke($"{workload.FullName}: cannot cancel the operation: {exception.Message}");
        }
    }

    private async Task WriteCancellationAsync(
        OperationStep step,
        OperationObservation observation,
        string version,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (
                await writer.BeginAsync(step, observation, version, cancellationToken)
                && await writer.CompleteAsync(step, observation, cancellationToken)
            )
            {
                cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
            }
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.AdmissionWouldRestart)
        {
            // A Pod that cannot be patched must not keep Autopilot's setting from being restored.
            outcomes.Add(new StepOutcome(step, exception.ErrorId, exception.Message));
        }
    }

    private bool CanPass(PlanRefusal refusal, PetSetObservation set) =>
        WaitRules.CanPassSoon(refusal, set)
        && cluster.Clock.GetElapsedTime(refused!.Value) < PetSetObserver.LongestRecovery;

    // A short timeout shortens the wait, because scripts expect DisruptionBudgetExceeded and not WaitTimedOut.
    private bool WaitsForBudget(PetSetObservation set)
    {
        budgetRefused ??= cluster.Clock.GetTimestamp();
        TimeSpan waited = cluster.Clock.GetElapsedTime(budgetRefused.Value);
        return WaitRules.BudgetCanLag(set) && waited < WaitRules.LongestBudgetLag && waited < timeout / 2;
    }

    // Returns whether a retry can succeed. A disruption budget fails a restart by name, because the budget can be
    // waiting for that very server.
    private bool IsTemporary(ConsulPetsException exception) =>
        exception.IsTemporary
        || exception.ErrorId is ErrorId.KubernetesConflict or ErrorId.KubernetesNotFound
        || (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && operation.Pets is not { Count: > 0 });

    private static bool IsSame(OperationStep step, OperationStep last) =>
        (step.Kind, step.Target, step.Id, step.Uid, step.Number)
        == (last.Kind, last.Target, last.Id, last.Uid, last.Number);
}
