namespace ConsulPets.Sessions;

/// <summary>An open session, as a candidate for the default.</summary>
/// <param name="IsSuperseded">Whether Show-ConsulUI opened it, and the user has switched the context since.</param>
internal sealed record SessionCandidate(int Id, Uri Server, string? Context, string Namespace, bool IsSuperseded);

/// <summary>Chooses the session that commands use if they specify no location. The user's last choice wins.</summary>
internal static class DefaultSession
{
    /// <summary>Returns the ID of the session. Null if the kubeconfig decides.</summary>
    /// <param name="sessions">The sessions in the order in which they were opened.</param>
    public static int? Find(IReadOnlyList<SessionCandidate> sessions)
    {
        // A UI in the location of an earlier session was no new choice, so that session still counts. An earlier
        // session in another location does not, because the user has already left it.
        return sessions
            .Reverse()
            .TakeWhile(session => HaveSameLocation(session, sessions[^1]))
            .FirstOrDefault(static session => !session.IsSuperseded)
            ?.Id;
    }

    private static bool HaveSameLocation(SessionCandidate first, SessionCandidate second) =>
        first.Server == second.Server && first.Context == second.Context && first.Namespace == second.Namespace;
}
