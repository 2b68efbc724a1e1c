namespace ConsulPets.Engine.Changing;

/// <summary>The result of one step of a change.</summary>
/// <param name="WaitReason">The reason why nothing was written.</param>
internal readonly record struct StepResult(bool IsDone, string? WaitReason)
{
    public static readonly StepResult Done = new(true, null);

    public static readonly StepResult Written = new(false, null);

    /// <summary>The object to write was changed after it was read. The next step reads it again.</summary>
    public static readonly StepResult Conflict = Wait("another client changed the Secret");

    /// <summary>Whether the wait usually ends within seconds, so that the next step follows sooner.</summary>
    public bool EndsSoon { get; init; }

    public static StepResult Wait(string reason) => new(false, reason);

    public static StepResult FromWrite(bool isWritten) => isWritten ? Written : Conflict;

    /// <summary>Returns the result of a decision that contains no step.</summary>
    /// <exception cref="ConsulPetsException">The refusal.</exception>
    public static StepResult FromDecision<TStep>(Decision<TStep> decision, ObservedWorkload workload)
        where TStep : struct, Enum
    {
        decision.Refusal?.Throw(workload.FullName);
        return decision.WaitReason is { } reason ? Wait(reason) : Done;
    }
}

/// <summary>
/// Runs the steps of a change under the set's Lease. Each step observes the set and writes at most once.
/// </summary>
/// <param name="subject">The change, for messages, for example <c>The rotation of the gossip key of</c>.</param>
internal sealed class StepRunner(ClusterConnection cluster, ObservedWorkload workload, string subject)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // The set whose Lease a calling method holds.
    private static readonly AsyncLocal<string?> LockedSet = new();

    /// <summary>The message if the Lease is lost.</summary>
    public string LossMessage { get; init; } =
        $"Cannot renew the Lease of '{workload.Name}'. The API server did not respond in time, "
        + "this computer slept, or another user is changing the set.";

    /// <summary>What the user can do if there is no progress.</summary>
    public Advice Advice { get; init; } =
        new Advice("If you run the command again, it continues where it stopped. ")
        + Advice.CollectFacts(workload.Name);

    /// <param name="timeout">The maximum time without progress.</param>
    /// <param name="cancellationToken">Stops the change after the current write. The next run continues it.</param>
    /// <exception cref="ConsulPetsException">
    /// PetSetIsLocked, LeaseLost, WaitTimedOut, and the errors of the steps.
    /// </exception>
    public Task RunAsync(
        Func<CancellationToken, Task<StepResult>> step,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) => RunAsync(leaseCancellation => RepeatAsync(step, timeout, null, leaseCancellation), cancellationToken);

    /// <summary>
    /// Runs a change that does not wait for anything, or that calls <see cref="RepeatAsync"/>. A change that is a part
    /// of another one shares its Lease.
    /// </summary>
    /// <param name="change">The change. Its token is canceled if the Lease is lost.</param>
    /// <exception cref="ConsulPetsException">PetSetIsLocked, LeaseLost, and the errors of the change.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> change, CancellationToken cancellationToken)
    {
        if (LockedSet.Value == workload.FullName)
        {
            await change(cancellationToken);
            return;
        }

        await using ClusterLock lease = await ClusterLock.TakeAsync(cluster, workload, cancellationToken);
        LockedSet.Value = workload.FullName;
        using var leaseCancellation = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken,
            lease.LossToken
        );
        RequestPrecondition.Set(() => lease.HasExpired ? CreateLeaseLostError() : null);
        try
        {
            if (lease.IsTakenOver)
            {
                await new TemporaryPod(cluster).DeleteLeftOverAsync(workload, leaseCancellation.Token);
            }

            await change(leaseCancellation.Token);
        }
        catch (OperationCanceledException)
            when (lease.LossToken.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw CreateLeaseLostError();
        }

        ConsulPetsException CreateLeaseLostError() =>
            new(
                ErrorId.LeaseLost,
                LossMessage,
                "Run the command again. It continues where it stopped.",
                workload.FullName
            );
    }

    /// <summary>Repeats a step until it is done. The caller holds the Lease.</summary>
    /// <param name="events">Events that can end a wait early. Null for none.</param>
    public async Task RepeatAsync(
        Func<CancellationToken, Task<StepResult>> step,
        TimeSpan timeout,
        ClusterEvents? events,
        CancellationToken cancellationToken
    )
    {
        StepResult result = default;
        var waiter = new ClusterWaiter(cluster.Clock, timeout)
        {
            Events = events,
            OnWaiting = cluster.OnWaiting,
            PollInterval = () => result.EndsSoon && events is not null ? PollInterval / 5 : PollInterval,
        };

        // Each write is progress, and starts the timeout again.
        while (!result.IsDone)
        {
            if (await waiter.TryWaitAsync(RunStepAsync, cancellationToken) is { } reason)
            {
                string setName = workload.FullName;
                string message = FormattableString.Invariant(
                    $"{subject} '{setName}' made no progress for {timeout.TotalSeconds:0} s: {reason.TrimEnd('.')}."
                );
                throw new ConsulPetsException(ErrorId.WaitTimedOut, message, Advice, setName);
            }
        }

        async Task<string?> RunStepAsync()
        {
            try
            {
                result = await step(cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception.IsTemporary)
            {
                result = StepResult.Wait(exception.Message);
            }

            return result.WaitReason;
        }
    }
}
