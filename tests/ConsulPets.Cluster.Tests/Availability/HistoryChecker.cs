namespace ConsulPets.Cluster.Tests;

public enum CallKind
{
    /// <summary>Reads the counter.</summary>
    Read,

    /// <summary>Writes the next value of the counter with check-and-set.</summary>
    Increment,

    /// <summary>Acquires a lock with a session that has not held one before.</summary>
    Acquire,

    /// <summary>Renews the session of a holder, and reads whether it still has the lock.</summary>
    Renew,

    Release,
}

public enum CallOutcome
{
    Done,
    Refused,

    /// <summary>An error or no answer. The request can still take effect at any later time.</summary>
    Unknown,
}

public enum ViolationKind
{
    IncrementLost,
    IncrementDoubled,
    ReadWentBack,
    TwoHolders,
    LockLost,
}

/// <summary>
/// A request of a client, with the seconds at which it started and ended. The value is the one that it read or wrote.
/// </summary>
public sealed record ClientCall(
    CallKind Kind,
    CallOutcome Outcome,
    double Start,
    double End,
    int Value = 0,
    string Lock = "",
    string Session = ""
);

public sealed record Violation(ViolationKind Kind, string Evidence);

/// <summary>
/// Finds what applications must never see in the calls of clients that share a counter, which starts at 0, and locks.
/// </summary>
public static class HistoryChecker
{
    /// <summary>The TTL of the sessions, in seconds.</summary>
    public const int SessionTtl = 30;

    public static Violation[] Check(IReadOnlyCollection<ClientCall> history) =>
        [.. CheckCounter(history), .. CheckLocks(history)];

    private static IEnumerable<Violation> CheckCounter(IReadOnlyCollection<ClientCall> history)
    {
        ClientCall[] possible =
        [
            .. history.Where(static call => call is { Kind: CallKind.Increment, Outcome: not CallOutcome.Refused }),
        ];
        ClientCall[] done =
        [
            .. history.Where(static call =>
                call is { Kind: CallKind.Read or CallKind.Increment, Outcome: CallOutcome.Done }
            ),
        ];
        ClientCall[] increments = [.. done.Where(static call => call.Kind == CallKind.Increment)];
        foreach (
            IGrouping<int, ClientCall> same in increments
                .GroupBy(static call => call.Value)
                .Where(static same => same.Count() > 1)
        )
        {
            yield return new(ViolationKind.IncrementLost, string.Join(" and ", same));
        }

        foreach (ClientCall read in done.Where(static call => call.Kind == CallKind.Read))
        {
            if (done.FirstOrDefault(call => call.End < read.Start && call.Value > read.Value) is { } earlier)
            {
                // If the value never returns, the read was right.
                bool isLost =
                    earlier.Kind == CallKind.Increment
                    && !done.Any(call => call.Start > read.Start && call.Value >= earlier.Value);
                yield return new(
                    isLost ? ViolationKind.IncrementLost : ViolationKind.ReadWentBack,
                    $"{read} after {earlier}"
                );
            }

            // Of several increments to the same value, check-and-set accepts only one.
            int limit = possible.Where(call => call.Start <= read.End).DistinctBy(static call => call.Value).Count();
            if (read.Value > limit)
            {
                yield return new(ViolationKind.IncrementDoubled, $"{read} after at most {limit} increments");
            }
        }
    }

    private static IEnumerable<Violation> CheckLocks(IReadOnlyCollection<ClientCall> history)
    {
        // A session certainly holds its lock from the end of its first successful call to the start of its last one.
        var holders = history
            .Where(static call => call is { Lock.Length: > 0, Outcome: CallOutcome.Done })
            .OrderBy(static call => call.Start)
            .GroupBy(static call => call.Session, static (_, calls) => (First: calls.First(), Last: calls.Last()))
            .ToArray();
        foreach ((ClientCall first, ClientCall last) in holders)
        {
            if (
                holders.FirstOrDefault(other =>
                    other.First != first
                    && other.First.Lock == first.Lock
                    && other.Last.Start > first.End
                    && other.First.End < last.Start
                ) is
                { First: { } second }
            )
            {
                yield return new(ViolationKind.TwoHolders, $"{second} overlaps {first} to {last}");
            }

            if (
                history.FirstOrDefault(call =>
                    call is { Kind: CallKind.Renew, Outcome: CallOutcome.Refused } && call.Session == first.Session
                )
                    is { } refused
                && refused.End - last.Start < SessionTtl
            )
            {
                yield return new(ViolationKind.LockLost, $"{refused} after {last}");
            }
        }
    }
}
