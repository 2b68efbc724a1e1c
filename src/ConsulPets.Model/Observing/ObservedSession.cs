namespace ConsulPets.Observing;

/// <summary>A session of an application, which can hold locks.</summary>
/// <param name="Node">The agent that has created it.</param>
/// <param name="HasNodeChecks">Whether it ends when gossip reports its node as failed.</param>
internal sealed record ObservedSession(string Id, string Name, string Node, bool HasNodeChecks)
{
    /// <summary>Whether it has a TTL, or a check of its application.</summary>
    public bool EndsByItself { get; init; }

    /// <summary>Returns "the sessions 'a', 'b'". A session without a name is shown by the start of its ID.</summary>
    public static string Describe(IReadOnlyCollection<ObservedSession> sessions) =>
        $"the session{(sessions.Count > 1 ? "s" : null)} "
        + Phrases.List([
            .. sessions
                .Select(static session => $"'{(session.Name.Length > 0 ? session.Name : session.Id.Split('-')[0])}'")
                .Distinct(),
        ]);

    /// <summary>
    /// Returns the sentence for the result of a command. Null if none of the sessions has ended, or if that is unknown.
    /// </summary>
    public static string? Ended(IEnumerable<ObservedSession> before, IReadOnlyList<ObservedSession>? after) =>
        after is not null
        && before.ExceptBy(after.Select(static session => session.Id), static session => session.Id).ToArray()
            is [_, ..] ended
            ? $"This has ended {Describe(ended)}."
            : null;
}
