namespace ConsulPets.Changing;

/// <summary>The steps that -WhatIf shows, with the quorum before and after each.</summary>
/// <param name="Steps">Empty if there is nothing to do.</param>
internal sealed record ConsulPetPlan(string Target, IReadOnlyList<ConsulPetStep> Steps, PlanRefusal? Refusal = null)
{
    /// <summary>
    /// What the steps change in objects that can come from Git, in the words of <see cref="GitOpsRules"/>.
    /// </summary>
    public IReadOnlyList<string> Writes { get; init; } = [];

    /// <summary>The server after which the run pauses. Null if it completes the operation.</summary>
    public string? PausedAfter { get; init; }

    /// <summary>The servers whose Pods are replaced.</summary>
    public IReadOnlyList<string> NewPods { get; init; } = [];

    public IReadOnlyList<string> RestartsInPlace { get; init; } = [];

    /// <summary>
    /// How the servers get a new template, and why. Servers with the same update method share a line.
    /// </summary>
    public IReadOnlyList<string> UpdateMethods { get; init; } = [];
}

/// <summary>One step of a plan. Numbers are null if unknown.</summary>
internal sealed record ConsulPetStep(string Action, string Target, string Reason)
{
    /// <summary>The server that the step starts, stops, or restarts. Null for other steps.</summary>
    public string? Server { get; init; }

    public int? VotersBefore { get; init; }

    public int? VotersAfter { get; init; }

    public int? ToleranceBefore { get; init; }

    /// <summary>The lowest failure tolerance during the step.</summary>
    public int? ToleranceAfter { get; init; }
}
