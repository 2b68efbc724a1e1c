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
        ClientCall[] possibleIncrements =
        [
            .. history.Where(static call => call is { Kind: CallKind.Increment, Outcome: not CallOutcome.Refused }),
        ];
        ClientCall[] successfulCalls =
        [
            .. history.Where(static call =>
                call is { Kind: CallKind.Read or CallKind.Increment, Outcome: CallOutcome.Done }
            ),
        ];
        ClientCall[] increments = [.. successfulCalls.Where(static call => call.Kind == CallKind.Increment)];
        foreach (
            IGrouping<int, ClientCall> callsWithSameValue in increments
                .GroupBy(static call => call.Value)
                .Where(static callsWithSameValue => callsWithSameValue.Count() > 1)
        )
        {
            yield return new(ViolationKind.IncrementLost, string.Join(" and ", callsWithSameValue));
        }

        foreach (ClientCall read in successfulCalls.Where(static call => call.Kind == CallKind.Read))
        {
            if (
                successfulCalls.FirstOrDefault(call => call.End < read.Start && call.Value > read.Value) is
                { } earlierCall
            )
            {
                // If the value never returns, the read was right.
                bool isLost =
                    earlierCall.Kind == CallKind.Increment
                    && !successfulCalls.Any(call => call.Start > read.Start && call.Value >= earlierCall.Value);
                yield return new(
                    isLost ? ViolationKind.IncrementLost : ViolationKind.ReadWentBack,
                    $"{read} after {earlierCall}"
                );
            }

            // Of several increments to the same value, check-and-set accepts only one.
            int maxValue = possibleIncrements
                .Where(call => call.Start <= read.End)
                .DistinctBy(static call => call.Value)
                .Count();
            if (read.Value > maxValue)
            {
                yield return new(ViolationKind.IncrementDoubled, $"{read} after at most {maxValue} increments");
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
        foreach ((ClientCall firstCall, ClientCall lastCall) in holders)
        {
            (ClientCall? overlappingCall, _) = holders.FirstOrDefault(holder =>
                holder.First != firstCall
                && holder.First.Lock == firstCall.Lock
                && holder.Last.Start > firstCall.End
                && holder.First.End < lastCall.Start
            );
            if (overlappingCall is not null)
            {
                yield return new(ViolationKind.TwoHolders, $"{overlappingCall} overlaps {firstCall} to {lastCall}");
            }

            ClientCall? refusedRenewal = history.FirstOrDefault(call =>
                call is { Kind: CallKind.Renew, Outcome: CallOutcome.Refused } && call.Session == firstCall.Session
            );
            if (refusedRenewal is not null && refusedRenewal.End - lastCall.Start < SessionTtl)
            {
                yield return new(ViolationKind.LockLost, $"{refusedRenewal} after {lastCall}");
            }
        }
    }
}
