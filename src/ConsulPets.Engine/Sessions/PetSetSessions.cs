namespace ConsulPets.Engine.Sessions;

/// <summary>
/// The open sessions of this process. By default, a runspace uses only its own. Parallel runspaces, as ForEach-Object
/// -Parallel creates them, do not share sessions.
/// </summary>
internal static class PetSetSessions
{
    private static readonly object Gate = new();
    private static readonly List<PetSetSession> OpenSessions = [];
    private static int lastId;

    public static IReadOnlyList<PetSetSession> List(Guid owner)
    {
        lock (Gate)
        {
            return OpenSessions.FindAll(session => session.Owner == owner);
        }
    }

    public static PetSetSession? FindLatest(Guid owner)
    {
        lock (Gate)
        {
            return OpenSessions.FindLast(session => session.Owner == owner);
        }
    }

    /// <summary>Returns the latest session of a runspace with a pet set.</summary>
    public static PetSetSession? FindForSet(
        Guid owner,
        KubernetesConnection connection,
        string namespaceName,
        string name
    )
    {
        lock (Gate)
        {
            return OpenSessions.FindLast(session =>
                session.Owner == owner && session.IsConnectedTo(connection, namespaceName, name)
            );
        }
    }

    /// <summary>Returns the session of an object that a user has, whichever runspace opened it.</summary>
    public static PetSetSession Get(ConsulSession session)
    {
        lock (Gate)
        {
            return OpenSessions.Find(candidate => candidate.Id == session.Id) ?? throw CreateClosedError(session);
        }
    }

    public static ConsulPetsException CreateClosedError(ConsulSession session) =>
        new(
            ErrorId.SessionClosed,
            FormattableString.Invariant($"Session {session.Id} with '{session.Namespace}/{session.PetSet}' is closed."),
            "To open a new session, run: "
                + new CommandScope(session.Namespace, session.Context, session.KubeConfig).FormatCommand(
                    $"Connect-ConsulPetSet {session.PetSet}"
                ),
            session
        );

    /// <summary>Creates a session that no command uses before <see cref="Add"/>. Sends nothing.</summary>
    public static PetSetSession Prepare(SessionRequest request, TimeProvider clock) =>
        new(Interlocked.Increment(ref lastId), request, clock.GetUtcNow());

    public static void Add(PetSetSession session)
    {
        lock (Gate)
        {
            OpenSessions.Add(session);
        }
    }

    /// <returns>The closed session; null if it was closed already.</returns>
    public static PetSetSession? Close(int id)
    {
        PetSetSession? session;
        lock (Gate)
        {
            session = OpenSessions.Find(candidate => candidate.Id == id);
            if (session is not null)
            {
                OpenSessions.Remove(session);
            }
        }

        session?.Dispose();
        return session;
    }
}
