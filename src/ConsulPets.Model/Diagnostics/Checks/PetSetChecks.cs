namespace ConsulPets.Diagnostics;

/// <summary>The checks of Test-ConsulPetSet.</summary>
internal static class PetSetChecks
{
    // Warnings are sorted by their harm. Other results keep the order of the table.
    private const int DataAtRisk = 0;
    private const int ApplicationsFail = 100;
    private const int QuorumAtRisk = 200;
    private const int BreaksLater = 300;
    private const int Minor = 400;

    private static readonly Check[] Checks =
    [
        new("Operation", OperationChecks.Operation),
        new(ServingCheck.Name, ServingCheck.Run, ApplicationsFail),
        new("Consul", ConsulChecks.Consul, QuorumAtRisk, IsSymptom: true),
        new("NodeNames", MemberChecks.NodeNames, QuorumAtRisk + 1),
        new("Leader", ConsulChecks.Leader, QuorumAtRisk + 2, IsSymptom: true),
        new("Quorum", ConsulChecks.Quorum, QuorumAtRisk + 3, IsSymptom: true),
        new("Voters", ConsulChecks.Voters, QuorumAtRisk + 4, IsSymptom: true),
        new("Pods", PodChecks.Pods, QuorumAtRisk + 5, IsSymptom: true),
        new("Image", static subject => PodChecks.Image(subject.Observation), QuorumAtRisk + 6),
        new("Members", MemberChecks.Members, QuorumAtRisk + 7, IsSymptom: true),
        new("RaftPeers", MemberChecks.RaftPeers, QuorumAtRisk + 8, IsSymptom: true),
        new("NodeIds", MemberChecks.NodeIds, QuorumAtRisk + 9),
        new("Wan", WanChecks.Wan, ApplicationsFail + 2),
        new("Update", UpdateChecks.Update, QuorumAtRisk + 10, IsSymptom: true),
        new("Versions", UpdateChecks.Versions, QuorumAtRisk + 11, IsSymptom: true),
        new("Source", UpdateChecks.Source),
        new("MinQuorum", SizeChecks.MinQuorum),
        new("BootstrapExpect", SizeChecks.BootstrapExpect),
        new("Size", SizeChecks.Size),
        new("Nodes", NodeChecks.Nodes),
        new("Spread", NodeChecks.Spread),
        new("Budget", BudgetChecks.Budget),
        new("Volumes", VolumeChecks.Volumes, DataAtRisk + 1),
        new("Disk", CapacityChecks.Disk, BreaksLater, IsSymptom: true),
        new("Memory", CapacityChecks.Memory, BreaksLater + 1, IsSymptom: true),
        new("CatchUp", CapacityChecks.CatchUp, BreaksLater + 2),
        new("MeshCA", CapacityChecks.MeshCA, BreaksLater + 6),
        new("Backups", BackupChecks.Backups, BreaksLater + 8),
        new("Certificates", CertificateChecks.Servers, BreaksLater + 4),
        new("CA", CertificateChecks.CA, BreaksLater + 5),
        new("Protection", SecretChecks.Protection, BreaksLater + 9),
        new("GossipKey", SecretChecks.GossipKey, BreaksLater + 7),
        new("AgentTokens", SecretChecks.AgentTokens, ApplicationsFail + 3),
        new("Writes", WritesCheck.Run, ApplicationsFail + 4),
        new("Elections", ElectionsCheck.Run, ApplicationsFail + 5, IsSymptom: true),
        // 'Serving' quotes the errors of a peering without its reason.
        new("Peerings", PeeringsCheck.Run, ApplicationsFail - 1),
        // These cost time or need Pods. The user has asked for their answer, so one that cannot run returns Unknown,
        // which fails a gate.
        new(
            ColdStartCheck.Name,
            static subject => ColdStartCheck.Run(subject, subject.Surroundings.ColdStart!),
            BreaksLater + 3,
            Needs: static read => read.ColdStart
        ),
        new(
            DataCheck.Name,
            static subject => DataCheck.Run(subject, subject.Surroundings.Deep!.Data),
            DataAtRisk,
            Needs: static read => read.Deep
        ),
        new(ApplicationsCheck.Name, ApplicationsCheck.Run, ApplicationsFail + 1, Needs: static read => read.Deep),
        new(MeshCheck.Name, MeshCheck.Run, Needs: static read => read.Deep),
    ];

    /// <summary>Scripts rely on these names.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Checks.Select(static check => check.Name)];

