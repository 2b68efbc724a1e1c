namespace ConsulPets.Fakes;

/// <summary>
/// A clock for tests without delays. Either no timer fires, or each one fires at once and advances the clock.
/// </summary>
public sealed class TestClock : TimeProvider
{
    private readonly bool skipsDelays;
    private long ticks = new DateTimeOffset(2026, 11, 22, 20, 0, 0, TimeSpan.Zero).Ticks;
    private long sleepTicks;
    private long ticksPerReading;

    private TestClock(bool skipsDelays) => this.skipsDelays = skipsDelays;

    /// <summary>Creates a clock whose timers never fire.</summary>
    public static TestClock Frozen() => new(skipsDelays: false);

    /// <summary>Creates a clock whose timers fire at once.</summary>
    public static TestClock Skipping() => new(skipsDelays: true);

    /// <summary>
    /// Creates a clock that starts at the real time, and whose timers fire at once. It never reports the same time of
    /// day twice, because that time makes the name of an Event unique.
    /// </summary>
    public static TestClock SkippingFromNow() =>
        new(skipsDelays: true) { ticks = DateTimeOffset.UtcNow.Ticks, ticksPerReading = TimeSpan.TicksPerMicrosecond };

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref ticks);

    public override DateTimeOffset GetUtcNow() =>
        new(Interlocked.Read(ref ticks) + Interlocked.Add(ref sleepTicks, ticksPerReading), TimeSpan.Zero);

    /// <summary>
    /// Lets time pass without a timer, as for a stopped process. While a computer sleeps, its timestamps do not advance
    /// either.
    /// </summary>
    public void Freeze(TimeSpan duration, bool isAsleep) =>
        Interlocked.Add(ref isAsleep ? ref sleepTicks : ref ticks, duration.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SkippedTimer();
        if (skipsDelays && dueTime >= TimeSpan.Zero)
        {
            Interlocked.Add(ref ticks, dueTime.Ticks);
            ThreadPool.QueueUserWorkItem(_ =>
            {
                if (!timer.IsDisposed)
                {
                    callback(state);
                }
            });
        }

        return timer;
    }

    private sealed class SkippedTimer : ITimer
    {
        public bool IsDisposed { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => !IsDisposed;

        public void Dispose() => IsDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
