using ConsulPets.Diagnostics;
using ConsulPets.Helm;
using static System.FormattableString;

namespace ConsulPets.Engine.Helm;

/// <summary>The part of a confirmed plan that needs no servers: removes what is in Helm's way, and runs Helm.</summary>
/// <param name="timeout">The longest time for which Helm waits in one of its steps.</param>
internal sealed class HelmRun(
    ClusterConnection cluster,
    ReleasePlan plan,
    HelmProgram program,
    ReleaseObstacles obstacles,
    TimeSpan timeout
)
{
    // After a failed rollout, a hook can wait for the servers until its timeout.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(20);

    private readonly ReleaseHistory history = plan.History;
    private readonly ReleaseTarget target = plan.Target;

    /// <summary>The record of this run, before it has borrowed anything.</summary>
    public ReleaseChange Change { get; } =
        new(Guid.NewGuid().ToString("n"), plan.History.Newest.Number + (plan.Copy is null ? 1 : 2))
        {
            RollbackTo = plan.Target.RollbackTo,
            TimeoutSeconds = (int)timeout.TotalSeconds,
            Unready = ComponentWaiter.FindUnready(plan),
        };

    /// <summary>False only if it is certain that Helm has not created its revision.</summary>
    public bool HasCreatedRevision { get; private set; }

    /// <summary>Runs the plan of a release without servers.</summary>
    public async Task RunWithoutServersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(static _ => Task.CompletedTask, cancellationToken);
            await WaitOrMarkFailedAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            throw await ExplainAsync(exception, null, HasCreatedRevision, cancellationToken);
        }
    }

    /// <summary>Refuses a plan after which another Helm has run, or a definition has got objects.</summary>
    public async Task EnsureUnchangedAsync(CancellationToken cancellationToken)
    {
        ReleaseHistory current = await history.ReadAgainAsync(cancellationToken);
        if (current.Newest != history.Newest)
        {
            throw history.CreateChangedError();
        }

        await obstacles.CheckDefinitionsAsync(plan.Objects, plan.Replacements, cancellationToken);
    }

    /// <summary>Runs Helm. It has ended when this method returns or throws.</summary>
    /// <param name="meanwhile">The work to do while Helm runs.</param>
    /// <exception cref="ConsulPetsException">HelmFailed, and the errors of the work.</exception>
    public async Task RunAsync(Func<HelmProcess, Task> meanwhile, CancellationToken cancellationToken)
    {
        await EnsureUnchangedAsync(cancellationToken);
        if (plan.Copy is { } copy)
        {
            await history.AddCopyAsync(target.FindBaseIn(history), copy.Manifest, cancellationToken);
            cluster.OnWritten?.Invoke($"CopyRevision {history.Name}");
        }

        foreach (Replacement replacement in plan.Replacements)
        {
            await obstacles.DeleteAsync(replacement.Object, cancellationToken);
        }

        HelmResult? result = null;
        try
        {
            result = await RunProcessAsync(meanwhile, cancellationToken);
        }
        finally
        {
            if (result?.ExitCode != 0)
            {
                await cluster.RunOptionalAsync(EndRevisionAsync, CancellationToken.None, GracePeriod);
            }
        }

        if (result.ExitCode != 0)
        {
            throw new ConsulPetsException(
                ErrorId.HelmFailed,
                $"Helm has failed: {target.HideSecrets(result.Error)}",
                "Fix the reported problem, then retry.",
                history.FullName
            );
        }
    }

    public Task WaitForComponentsAsync(CancellationToken cancellationToken) =>
        new ComponentWaiter(cluster, plan, timeout).WaitAsync(obstacles, cancellationToken);

    /// <summary>Returns an error with its cause, and with the two ways out of a half-finished change.</summary>
    /// <param name="isChanged">Whether anything has changed that a rollback takes back.</param>
    public async Task<ConsulPetsException> ExplainAsync(
        ConsulPetsException error,
        ObservedWorkload? servers,
        bool isChanged,
        CancellationToken cancellationToken
    )
    {
        if (!isChanged || error.ErrorId is ErrorId.LeaseLost or ErrorId.PetSetChanged)
        {
            return error;
        }

        string message = error.Message;
        if (servers is not null && CauseErrors.IsSymptom(error))
        {
            Cause? cause = await cluster.ReadOptionalAsync(token => FindCauseAsync(servers, token), cancellationToken);
            message = $"{message} {cause?.Explanation}".TrimEnd();
        }

        Advice advice = ReleaseRules.AdviseOnFailure(history.Name, target.RollbackTo);
        return new ConsulPetsException(error.ErrorId, message, advice, history.FullName, error) { HasCause = true };
    }

    private async Task<Cause?> FindCauseAsync(ObservedWorkload servers, CancellationToken cancellationToken)
    {
        var options = new ConsulReadOptions(ToleratesRefusal: true);
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(servers, options, cancellationToken);
        return await cluster.FindCause(set, cancellationToken);
    }

    private async Task<HelmResult> RunProcessAsync(
        Func<HelmProcess, Task> meanwhile,
        CancellationToken cancellationToken
    )
    {
        List<string> arguments = [target.Verb, Invariant($"--timeout={Change.TimeoutSeconds}s")];
        if (target.RollbackTo is null)
        {
            arguments.Add($"--labels={ReleaseHistory.RunLabel}={Change.Run}");
        }

        RequestPrecondition.Enforce();
        cluster.OnWaiting?.Invoke($"running helm {target.Verb}");
        await using HelmProcess process = program.Start([.. arguments, .. target.Arguments.Skip(1)]);
        HasCreatedRevision = true;
        try
        {
            await meanwhile(process);
        }
        catch (ConsulPetsException)
        {
            await Task.WhenAny(process.Completion, Task.Delay(GracePeriod, Deadline.Clock, cancellationToken));
            throw;
        }

        cluster.OnWaiting?.Invoke($"waiting for helm {target.Verb}");
        return await process.Completion.WaitAsync(cancellationToken);
    }

    // As after 'helm --wait', the failed revision shows the next run and a rollback that this one has not worked.
    private async Task WaitOrMarkFailedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await WaitForComponentsAsync(cancellationToken);
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            await cluster.RunOptionalAsync(MarkAsync, CancellationToken.None, GracePeriod);
            throw;
        }

        async Task MarkAsync(CancellationToken token)
        {
            ReleaseHistory current = await history.ReadAgainAsync(token);
            if (await current.FindOwnWriteAsync(Change, token) is not null)
            {
                await current.MarkFailedAsync("its Pods were not ready", token);
            }
        }
    }

    // Helm leaves its revision pending if it is killed, and after some errors of a rollback.
    private async Task EndRevisionAsync(CancellationToken cancellationToken)
    {
        ReleaseHistory current = await history.ReadAgainAsync(cancellationToken);
        HasCreatedRevision = current.Newest.Number >= Change.Revision;
        if (current.Newest.IsPending && await current.FindOwnWriteAsync(Change, cancellationToken) is not null)
        {
            await current.MarkFailedAsync(ReleaseHistory.StoppedReason, cancellationToken);
        }
    }
}
