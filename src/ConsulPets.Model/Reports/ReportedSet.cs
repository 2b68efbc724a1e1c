using ConsulPets.Diagnostics;
using static System.FormattableString;

namespace ConsulPets.Reports;

/// <summary>The checks and the state of a pet set, from the same observation.</summary>
/// <param name="State">Null if the set could not be read.</param>
internal sealed record ReportedSet(string Name, IReadOnlyList<ConsulPetSetCheck> Checks, ConsulPetSetState? State)
{
    public IReadOnlyList<ObservedNode> Nodes { get; init; } = [];

    public IReadOnlyList<ObservedClaim> Claims { get; init; } = [];

    public string Status => State?.Status ?? "Not checked";

    public IEnumerable<ConsulPetSetCheck> Findings =>
        Checks.Where(static check =>
            check.Result is not (CheckResult.Passed or CheckResult.Skipped) || PetSetChecks.IsUnanswered(check)
        );

    /// <summary>For example "2 failed, 1 warning, 20 passed".</summary>
    public string Counts =>
        string.Join(
            ", ",
            Checks
                .GroupBy(static check => check.Result)
                .Select(static same =>
                    same.Key == CheckResult.Warning
                        ? Phrases.Count(same.Count(), "warning")
                        : Invariant($"{same.Count()} {same.Key.ToLowerInvariant()}")
                )
        );

    /// <summary>The answer in one line, with the names of the checks that found something.</summary>
    public string Verdict
    {
        get
        {
            string[] failed =
            [
                .. Checks.Where(static check => !PetSetChecks.AllWell([check])).Select(static check => check.Name),
            ];
            string[] others = [.. Findings.Select(static check => check.Name)];
            if (failed.Length > 0)
            {
                return $"{Name} does not pass {Phrases.List(failed)}: {Counts}.";
            }

            string state = others.Length > 0 ? $"passes, but see {Phrases.List(others)}" : "is healthy";
            return $"{Name} {state}: {Counts}. If an application fails, use Test-ConsulService.";
        }
    }

    /// <summary>The key figures, each with the check that judges it.</summary>
    public IReadOnlyList<(string Name, string Check, string Value)> Facts =>
        State is null
            ? []
            :
            [
                (
                    "Leader",
                    "Leader",
                    State.Leader
                        ?? (State.Status is PetSetStatus.Unreachable or PetSetStatus.Unknown ? "unknown" : "none")
                ),
                (
                    "Healthy voters",
                    "Voters",
                    State is { HealthyVoters: { } healthy, Voters: { } voters }
                        ? Invariant($"{healthy} of {voters}")
                        : "unknown"
                ),
                (
                    "Failure tolerance",
                    "Quorum",
                    State.FailureTolerance is { } tolerance ? Phrases.Count(tolerance, "server") : "unknown"
                ),
                ("Backup", "Backups", State.Backup),
                ("Certificate", "Certificates", State.Certificate),
            ];

    public static ReportedSet Of(PetSetObservation observation, PetSetSurroundings surroundings)
    {
        ObservedCertificate[]? certificates = surroundings.Certificates.Value is { } own
            ? [.. own, .. surroundings.CACertificates.Value ?? []]
            : null;
        ConsulPetSetState state = observation.ToState(surroundings.Backups.Value, certificates);
        return new ReportedSet(observation.Workload.FullName, PetSetChecks.Run(observation, surroundings), state)
        {
            Nodes = surroundings.Nodes.Value ?? [],
            Claims = observation.Claims,
        };
    }

    /// <summary>
    /// Returns an error as a failed check, so that no report looks good because a set is missing from it.
    /// </summary>
    public static ReportedSet Unreadable(string name, ErrorId error, string detail) =>
        new(
            name,
            [
                new ConsulPetSetCheck
                {
                    PetSet = name,
                    Name = error.ToString(),
                    Result = CheckResult.Failed,
                    Detail = detail,
                },
            ],
            null
        );

    /// <summary>
    /// Adds the context to the names if the sets are in several clusters, where they often have the same name.
    /// </summary>
    public static IReadOnlyList<ReportedSet> Distinguish(IReadOnlyList<ReportedSet> sets) =>
        sets.Select(static set => set.State?.Context).OfType<string>().Distinct().Count() < 2
            ? sets
            :
            [
                .. sets.Select(static set =>
                    set.State?.Context is { } context ? set with { Name = $"{set.Name} in {context}" } : set
                ),
            ];
}
