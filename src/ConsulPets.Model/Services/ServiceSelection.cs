using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>A name with wildcards.</summary>
/// <param name="OnlyFailing">Whether to select only the services that have a failing check.</param>
internal sealed record ServicePattern(string Text, Func<string, bool> IsMatch, bool OnlyFailing)
{
    /// <summary>A registered name such as 'web[1]' is not a pattern. An asterisk is always a wildcard.</summary>
    public bool IsRegisteredName(string[] names) =>
        !Text.Contains('*', StringComparison.Ordinal) && names.Contains(Text, StringComparer.OrdinalIgnoreCase);
}

/// <summary>The services to check for a pattern.</summary>
/// <param name="Summary">The result for all other services. Null if the names are the whole answer.</param>
internal sealed record ServiceSelection(IReadOnlyList<string> Names, ConsulPetSetCheck? Summary)
{
    public static ObservedFailure HiddenByAcls { get; } =
        new(
            ErrorId.ConsulPermissionDenied,
            "ACLs can hide services or their checks.",
            "Specify the names, or use a token with service:read and node:read for all names. "
                + "Before Consul 1.11, use a management token."
        );

    /// <param name="catalogCount">The number of services that the token can see.</param>
    /// <param name="failure">Why the names can be incomplete.</param>
    public static ServiceSelection Create(
        ServicePattern pattern,
        string[] names,
        int catalogCount,
        ObservedFailure? failure,
        PetSetObservation set
    )
    {
        CheckVerdict? verdict = null;
        if (failure is not null)
        {
            verdict = CheckVerdict.Unknown(
                $"Some services may not have been checked. {CheckEvidence.Describe(failure, set)}"
            );
        }
        else if (pattern.OnlyFailing)
        {
            verdict = SummarizeHealth(names, catalogCount);
        }
        else if (names.Length == 0)
        {
            verdict = CheckVerdict.Failed(
                $"No registered service matches '{pattern.Text}'.",
                new Suggestion.Show($"Invoke-ConsulApi catalog/services {set.Workload.Name}")
            );
        }

        ServiceCheckName checkName = pattern.OnlyFailing ? ServiceCheckName.Health : ServiceCheckName.Registration;
        return new ServiceSelection(
            names,
            verdict is null ? null : ServiceChecks.CreateResult(checkName, verdict, set)
        );
    }

    private static CheckVerdict SummarizeHealth(string[] names, int catalogCount)
    {
        const string Limit = "To find other faults, such as a missing registration, specify the name of the service.";
        string catalog = $"The catalog has {Phrases.Count(catalogCount, "service")}";
        return names.Length == 0
            ? CheckVerdict.Passed($"{catalog}, and none has a failing check. Only the health checks were read. {Limit}")
            : CheckVerdict.Skipped(
                $"{catalog}. The command examined only {Phrases.Count(names.Length, "service")} with a failing "
                    + $"check or only sidecars: {Phrases.List(names)}. {Limit}"
            );
    }
}
