using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using static System.FormattableString;

namespace ConsulPets.Reports;

/// <summary>The checks and the state of a pet set, from the same observation, or the results of a service.</summary>
/// <param name="State">Null if the set could not be read.</param>
internal sealed record ReportedSet(string Name, IReadOnlyList<ConsulPetSetCheck> Checks, ConsulPetSetState? State)
{
    public IReadOnlyList<ObservedNode> Nodes { get; init; } = [];

    public IReadOnlyList<ObservedClaim> Claims { get; init; } = [];

    /// <summary>Whether these are the piped results of a service, which has no state.</summary>
    public bool IsService { get; private init; }

    public bool IsUnread => State is null && !IsService;

    public string? Context => IsService ? Checks[0].Context : State?.Context;

    public string Status
    {
        get
        {
            if (IsService)
            {
                return PetSetChecks.IsSuccess(Checks) ? nameof(CheckResult.Passed) : nameof(CheckResult.Failed);
            }

            return State?.Status ?? "Not checked";
        }
    }

    private IReadOnlyList<ConsulPetSetCheck> PipedChecks { get; init; } = [];

    public IEnumerable<ConsulPetSetCheck> Findings =>
        Checks.Where(static check =>
            check.Result is not (CheckResult.Passed or CheckResult.Skipped) || PetSetChecks.IsUnanswered(check)
        );

    /// <summary>For example "2 failed, 1 warning, 20 passed".</summary>
    public string Counts => string.Join(", ", Checks.GroupBy(static check => check.Result).Select(FormatCount));

    /// <summary>The answer in one line, with the names of the checks that found something.</summary>
    public string Verdict
    {
        get
        {
            string[] failedNames = Checks.Where(static check => !PetSetChecks.IsSuccess([check])).GetNames();
            string[] findingNames = Findings.GetNames();
            if (failedNames.Length > 0)
            {
                return $"{Name} does not pass {Phrases.List(failedNames)}: {Counts}.";
            }

            string state = findingNames.Length > 0 ? $"passes, but see {Phrases.List(findingNames)}" : "is healthy";
            string[] unreadNames = Checks.Where(static check => check.IsUnread).GetNames();
            string? unread = unreadNames.Length > 0 ? $" No permission to check {Phrases.List(unreadNames)}." : null;
            return $"{Name} {state}: {Counts}.{unread} If an application fails, use Test-ConsulService.";
        }
    }

    /// <summary>The key figures, each with the check that evaluates it.</summary>
    public IReadOnlyList<(string Name, string Check, string Value)> Facts
    {
        get
        {
            if (State is null)
            {
                return [];
            }

            bool isUnread = State.Status is PetSetStatus.Unreachable or PetSetStatus.NoAccess or PetSetStatus.Unknown;
            string noLeader = isUnread ? "unknown" : "none";
            string voters = State is { HealthyVoters: { } healthyCount, Voters: { } voterCount }
                ? Invariant($"{healthyCount} of {voterCount}")
                : "unknown";
            string tolerance = State.FailureTolerance is { } count ? Phrases.Count(count, "server") : "unknown";
            return
            [
                ("Leader", "Leader", State.Leader ?? noLeader),
                ("Healthy voters", "Voters", voters),
                ("Failure tolerance", "Quorum", tolerance),
                ("Backup", "Backups", State.Backup),
                ("Certificate", "Certificates", State.Certificate),
            ];
        }
    }

    public static ReportedSet FromObservation(
        PetSetObservation observation,
        CollectedEvidence evidence,
        bool production = false
    )
    {
        IReadOnlyList<ObservedCertificate>? certificates = evidence.Find(SetEvidence.Certificates);
        if (certificates is not null)
        {
            certificates = [.. certificates, .. evidence.Find(SetEvidence.CACertificates) ?? []];
        }

        ConsulPetSetState state = observation.ToState(evidence.Find(SetEvidence.Backups), certificates);
        ConsulPetSetCheck[] checks =
        [
            .. PetSetChecks.Run(observation, evidence, production).Select(static check => check.WithoutLogs()),
        ];
        return new ReportedSet(observation.Workload.FullName, checks, state)
        {
            Nodes = evidence.Find(SetEvidence.Nodes) ?? [],
            Claims = observation.Claims,
        };
    }

    /// <summary>
    /// Returns an error as a failed check, so that no report looks good because a set is missing from it.
    /// </summary>
    public static ReportedSet FromError(string name, ErrorId error, string detail)
    {
        var check = new ConsulPetSetCheck
        {
            PetSet = name,
            Name = error.ToString(),
            Result = CheckResult.Failed,
            Detail = detail,
        };
        return new(name, [check], State: null);
    }

    /// <summary>
    /// Adds the context to the names if the sets are in several clusters, where they often have the same name.
    /// </summary>
    public static IReadOnlyList<ReportedSet> DisambiguateNames(IReadOnlyList<ReportedSet> sets)
    {
        int contextCount = sets.Select(static set => set.Context).OfType<string>().Distinct().Count();
        return contextCount < 2 ? sets : [.. sets.Select(AddContextToName)];
    }

    /// <summary>Returns a part of the report for each service and caller.</summary>
    public static IEnumerable<ReportedSet> FromServiceResults(IEnumerable<PipedCheck> results)
    {
        foreach (var group in results.GroupBy(static result => (Name: result.DescribeSubject(), result.Check.Context)))
        {
            IEnumerable<ConsulPetSetCheck> checks = group
                .Select(static result => result.Check)
                .DistinctBy(static check => check.ToString());
            yield return new ReportedSet(group.Key.Name, [.. checks], State: null) { IsService = true };
        }
    }

    /// <summary>Adds an earlier result, for example of -Deep, unless the command has checked the same again.</summary>
    /// <param name="isDeep">Whether the command has sent test writes too.</param>
    public ReportedSet WithPipedCheck(ConsulPetSetCheck pipedCheck, bool isDeep)
    {
        ConsulPetSetCheck? repeatedCheck = Checks
            .Except(PipedChecks)
            .FirstOrDefault(check => check.Name == pipedCheck.Name);
        if (repeatedCheck is not null)
        {
            bool sawLess =
                repeatedCheck.Result == CheckResult.Skipped
                || (!isDeep && repeatedCheck is { Name: "Writes", Result: not CheckResult.Failed });
            if (!sawLess || pipedCheck.Result != CheckResult.Failed)
            {
                return this;
            }
        }

        return this with
        {
            Checks = [.. Checks.Where(check => check != repeatedCheck), pipedCheck],
            PipedChecks = [.. PipedChecks, pipedCheck],
        };
    }

    private static ReportedSet AddContextToName(ReportedSet set) =>
        set.Context is { } context ? set with { Name = $"{set.Name} in {context}" } : set;

    private static string FormatCount(IGrouping<CheckResult, ConsulPetSetCheck> checks) =>
        checks.Key == CheckResult.Warning
            ? Phrases.Count(checks.Count(), "warning")
            : Invariant($"{checks.Count()} {checks.Key.ToString().ToLowerInvariant()}");
}
