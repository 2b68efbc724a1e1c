namespace ConsulPets.Engine;

/// <summary>Decides whether something that was read is recent enough to act on it.</summary>
internal static class Freshness
{
    /// <summary>Returns the time of a read that begins or ends now.</summary>
    public static long Now => Deadline.Clock.GetTimestamp();

    public static bool IsFresh(long readAt) => IsFresh(readAt, Deadline.Clock);

    /// <param name="readAt">A timestamp of that clock.</param>
    public static bool IsFresh(long readAt, TimeProvider clock) =>
        clock.GetElapsedTime(readAt) < PetSetObservation.MaxAge;
}
