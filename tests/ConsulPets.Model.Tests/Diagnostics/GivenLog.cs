using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Servers that answer, and what one of them has logged.</summary>
internal static class GivenLog
{
    public const string Blocked = "[WARN]  agent: Coordinate update blocked by ACLs: accessorID=\"anonymous token\"";

    /// <param name="line">The line without its time. Each # becomes the number of seconds.</param>
    public static ObservedServing Of(string pod, string line, params int[] secondsAgo) =>
        Of(
            pod,
            secondsAgo.Select(seconds =>
                (seconds, line.Replace("#", FormattableString.Invariant($"{seconds}"), StringComparison.Ordinal))
            )
        );

    public static ObservedServing Of(string pod, IEnumerable<(int SecondsAgo, string Line)> lines) =>
        new()
        {
            Reads = new Dictionary<string, ObservedReads> { [pod] = new(ReadResult.Answered) },
            Logs = new([
                new(
                    pod,
                    "consul",
                    LogTail.Parse(
                        lines.Select(static entry =>
                            (Given.Now.AddSeconds(-entry.SecondsAgo), $"2026-01-01T00:00:00.000Z {entry.Line}")
                        )
                    )
                ),
            ]),
        };
}
