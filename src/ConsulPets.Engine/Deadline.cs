namespace ConsulPets.Engine;

/// <summary>A token that is canceled after a timeout, or together with another token.</summary>
internal sealed class Deadline : IDisposable
{
    // Only tests set these. They cannot refer to this class, because the Engine has its own load context.
    private static readonly Func<TimeProvider>? GetTestClock =
        AppContext.GetData("ConsulPets.DeadlineClock") as Func<TimeProvider>;
    private static readonly Func<TimeSpan, TimeSpan>? GetTestRealTimeout =
        AppContext.GetData("ConsulPets.RealTimeout") as Func<TimeSpan, TimeSpan>;

    private readonly CancellationTokenSource timeoutSource;
    private readonly CancellationTokenSource linkedSource;

    public Deadline(TimeSpan timeout, CancellationToken cancellationToken)
    {
        timeoutSource = new CancellationTokenSource(timeout, Clock);
        linkedSource = CancellationTokenSource.CreateLinkedTokenSource(timeoutSource.Token, cancellationToken);
    }

    /// <summary>
    /// The clock for limits that can expire while a command works: timeouts of requests, and the age of a response or
    /// a Lease. Tests stop this clock. Pauses use the clock of the cluster connection, on which tests skip them.
    /// </summary>
    public static TimeProvider Clock => GetTestClock?.Invoke() ?? TimeProvider.System;

    public CancellationToken Token => linkedSource.Token;

    public bool IsCancellationRequested => linkedSource.IsCancellationRequested;

    /// <summary>Returns the value for a timeout that accepts no clock, such as that of a socket.</summary>
    public static TimeSpan GetRealTimeout(TimeSpan timeout) => GetTestRealTimeout?.Invoke(timeout) ?? timeout;

    public void Restart(TimeSpan timeout) => timeoutSource.CancelAfter(timeout);

    public Task CancelAsync() => linkedSource.CancelAsync();

    public void Dispose()
    {
        linkedSource.Dispose();
        timeoutSource.Dispose();
    }
}
