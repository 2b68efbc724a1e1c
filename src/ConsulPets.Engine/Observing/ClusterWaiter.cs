namespace ConsulPets.Engine.Observing;

/// <summary>Waits until a check returns no reason to wait. Checks again after each event, and after a pause.</summary>
internal sealed class ClusterWaiter(TimeProvider clock, TimeSpan timeout)
{
    /// <summary>Receives the reason to wait, each time it changes.</summary>
    public Action<string>? OnWaiting { get; init; }

    /// <summary>The events that end a pause. Null for none.</summary>
    public ClusterEvents? Events { get; init; }

    /// <summary>Returns the longest time until the next check.</summary>
    public Func<TimeSpan> PollInterval { get; init; } = static () => TimeSpan.FromSeconds(10);

    /// <param name="check">Returns the reason to wait, or null to end the wait.</param>
    /// <param name="createTimeoutError">Returns the error after the timeout, for the last reason to wait.</param>
    public async Task WaitAsync(
        Func<Task<string?>> check,
        Func<string, ConsulPetsException> createTimeoutError,
        CancellationToken cancellationToken
    )
    {
        if (await TryWaitAsync(check, cancellationToken) is { } reason)
        {
            throw createTimeoutError(reason);
        }
    }

    /// <summary>Returns the last reason to wait after a timeout, or null on success.</summary>
    public async Task<string?> TryWaitAsync(Func<Task<string?>> check, CancellationToken cancellationToken)
    {
        long startedAt = clock.GetTimestamp();
        string? reportedReason = null;
        while (await check() is { } reason)
        {
            if (reason != reportedReason)
            {
                reportedReason = reason;
                OnWaiting?.Invoke(reason);
            }

            TimeSpan remainingTime = timeout - clock.GetElapsedTime(startedAt);
            if (remainingTime <= TimeSpan.Zero)
            {
                return reason;
            }

            TimeSpan pause = TimeSpan.FromTicks(Math.Min(PollInterval().Ticks, remainingTime.Ticks));
            if (Events is null)
            {
                await Task.Delay(pause, clock, cancellationToken);
            }
            else
            {
                await Events.WaitForNextAsync(pause, cancellationToken);
            }
        }

        return null;
    }
}
