using System.Buffers;
using System.Globalization;

namespace ConsulPets;

/// <summary>
/// Durations as Consul writes them: <c>200ms</c>, <c>10s</c>, <c>1m30s</c>, <c>-1ns</c> (pkg.go.dev/time,
/// ParseDuration).
/// </summary>
public static class ConsulDuration
{
    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    // "ms" before "m", because both start with "m".
    private static readonly (string Unit, decimal Nanoseconds)[] Units =
    [
        ("ns", 1),
        ("us", 1_000),
        ("µs", 1_000),
        ("μs", 1_000),
        ("ms", 1_000_000),
        ("h", 3_600_000_000_000),
        ("m", 60_000_000_000),
        ("s", 1_000_000_000),
    ];

    /// <summary>Returns a duration, rounded down to 100 ns. Null if the text is not a duration or too large.</summary>
    public static TimeSpan? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        bool isNegative = text.StartsWith('-');
        ReadOnlySpan<char> remainingText = text.AsSpan(isNegative || text.StartsWith('+') ? 1 : 0);
        if (remainingText is "0")
        {
            return TimeSpan.Zero;
        }

        if (remainingText.IsEmpty)
        {
            return null;
        }

        decimal nanoseconds = 0;
        while (!remainingText.IsEmpty)
        {
            int numberLength = remainingText.IndexOfAnyExcept(Digits);
            if (
                numberLength <= 0
                || !decimal.TryParse(
                    remainingText[..numberLength],
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out decimal amount
                )
            )
            {
                return null;
            }

            remainingText = remainingText[numberLength..];
            if (FindUnit(remainingText) is not { } unit || amount > TimeSpan.MaxValue.Ticks / unit.Nanoseconds * 100)
            {
                return null;
            }

            nanoseconds += amount * unit.Nanoseconds;
            remainingText = remainingText[unit.Unit.Length..];
        }

        decimal ticks = decimal.Truncate(nanoseconds / 100) * (isNegative ? -1 : 1);
        return Math.Abs(ticks) > TimeSpan.MaxValue.Ticks ? null : TimeSpan.FromTicks((long)ticks);
    }

    /// <summary>
    /// Returns the text in the largest unit without a fraction: <c>10s</c>, <c>200ms</c>, <c>1500ns</c>.
    /// </summary>
    public static string Text(TimeSpan duration)
    {
        long ticks = duration.Ticks;
        if (ticks % TimeSpan.TicksPerSecond == 0)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{ticks / TimeSpan.TicksPerSecond}s");
        }

        if (ticks % TimeSpan.TicksPerMillisecond == 0)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{ticks / TimeSpan.TicksPerMillisecond}ms");
        }

        return string.Create(CultureInfo.InvariantCulture, $"{(decimal)ticks * 100:0}ns");
    }

    private static (string Unit, decimal Nanoseconds)? FindUnit(ReadOnlySpan<char> text)
    {
        foreach ((string Unit, decimal Nanoseconds) unit in Units)
        {
            if (text.StartsWith(unit.Unit, StringComparison.Ordinal))
            {
                return unit;
            }
        }

        return null;
    }
}
