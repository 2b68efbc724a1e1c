namespace ConsulPets.Operations;

internal enum OperationDecisionKind
{
    /// <summary>Carry out the step, then observe and decide again.</summary>
    Step,

    /// <summary>Wait, then observe and decide again.</summary>
    Wait,

    Done,

    Refused,
}

/// <summary>The planner's answer.</summary>
/// <remarks>
/// Unlike <see cref="Decision{TStep}"/>, its step carries the state to write, and a wait names its precondition for the
/// simulation.
/// </remarks>
internal sealed record OperationDecision(OperationDecisionKind Kind, string Message)
{
    public OperationStep? Step { get; private init; }

    /// <summary>The precondition that stops the operation for now.</summary>
    public PreconditionKind? Precondition { get; private init; }

    public PlanRefusal? Refusal { get; private init; }

    /// <summary>The server after which the run ends, although the operation is not complete.</summary>
    public string? PausedAfter { get; private init; }

    /// <summary>Whether the run ends, and the message says what the user must do later.</summary>
    public bool HasWorkLeft { get; private init; }

    /// <summary>
    /// What follows if the run ends with this refusal, or times out in this wait. Null if the change stays.
    /// </summary>
    public AutomaticRollback? Rollback { get; init; }

    public static OperationDecision Execute(OperationStep step) =>
        new(OperationDecisionKind.Step, step.Description) { Step = step };

    public static OperationDecision Wait(PreconditionKind precondition, string reason) =>
        new(OperationDecisionKind.Wait, reason) { Precondition = precondition };

    public static OperationDecision Done(string message) => new(OperationDecisionKind.Done, message);

    public static OperationDecision DoneWithWorkLeft(string message) => Done(message) with { HasWorkLeft = true };

    public static OperationDecision Pause(string message, string server) => Done(message) with { PausedAfter = server };

    public static OperationDecision Refuse(PlanRefusal refusal) =>
        new(OperationDecisionKind.Refused, refusal.Message) { Refusal = refusal };

    public static OperationDecision Refuse(ErrorId id, string message, Advice advice) =>
        Refuse(new PlanRefusal(id, message, advice));
}