    /// <summary>
    /// Returns one result per check: first the cause, then an unfinished operation, then Failed, Unknown, Warning,
    /// Passed, and Skipped.
    /// </summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(
        PetSetObservation observation,
        PetSetSurroundings surroundings
    ) => [.. Judge(observation, surroundings).Select(check => Result(check.Name, check.Verdict, observation))];

    /// <inheritdoc cref="Run"/>
    public static IReadOnlyList<(string Name, CheckVerdict Verdict)> Judge(
        PetSetObservation observation,
        PetSetSurroundings surroundings
    )
    {
        var subject = new CheckSubject(observation, surroundings);
        IEnumerable<Check> checks = Checks.Where(check => check.Needs is null || check.Needs(surroundings) is not null);
        (Check Check, CheckVerdict Verdict)[] verdicts = [.. checks.Select(check => (check, check.Run(subject)))];
        bool fails = verdicts.Any(static one => one.Verdict.Result is CheckResult.Failed or CheckResult.Unknown);
        var filter = new FixFilter(subject);
        return
        [
            .. verdicts
                .Select(one =>
                    one.Check.Name == observation.Cause?.Check
                        ? one with
                        {
                            Verdict = OfCause(one.Verdict, observation, fails),
                        }
                        : one
                )
                .OrderBy(one => Rank(one.Check.Name, one.Verdict, observation))
                .ThenBy(static one => Harm(one.Check, one.Verdict))
                .Select(one => (one.Check.Name, filter.Apply(one.Check.Name, one.Check.IsSymptom, one.Verdict))),
        ];
    }

    /// <summary>
    /// Returns whether a pet set works. Warnings and skipped checks do not count, except for the answer to -ColdStart.
    /// </summary>
    public static bool AllWell(IEnumerable<ConsulPetSetCheck> checks) =>
        checks.All(static check =>
            check
                is { Result: CheckResult.Passed or CheckResult.Skipped }
                    or { Result: CheckResult.Warning, Name: not ColdStartCheck.Name }
        );

    /// <summary>
    /// Returns whether -ColdStart alone got no answer. That fails no gate, but the user must hear of it.
    /// </summary>
    public static bool IsUnanswered(ConsulPetSetCheck check) =>
        check is { Name: ColdStartCheck.Name, Result: CheckResult.Skipped };

    public static ConsulPetSetCheck Result(string name, CheckVerdict verdict, PetSetObservation observation) =>
        new()
        {
            Name = name,
            PetSet = observation.Workload.Name,
            Namespace = observation.Workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Result = verdict.Result,
            Detail = PlainText.Of(verdict.Detail),
            Cause = observation.Cause?.Check == name ? $"{observation.Cause.Kind}" : null,
            Fix = verdict.Fix?.Text(observation.Workload),
            Target = [.. verdict.Target],
        };

    /// <param name="fails">Whether any check fails by itself.</param>
    private static CheckVerdict OfCause(CheckVerdict own, PetSetObservation observation, bool fails)
    {
        Cause cause = observation.Cause!;
        bool works = cause.Kind switch
        {
            // A server that was killed can be healthy again.
            CauseKind.OutOfMemory => WaitRules.Judge(WaitCondition.Stable, observation).IsMet,
            CauseKind.NotKnown or CauseKind.PodCannotEnd => !fails,
            _ => false,
        };
        bool knowsMore =
            cause is { Kind: CauseKind.NotKnown, NeedsOwner: false, Fix: not { IsCure: true } }
            && own.Fix is { IsCure: true };
        return CheckVerdict.Of(cause) with
        {
            Result = works ? CheckResult.Warning : CheckResult.Failed,
            Fix = knowsMore ? own.Fix : cause.Fix,
        };
    }

    private static int Rank(string name, CheckVerdict verdict, PetSetObservation observation)
    {
        if (name == observation.Cause?.Check)
        {
            return -2;
        }

        return name == "Operation" && verdict.Result != CheckResult.Passed
            ? -1
            : Array.IndexOf(
                [CheckResult.Failed, CheckResult.Unknown, CheckResult.Warning, CheckResult.Passed, CheckResult.Skipped],
                verdict.Result
            );
    }

    private static int Harm(Check check, CheckVerdict verdict) =>
        verdict switch
        {
            { Result: CheckResult.Warning, IsMinor: false } => check.Harm,
            { Result: CheckResult.Passed, IsNotable: true } => 0,
            _ => Minor,
        };

    /// <param name="IsSymptom">
    /// Whether the check fails for many causes. It then suggests nothing beside the cause.
    /// </param>
    /// <param name="Needs">Returns what the command reads only on request. Without it, the check does not run.</param>
    private sealed record Check(
        string Name,
        Func<CheckSubject, CheckVerdict> Run,
        int Harm = Minor,
        bool IsSymptom = false,
        Func<PetSetSurroundings, object?>? Needs = null
    );
}
