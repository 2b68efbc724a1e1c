using static ConsulPets.Cluster.Tests.CallOutcome;
using static ConsulPets.Cluster.Tests.ViolationKind;

namespace ConsulPets.Cluster.Tests;

public sealed class HistoryCheckerTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Increment_with_an_unknown_outcome_can_count_or_not(int value) =>
        AssertValid(Increment(0, 1), Increment(2, 2, Unknown), Read(4, value));

    [Fact]
    public void Increment_with_an_unknown_outcome_can_count_late() =>
        AssertValid(Increment(0, 1, Unknown), Read(2, 0), Read(4, 1));

    [Fact]
    public void Concurrent_reads_can_have_any_order() =>
        AssertValid(Increment(0, 1), Read(0.1, 1), Read(0.2, 0), Read(2, 1));

    [Fact]
    public void Failed_read_proves_nothing() => AssertValid(Increment(0, 1), Read(2, 0) with { Outcome = Unknown });

    [Fact]
    public void Two_increments_to_one_value_lose_one() =>
        AssertFinds(IncrementLost, Increment(0, 1), Increment(0, 1), Read(2, 1));

    [Fact]
    public void Increment_that_never_returns_is_lost() => AssertFinds(IncrementLost, Increment(0, 1), Read(2, 0));

    [Fact]
    public void Value_above_the_increments_is_doubled() =>
        AssertFinds(IncrementDoubled, Increment(0, 1), Increment(0, 1, Unknown), Read(2, 2));

    [Fact]
    public void Refused_increment_must_not_count() =>
        AssertFinds(IncrementDoubled, Increment(0, 1, Refused), Read(2, 1));

    [Fact]
    public void Read_must_not_be_older_than_an_increment() =>
        AssertFinds(ReadWentBack, Increment(0, 1), Read(2, 0), Read(4, 1));

    [Fact]
    public void Read_must_not_be_older_than_a_read() =>
        AssertFinds(ReadWentBack, Increment(0, 1, Unknown), Read(2, 1), Read(4, 0));

    [Fact]
    public void Lock_can_be_acquired_while_its_release_is_answered() =>
        AssertValid(Acquire(0, "a"), Acquire(2, "b", Refused), Release(4, "a"), Acquire(3.5, "b"), Renew(6, "b"));

    [Fact]
    public void Different_locks_have_different_holders() =>
        AssertValid(Acquire(0, "a"), Acquire(2, "b") with { Lock = "other" }, Renew(4, "a"));

    [Fact]
    public void Lock_must_not_be_acquired_while_it_is_held() =>
        AssertFinds(TwoHolders, Acquire(0, "a"), Acquire(2, "b"), Release(4, "a"));

    [Fact]
    public void Holder_that_renews_must_keep_the_lock() =>
        AssertFinds(LockLost, Acquire(0, "a"), Renew(25, "a"), Renew(50, "a", Refused));

    [Fact]
    public void Holder_that_cannot_renew_can_lose_the_lock() =>
        AssertValid(Acquire(0, "a"), Renew(25, "a", Unknown), Acquire(45, "b"), Renew(50, "a", Refused));

    private static void AssertValid(params ClientCall[] history) => Assert.Empty(HistoryChecker.Check(history));

    private static void AssertFinds(ViolationKind kind, params ClientCall[] history) =>
        Assert.Equal([kind], HistoryChecker.Check(history).Select(static found => found.Kind).Distinct());

    // Each call takes one second.
    private static ClientCall Read(double start, int value) => new(CallKind.Read, Done, start, start + 1, value);

    private static ClientCall Increment(double start, int value, CallOutcome outcome = Done) =>
        new(CallKind.Increment, outcome, start, start + 1, value);

    private static ClientCall Acquire(double start, string session, CallOutcome outcome = Done) =>
        new(CallKind.Acquire, outcome, start, start + 1, Lock: "lock", Session: session);

    private static ClientCall Renew(double start, string session, CallOutcome outcome = Done) =>
        Acquire(start, session, outcome) with
        {
            Kind = CallKind.Renew,
        };

    private static ClientCall Release(double start, string session) =>
        Acquire(start, session) with
        {
            Kind = CallKind.Release,
        };
}
