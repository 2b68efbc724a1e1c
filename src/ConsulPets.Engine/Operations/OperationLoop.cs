using ConsulPets.Agents;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Repeats the steps of an operation: observe, decide, write. The state is in the cluster, so an interrupted operation
/// continues when it is run again.
/// </summary>
/// <param name="timeout">The longest time without a step.</param>
internal sealed class OperationLoop(
    ClusterConnection cluster,
    PreparedRollout rollout,
    TimeSpan timeout,
    BorrowedSettingsTracker borrowed
)
{
    private const int MaxCancellationSteps = 7;
    private static readonly TimeSpan CancellationTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LoadingPollTimeout = TimeSpan.FromSeconds(3);
    private static readonly StepResult ObserveAgain = StepResult.Wait("checking the set again because it changed");

    private readonly ObservedWorkload workload = rollout.Workload;
    private readonly OperationRequest operation = rollout.Operation;
    private readonly OperationWriter writer = new(cluster, rollout.Template)
    {
        Saver = rollout.Checks.Saver,
        InPlace = rollout.InPlace,
    };
    private readonly OperationObserver observer = OperationObserver.Create(
        cluster,
        rollout.Operation,
        rollout.Template,
        rollout.InPlace,
        rollout.Comparer,
        rollout.History
    );
    private readonly CauseWatch causeWatch = new(cluster);
    private readonly SelectorWatch selectorWatch = new(cluster, rollout.Workload);
    private readonly ProbeReminder probeReminder = new(cluster, rollout.Workload);
    private readonly List<StepOutcome> outcomes = [];
    private OperationView? firstView;
    private LeaderDiagnosis? leaderDiagnosis;
    private bool isReadyForRelease;
    private bool hasSeenFirstLeader;
    private bool? canTransferLeadership;
    private long? refusedSince;
    private long? budgetRefusedSince;

    /// <inheritdoc cref="OperationRunner.OnStep"/>
    public Action<OperationStep>? OnStep { get; init; }

    /// <inheritdoc cref="OperationRunner.OnObserved"/>
    public Action<OperationObservation, OperationDecision>? OnObserved { get; init; }

    /// <summary>Runs while the operation is still recorded, so that the run after a killed one repeats it.</summary>
    public Func<CancellationToken, Task>? BeforeRelease { get; init; }

    /// <summary>Runs once, when a resume has a leader and more servers to start.</summary>
    public Func<CancellationToken, Task>? OnFirstLeader { get; init; }

    /// <summary>The planner's latest decision.</summary>
    public OperationDecision? Decision { get; private set; }

    /// <summary>What was still wrong with the servers in the latest observation. Null if nothing.</summary>
    public string? Warning { get; private set; }

    public static StepRunner CreateStepRunner(ClusterConnection cluster, PreparedRollout rollout) =>
        new(cluster, rollout.Workload, "The operation on")
        {
            LossMessage =
                $"The operation on '{rollout.Workload.Name}' lost its lock, "
                + "because the API server did not respond, this computer slept, or another command took over.",
            Advice = HarmfulChange.GetTimeoutAdvice(rollout.View),
        };

    /// <param name="leaseToken">Canceled when the caller's Lease is lost, or by Ctrl-C.</param>
    /// <param name="userToken">Canceled only by Ctrl-C.</param>
    public async Task RunAsync(CancellationToken leaseToken, CancellationToken userToken)
    {
        try
        {
            await using IAsyncDisposable? watch = rollout.Observation.Services is { Leavable.Count: > 0 }
                ? selectorWatch.Start(leaseToken)
                : null;
            await rollout.Checks.RunUnderLeaseAsync(rollout.Findings, leaseToken);
            await writer.PrepareAsync(workload, leaseToken);
            await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace)
                .Watch(KubernetesResource.Pods, workload.Selector, null)
                .Watch(KubernetesResource.FromKind(workload.Kind), null, $"metadata.name={workload.Name}");
            await CreateStepRunner(cluster, rollout).RepeatAsync(TryRunNextStepAsync, timeout, events, leaseToken);
        }
        catch (ConsulPetsException exception)
        {
            await CancelAsync(leaseToken);

            // Another run would wait just as long for a leader that cannot come.
            bool isPlainTimeout = exception is { ErrorId: ErrorId.WaitTimedOut, HasCause: false };
            if (isPlainTimeout && leaderDiagnosis is { Loss: not LeaderLoss.Election })
            {
                Advice advice = leaderDiagnosis.ToRefusal(workload).Advice;
                throw new ConsulPetsException(exception.ErrorId, exception.Message, advice, exception.Target);
            }

            throw;
        }
        catch (OperationCanceledException) when (operation.InPlace && userToken.IsCancellationRequested)
        {
            using var timeoutSource = new CancellationTokenSource(CancellationTimeout, Deadline.Clock);
            await CancelAsync(timeoutSource.Token);
            throw;
        }
    }

    private async Task<StepResult> TryRunNextStepAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await RunNextStepAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.LeaderTransferUnsupported)
        {
            canTransferLeadership = false;
            return await TryRunNextStepAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (IsTemporary(exception))
        {
            return StepResult.Wait(exception.Message);
        }
    }

    private async Task<StepResult> RunNextStepAsync(CancellationToken cancellationToken)
    {
        (OperationObservation observation, string resourceVersion) = await observer.ObserveAsync(
            workload,
            cancellationToken
        );
        if (
            OnFirstLeader is not null
            && !hasSeenFirstLeader
            && AgentRules.CanJoinEarly(observation.Set, observation.State)
        )
        {
            hasSeenFirstLeader = true;
            await OnFirstLeader(cancellationToken);
            return StepResult.Written;
        }

        outcomes.AddRange(selectorWatch.TakeOutcomes());
        observation = observation with
        {
            CanTransferLeadership = canTransferLeadership,
            Outcomes = [.. outcomes],
            Services = rollout.Observation.Services,
        };
        OperationDecision decision = OperationPlanner.Decide(operation, observation);
        Decision = decision;
        leaderDiagnosis =
            decision.Precondition == PreconditionKind.KnownState ? LeaderDiagnosis.Diagnose(observation.Set) : null;
        borrowed.Record(observation);
        OnObserved?.Invoke(observation, decision);
        UpdateWarning(observation);
        if (decision.Refusal is null)
        {
            refusedSince = null;
        }
        else
        {
            refusedSince ??= cluster.Clock.GetTimestamp();
        }

        if (decision.HasWorkLeft)
        {
            cluster.OnWarning?.Invoke(decision.Message);
        }

        if (decision is { Kind: OperationDecisionKind.Wait } or { Step.Kind: OperationStepKind.JoinGossip })
        {
            await ThrowIfBlockedAsync(observation, cancellationToken);
        }

        if (decision.Step is { } step)
        {
            return await WriteAsync(step, observation, resourceVersion, cancellationToken);
        }

        if (decision.Refusal is { } refusal && !ShouldRetryRefusal(refusal, observation.Set))
        {
            throw refusal.ToException(workload.FullName);
        }

        if (decision.Kind == OperationDecisionKind.Done)
        {
            return StepResult.Done;
        }

        return await WaitAsync(decision, observation, cancellationToken);
    }

    private void UpdateWarning(OperationObservation observation)
    {
        var view = new OperationView(operation, observation);
        firstView ??= view;

        // They form one warning, because the first warning can end the script.
        string?[] warnings =
        [
            DataPrecondition.FindWarning(observation),
            WipedVolumePrecondition.FindWarning(firstView, view),
            .. ServiceMembership.GetWarnings(observation),
        ];
        string text = string.Join(' ', warnings.OfType<string>());
        Warning = text.Length == 0 ? null : text;
    }

    private async Task<StepResult> WaitAsync(
        OperationDecision decision,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        // A large server loads its data for many seconds. One request shows the end of that, and an observation needs
        // twenty.
        if (InPlaceRestartPrecondition.FindStartingPod(observation) is { } loadingPod)
        {
            var waiter = new ClusterWaiter(cluster.Clock, LoadingPollTimeout)
            {
                PollInterval = static () => TimeSpan.FromMilliseconds(200),
            };
            await waiter.TryWaitAsync(
                async () =>
                {
                    IReadOnlyList<string>? peerAddresses = await cluster.ReadOptionalAsync(
                        timeoutToken => cluster.Agent(workload, loadingPod).ReadRaftAddressesAsync(timeoutToken),
                        cancellationToken
                    );
                    return peerAddresses is null ? decision.Message : null;
                },
                cancellationToken
            );
        }

        if (InPlaceRestartPrecondition.FindUnprobedPod(observation) is { } unprobedPod)
        {
            await probeReminder.RemindAsync(unprobedPod, cancellationToken);
        }

        return StepResult.Wait(decision.Message) with
        {
            EndsSoon =
                decision.Precondition == PreconditionKind.Service
                || InPlaceRestartPrecondition.IsServerAboutToReturn(observation),
        };
    }

    private async Task<StepResult> WriteAsync(
        OperationStep step,
        OperationObservation observation,
        string resourceVersion,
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

        var view = new OperationView(operation, observation);
        string server = view.Set.Pods.FirstOrDefault(pod => pod.DataClaim == step.Target)?.Name ?? step.Target;
        var precondition = new StopPrecondition(cluster, observer, view, server);
        await rollout.Checks.RunBeforeStepAsync(view, step, cancellationToken);
        OnStep?.Invoke(step);

        // A failure of this write does not show whether the step's update method works, so it causes no fallback.
        if (!await writer.BeginAsync(step, observation, resourceVersion, CanStopServerAsync, cancellationToken))
        {
            return ObserveAgain;
        }

        var outcome = new StepOutcome(step);
        try
        {
            if (!await writer.CompleteAsync(step, observation, CanStopServerAsync, cancellationToken))
            {
                return ObserveAgain;
            }

            cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && ShouldWaitForBudget(observation.Set))
        {
            return StepResult.Wait(exception.Message);
        }
        catch (ConsulPetsException exception)
            when (FailedSteps.CanHandle(view, new StepOutcome(step, exception.ErrorId)))
        {
            // Consul quotes the setting that it rejects.
            outcome = new StepOutcome(step, exception.ErrorId, SecretPatterns.Hide(exception.Message));
            if (FailedSteps.FindFallback(view, outcome) is { } fallback)
            {
                cluster.OnWarning?.Invoke($"{fallback}");
            }

            cluster.OnVerbose?.Invoke($"cannot {step.Description}: {outcome.Message}");
        }

        borrowed.Record(outcome);

        // A repeated step does not count as progress, because something reverts it.
        if (
            outcomes is [.., var lastOutcome]
            && lastOutcome.Error == outcome.Error
            && IsSameStep(step, lastOutcome.Step)
        )
        {
            return StepResult.Wait(outcome.Error is null ? step.Description : outcome.Message);
        }

        outcomes.Add(outcome with { Time = cluster.Clock.GetUtcNow() });
        budgetRefusedSince = null;
        causeWatch.Reset();
        if (step.Kind != OperationStepKind.ReleaseOperation)
        {
            return StepResult.Written;
        }

        await writer.CleanUpAsync(workload, cancellationToken);
        return StepResult.Done;

        async Task<bool> CanStopServerAsync(CancellationToken token) =>
            await precondition.HoldsAsync(token) && selectorWatch.AllowsStop;
    }

    private async Task ThrowIfBlockedAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        Cause? cause = await causeWatch.FindPersistentCauseAsync(observation.Set, cancellationToken);
        if (cause is not null && new OperationView(operation, observation).IsPreventedBy(cause))
        {
            throw CauseWatch.CreateError(cause, workload, "cannot complete the operation");
        }
    }

    // Restores Autopilot's setting, or removes the state of a refused restart that would block the command that fixes
    // the problem.
    private async Task CancelAsync(CancellationToken cancellationToken)
    {
        if (operation.NamedServers is not { Count: > 0 } && !operation.InPlace)
        {
            return;
        }

        try
        {
            await RestoreSelectorsAsync(cancellationToken);
            var basicObserver = new OperationObserver(cluster, operation.Kind);
            for (int attempt = 0; attempt < MaxCancellationSteps; attempt++)
            {
                (OperationObservation observation, string resourceVersion) = await basicObserver.ObserveAsync(
                    workload,
                    cancellationToken
                );
                observation = observation with { Outcomes = [.. outcomes] };
                borrowed.Record(observation);
                if (OperationPlanner.FindCancellationStep(operation, observation) is not { } step)
                {
                    return;
                }

                await WriteCancellationAsync(step, async () =>
                    await writer.BeginAsync(step, observation, resourceVersion, ForbidStopAsync, cancellationToken)
                    && await writer.CompleteAsync(step, observation, ForbidStopAsync, cancellationToken)
                );
            }
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            // The user needs the error that ended the run. The same command can remove the annotation later.
            cluster.OnVerbose?.Invoke($"{workload.FullName}: cannot cancel the operation: {exception.Message}");
        }

        // No step of a cancellation stops a server.
        static Task<bool> ForbidStopAsync(CancellationToken _) => Task.FromResult(false);
    }

    // This needs no observation, which can fail or wait for a frozen server.
    private async Task RestoreSelectorsAsync(CancellationToken cancellationToken)
    {
        if (new TemporarySelectorReader(cluster, workload).Written is [var selector, ..])
        {
            await WriteCancellationAsync(ServiceMembership.CreateRestoreStep(selector), () =>
                new ClientServices(cluster, workload).RestoreSelectorAsync(selector, cancellationToken)
            );
        }
    }

    private async Task WriteCancellationAsync(OperationStep step, Func<Task<bool>> write)
    {
        try
        {
            if (await write())
            {
                borrowed.Record(new StepOutcome(step));
                cluster.OnWritten?.Invoke($"{step.Kind} {step.Target}");
            }
        }
        catch (ConsulPetsException exception)
        {
            outcomes.Add(new StepOutcome(step, exception.ErrorId, exception.Message));
            borrowed.Record(outcomes[^1]);
            cluster.OnVerbose?.Invoke($"cannot {step.Description}: {exception.Message}");
        }
    }

    private bool ShouldRetryRefusal(PlanRefusal refusal, PetSetObservation set) =>
        WaitRules.IsTransientRefusal(refusal, set)
        && cluster.Clock.GetElapsedTime(refusedSince!.Value) < PetSetObserver.RecoveryTimeout;

    private bool ShouldWaitForBudget(PetSetObservation set)
    {
        budgetRefusedSince ??= cluster.Clock.GetTimestamp();
        TimeSpan waitTime = cluster.Clock.GetElapsedTime(budgetRefusedSince.Value);
        return WaitRules.BudgetCanLag(set) && waitTime < WaitRules.MaxBudgetLag;
    }

    // Returns whether a retry can succeed. A restart of named servers does not wait for a disruption budget, because
    // the budget can be waiting for one of these servers.
    private bool IsTemporary(ConsulPetsException exception) =>
        exception.IsTemporary
        || exception.ErrorId is ErrorId.KubernetesConflict or ErrorId.KubernetesNotFound
        || (exception.ErrorId == ErrorId.DisruptionBudgetExceeded && operation.NamedServers is not { Count: > 0 });

    private static bool IsSameStep(OperationStep step, OperationStep lastStep) =>
        (step.Kind, step.Target, step.Id, step.Uid, step.Number)
        == (lastStep.Kind, lastStep.Target, lastStep.Id, lastStep.Uid, lastStep.Number);
}
