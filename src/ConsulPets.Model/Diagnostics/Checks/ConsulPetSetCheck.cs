namespace ConsulPets;

/// <summary>The values of <see cref="ConsulPetSetCheck.Result"/>.</summary>
public static class CheckResult
{
    /// <summary>No problem was found.</summary>
    public const string Passed = nameof(Passed);

    /// <summary>The pet set works, but the next failure, drain, or rollout can cause a problem.</summary>
    public const string Warning = nameof(Warning);

    /// <summary>Something does not work.</summary>
    public const string Failed = nameof(Failed);

    /// <summary>The check lacks data, for example because no server responds.</summary>
    public const string Unknown = nameof(Unknown);

    /// <summary>
    /// The check does not apply, for example because the servers do not use TLS, or a permission is missing.
    /// </summary>
    public const string Skipped = nameof(Skipped);
}

/// <summary>The result of one check of a pet set, and the command that fixes the problem.</summary>
public sealed record ConsulPetSetCheck : ClusterObject
{
    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name of the check, for example Leader, Quorum, or Budget.</summary>
    public required string Name { get; init; }

    /// <summary>Passed, Warning, Failed, Unknown, or Skipped.</summary>
    public required string Result { get; init; }

    /// <summary>The name of the cause, for example VolumeFull. Null unless this result explains the others.</summary>
    public string? Cause { get; init; }

    /// <summary>What the check found.</summary>
    public required string Detail { get; init; }

    /// <summary>
    /// The command that fixes the problem or shows its cause. Null if there is none, or if another check suggests it.
    /// You can paste it as it is.
    /// </summary>
    public string? Fix { get; init; }

    /// <summary>
    /// The names of the affected servers, peers, volumes, or nodes. Empty if the whole pet set is affected.
    /// </summary>
    public TextList Target { get; init; } = [];

    /// <summary>Returns one line for a log.</summary>
    /// <returns>Name, result, and detail.</returns>
    public override string ToString() => $"{Name}: {Result}: {Detail}";
}
