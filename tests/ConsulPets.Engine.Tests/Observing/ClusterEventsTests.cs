namespace ConsulPets.Engine.Tests.Observing;

public sealed class ClusterEventsTests : FakeClusterTest
{
    // A timer that is due can still run its callback after it was disposed. An exception there ends the process.
    [Fact]
    public async Task Timer_that_fires_after_the_wait_does_no_harm()
    {
        var clock = new LateClock();
        await using var events = new ClusterEvents(Lab.Cluster with { Clock = clock }, "default");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            events.WaitForNextAsync(TimeSpan.FromSeconds(1), new CancellationToken(canceled: true))
        );
        var timerThread = new Thread(clock.Fire!);
        timerThread.Start();
        Assert.True(timerThread.Join(TimeSpan.FromMinutes(1)));
    }

    private sealed class LateClock : TimeProvider
    {
        public ThreadStart? Fire { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return TestClock.Frozen().CreateTimer(callback, state, dueTime, period);
        }
    }
}
