namespace ConsulPets.Engine.Observing;

/// <summary>
/// Runs a read whose failure does not stop the command, and returns the value or the failure. It writes no message.
/// A read returns null if the value does not apply.
/// </summary>
internal static class TolerantRead
{
    /// <summary>Returns the result of a read. An error that ends the command is still thrown.</summary>
    public static Task<Result<T>> RunAsync<T>(Func<Task<T?>> read)
        where T : class => RunAsync(read, static exception => !exception.EndsCommand);

    /// <summary>Returns the result of a read. An error that the caller does not tolerate is still thrown.</summary>
    public static async Task<Result<T>> RunAsync<T>(Func<Task<T?>> read, Func<ConsulPetsException, bool> isTolerated)
        where T : class
    {
        try
        {
            return ToResult(await read());
        }
        catch (ConsulPetsException exception) when (isTolerated(exception))
        {
            return new(PetSetObserver.ToFailure(exception));
        }
    }

    /// <summary>
    /// Returns the result of an optional read within a timeout. It tolerates each error of a request, including an
    /// error that would end the command.
    /// </summary>
    public static async Task<Result<T>> RunWithTimeoutAsync<T>(
        Func<CancellationToken, Task<T?>> read,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class
    {
        T? value = null;
        ObservedFailure? failure = await CatchFailureAsync(
            async timeoutToken => value = await read(timeoutToken),
            timeout,
            cancellationToken
        );
        return failure is null ? ToResult(value) : new(failure);
    }

    /// <summary>
    /// Returns why a call has failed, or null if it has succeeded. It is <see cref="RunWithTimeoutAsync"/> for a call
    /// without a value.
    /// </summary>
    public static async Task<ObservedFailure?> CatchFailureAsync(
        Func<CancellationToken, Task> call,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new Deadline(timeout, cancellationToken);
        try
        {
            await call(deadline.Token);
            return null;
        }
        catch (ConsulPetsException exception)
        {
            return PetSetObserver.ToFailure(exception);
        }
        catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
        {
            return ApiWait.IsMarked(exception)
                ? new ObservedFailure(
                    ErrorId.ClusterUnreachable,
                    "The Kubernetes API did not respond in time.",
                    "Retry."
                )
                : new ObservedFailure(ErrorId.PodUnreachable, "A server did not respond in time.", "Retry.");
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or TimeoutException)
        {
            return new ObservedFailure(ErrorId.ConnectionLost, exception.Message, "Retry.");
        }
    }

    /// <summary>Returns a value as a result. Null does not apply.</summary>
    public static Result<T> ToResult<T>(T? value)
        where T : class => value is null ? new(ObservedFailure.NotApplicable) : new(value);
}
