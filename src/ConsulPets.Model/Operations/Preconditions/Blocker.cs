namespace ConsulPets.Operations;

/// <summary>
/// The reason why a precondition is not met. <see cref="BlockerDecisions"/> decides what an operation does about it.
/// </summary>
internal abstract record Blocker
{
    /// <summary>The rollback that follows if the run ends for this reason. Null if the change stays.</summary>
    public AutomaticRollback? Rollback { get; init; }

    public static Blocker Wait(PreconditionKind precondition, string reason) => new Waiting(precondition, reason);

    public static Blocker Refuse(PlanRefusal refusal) => new Refused(refusal);

    public static Blocker Refuse(ErrorId id, string message, Advice advice) =>
        Refuse(new PlanRefusal(id, message, advice));

    public static Blocker? FromRefusal(PlanRefusal? refusal) => refusal is null ? null : Refuse(refusal);

    /// <summary>A condition that can resolve by itself.</summary>
    public sealed record Waiting(PreconditionKind Precondition, string Reason) : Blocker;

    /// <summary>A condition that only the user can change.</summary>
    public sealed record Refused(PlanRefusal Refusal) : Blocker;

    /// <summary>Another server must be the leader.</summary>
    public sealed record WrongLeader(ObservedPod Successor, string Reason) : Blocker;

    /// <summary>Autopilot's MinQuorum is above the majority of the smaller set.</summary>
    public sealed record MinQuorumTooHigh(int Majority) : Blocker;

    /// <summary>A server that has stopped for good is still in Raft or gossip.</summary>
    public sealed record DeadServer(StalePet Server) : Blocker;

    /// <summary>The data of a server differs from that of the others, or cannot be verified.</summary>
    public sealed record DataInDoubt(ObservedPod Pod, string Evidence) : Blocker;
}
