namespace ConsulPets.Engine.Changing;

/// <summary>Waits until nothing is missing. Checks again after each event, and after a pause.</summary>
internal sealed class ClusterWaiter(TimeProvider clock, TimeSpan timeout)
{
    /// <summary>Receives what is missing, each time it changes.</summary>
    public Action<string>? OnWaiting { get; init; }

    /// <summary>The events that end a pause. Null for none.</summary>
    public ClusterEvents? Events { get; init; }

    /// <summary>Returns the longest time until the next check.</summary>
    public Func<TimeSpan> Pause { get; init; } = static () => TimeSpan.FromSeconds(10);

    /// <param name="check">Returns what is missing; null if nothing is.</param>
    /// <param name="problem">Returns the error after the timeout, for what is missing.</param>
    public async Task WaitAsync(
        Func<Task<string?>> check,
        Func<string, ConsulPetsException> problem,
        CancellationToken cancellationToken
    )
    {
        if (await TryWaitAsync(check, cancellationToken) is { } missing)
        {
            throw problem(missing);
        }
    }

    /// <summary>Returns what is still missing after the timeout; null if nothing is.</summary>
    public async Task<string?> TryWaitAsync(Func<Task<string?>> check, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
        string? reported = null;
        while (await check() is { } missing)
        {
            if (missing != reported)
            {
                reported = missing;
                OnWaiting?.Invoke(missing);
            }

            TimeSpan left = timeout - clock.GetElapsedTime(started);
            if (left <= TimeSpan.Zero)
            {
                return missing;
            }

            TimeSpan pause = TimeSpan.FromTicks(Math.Min(Pause().Ticks, left.Ticks));
            await (Events?.NextAsync(pause, cancellationToken) ?? Task.Delay(pause, clock, cancellationToken));
        }

        return null;
    }
}
