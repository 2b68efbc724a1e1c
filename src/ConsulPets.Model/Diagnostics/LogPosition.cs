namespace ConsulPets.Diagnostics;

/// <summary>
/// How far a log was read. Kubernetes resumes a log only at whole seconds, so a new request repeats lines.
/// </summary>
/// <param name="Time">The time of the newest line.</param>
/// <param name="Count">The number of lines since the first one with this time. 0 if nothing was read.</param>
internal readonly record struct LogPosition(DateTimeOffset Time, int Count)
{
    /// <summary>
    /// Returns the position after another line. Lines of standard output and standard error can be slightly out of
    /// order.
    /// </summary>
    public LogPosition Advance(DateTimeOffset lineTime) => lineTime > Time ? new(lineTime, 1) : new(Time, Count + 1);

    public bool IsAfter(LogPosition other) => Time > other.Time || (Time == other.Time && Count > other.Count);
}
