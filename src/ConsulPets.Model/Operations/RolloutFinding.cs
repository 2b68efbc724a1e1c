namespace ConsulPets.Operations;

/// <summary>What a check of an operation has found before the prompt.</summary>
internal sealed record RolloutFinding
{
    public static RolloutFinding None { get; } = new();

    public PlanRefusal? Refusal { get; init; }

    /// <summary>What is wrong with the set, whether or not the operation runs. The user sees these at once.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>
    /// What can go wrong if the operation runs. These are in the prompt, and become warnings when the user confirms.
    /// </summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <summary>What helps the user to decide. These are only in the prompt, so they stop no script.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<FirstStep> Steps { get; init; } = [];

    public static RolloutFinding Refuse(PlanRefusal? refusal) => new() { Refusal = refusal };

    public static RolloutFinding Warn(string? warning) =>
        warning is null ? None : new RolloutFinding { Warnings = [warning] };

    public RolloutFinding Merge(RolloutFinding other) =>
        new()
        {
            Refusal = Refusal ?? other.Refusal,
            Warnings = [.. Warnings, .. other.Warnings],
            Risks = [.. Risks, .. other.Risks],
            Notes = [.. Notes, .. other.Notes],
            Steps = [.. Steps, .. other.Steps],
        };
}

/// <summary>A step that runs under the Lease, before the operation writes anything.</summary>
/// <param name="PlanStep">The line in the plan.</param>
internal sealed record FirstStep(FirstStepKind Kind, ConsulPetStep PlanStep);

internal enum FirstStepKind
{
    LoadCertificate,
    ValidateFiles,
    SaveSnapshot,
    StoreMutation,
}
