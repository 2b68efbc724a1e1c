namespace ConsulPets.Changing;

/// <summary>
/// What a planner decides: the next step, a reason to wait, or a refusal. None of them if nothing is left to do.
/// </summary>
/// <param name="Target">The server or the volume that the step changes. Null if it changes the set.</param>
/// <param name="OtherServers">The other servers that the step concerns.</param>
internal sealed record Decision<TStep>(
    TStep? Step = null,
    string? Target = null,
    IReadOnlyList<string>? OtherServers = null,
    string? WaitReason = null,
    PlanRefusal? Refusal = null
)
    where TStep : struct, Enum
{
    public bool IsDone => Step is null && WaitReason is null && Refusal is null;

    public static implicit operator Decision<TStep>(TStep step) => new(step);

    public static implicit operator Decision<TStep>(PlanRefusal refusal) => new(Refusal: refusal);
}
