namespace ConsulPets.Engine.Changing;

/// <summary>
/// Changes a set step by step: observes it, asks a planner, and writes once, until nothing is left to do. The state is
/// in the cluster, so if a run is interrupted, the next one continues.
/// </summary>
/// <param name="subject">The change, for messages, for example <c>The rotation of the CA of</c>.</param>
internal abstract class PlannedChange<TStep, TObservation>(
    ClusterConnection cluster,
    ObservedWorkload workload,
    string subject
)
    where TStep : struct, Enum
{
    protected ClusterConnection Cluster { get; } = cluster;

    protected ObservedWorkload Workload { get; } = workload;

    /// <summary>
    /// Whether this run has started the change or found an unfinished one. Then it ends when nothing is left to do.
    /// </summary>
    protected bool IsStarted { get; set; }

    /// <param name="timeout">The maximum time without progress.</param>
    /// <exception cref="ConsulPetsException">
    /// The refusals of the planner, PetSetIsLocked, LeaseLost, and WaitTimedOut.
    /// </exception>
    public Task RunAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        IsStarted = false;
        return new StepRunner(Cluster, Workload, subject).RunAsync(NextAsync, timeout, cancellationToken);
    }

    /// <summary>Runs the next step. The caller holds the set's Lease.</summary>
    public virtual async Task<StepResult> NextAsync(CancellationToken cancellationToken)
    {
        TObservation observation = await ObserveAsync(cancellationToken);
        Decision<TStep> decision = Decide(observation);
        if (decision.Step is not { } step)
        {
            return StepResult.FromDecision(decision, Workload);
        }

        StepResult result = await WriteAsync(decision, observation, cancellationToken);
        if (result != StepResult.Conflict)
        {
            IsStarted = true;
            Report(step, decision.Target ?? Workload.Name);
        }

        return result;
    }

    protected virtual void Report(TStep step, string target) => Cluster.OnWritten?.Invoke($"{step} {target}");

    protected abstract Task<TObservation> ObserveAsync(CancellationToken cancellationToken);

    protected abstract Decision<TStep> Decide(TObservation observation);

    protected abstract Task<StepResult> WriteAsync(
        Decision<TStep> decision,
        TObservation observation,
        CancellationToken cancellationToken
    );
}
