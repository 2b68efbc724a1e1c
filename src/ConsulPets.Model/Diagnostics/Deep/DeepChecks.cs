namespace ConsulPets.Diagnostics;

/// <summary>What only -Deep reads. <c>PetSetChecker</c> fills each property.</summary>
internal sealed record ObservedDeep
{
    public DataSurvey Data { get; init; } = new();

    public Fact<ObservedApplications> Applications { get; init; } = new(null, null);

    public ObservedDiscovery Discovery { get; init; } = new();
}

/// <summary>
/// The checks that cost time or need Pods. The user has asked for their answer, so a check that cannot run returns Unknown, which fails a gate. Skipped
/// means only that the check does not apply.
/// </summary>
internal static class DeepChecks
{
    private static readonly (string Name, Func<CheckSubject, CheckVerdict> Run)[] Checks =
    [
        (ColdStartCheck.Name, static subject => ColdStartCheck.Run(subject, subject.Surroundings.ColdStart!)),
        (DataCheck.Name, static subject => DataCheck.Run(subject, subject.Surroundings.Deep!.Data)),
        (ApplicationsCheck.Name, ApplicationsCheck.Run),
    ];

    /// <summary>Scripts rely on these names.</summary>
    public static IEnumerable<string> Names => Checks.Select(static check => check.Name);

    /// <summary>Returns the checks that the user has asked for.</summary>
    public static IEnumerable<(string Name, Func<CheckSubject, CheckVerdict> Run)> For(PetSetSurroundings surroundings) =>
        Checks.Where(check => check.Name == ColdStartCheck.Name ? surroundings.ColdStart is not null : surroundings.Deep is not null);

    /// <summary>Returns whether -ColdStart alone got no answer. That fails no gate, but the user must hear of it.</summary>
    public static bool IsUnanswered(ConsulPetSetCheck check) => check is { Name: ColdStartCheck.Name, Result: CheckResult.Skipped };
}
