namespace ConsulPets.Diagnostics;

/// <summary>The checks of Test-ConsulPetSet.</summary>
internal static class PetSetChecks
{
    // Warnings are sorted by these ranks, with the most harmful first. Other results keep the order of the table.
    private const int DataAtRisk = 0;
    private const int ApplicationsFail = 100;
    private const int QuorumAtRisk = 200;
    private const int BreaksLater = 300;
    private const int Minor = 400;

    private static readonly Check[] Checks =
    [
        new("Operation", OperationChecks.CheckOperation),
        new(ServingCheck.Name, ServingCheck.Run, ApplicationsFail),
        new("Consul", ConsulChecks.CheckConsul, QuorumAtRisk, IsSymptom: true),
        new("NodeNames", MemberChecks.CheckNodeNames, QuorumAtRisk + 1),
        new("Leader", ConsulChecks.CheckLeader, QuorumAtRisk + 2, IsSymptom: true),
        new("Quorum", ConsulChecks.CheckQuorum, QuorumAtRisk + 3, IsSymptom: true, IsForProduction: true),
        new("Voters", ConsulChecks.CheckVoters, QuorumAtRisk + 4, IsSymptom: true),
        new("Pods", PodChecks.CheckPods, QuorumAtRisk + 5, IsSymptom: true),
        new("Image", static subject => PodChecks.CheckImage(subject.Observation), QuorumAtRisk + 6),
        new("Members", MemberChecks.CheckMembers, QuorumAtRisk + 7, IsSymptom: true),
        new("RaftPeers", MemberChecks.CheckRaftPeers, QuorumAtRisk + 8, IsSymptom: true),
        new("NodeIds", MemberChecks.CheckNodeIds, QuorumAtRisk + 9),
        new("Wan", WanChecks.CheckWan, ApplicationsFail + 2),
        new("Update", UpdateChecks.CheckUpdate, QuorumAtRisk + 10, IsSymptom: true),
        new("Versions", UpdateChecks.CheckVersions, QuorumAtRisk + 11, IsSymptom: true, IsForProduction: true),
        new(ReleaseCheck.Name, ReleaseCheck.Run, DataAtRisk + 2, Applies: IfAsked(SetEvidence.Release)),
        new("Source", UpdateChecks.CheckSource),
        new("MinQuorum", SizeChecks.CheckMinQuorum),
        new("BootstrapExpect", SizeChecks.CheckBootstrapExpect),
        new("Size", SizeChecks.CheckSize),
        new("Nodes", NodeChecks.CheckNodes, IsForProduction: true),
        new("Spread", NodeChecks.CheckSpread, IsForProduction: true),
        new("Budget", BudgetChecks.CheckBudget, IsForProduction: true),
        new("Volumes", VolumeChecks.CheckVolumes, DataAtRisk + 1, IsForProduction: true),
        new("Disk", CapacityChecks.CheckDisk, BreaksLater, IsSymptom: true),
        new("Memory", CapacityChecks.CheckMemory, BreaksLater + 1, IsSymptom: true, IsForProduction: true),
        new("CatchUp", CapacityChecks.CheckCatchUp, BreaksLater + 2),
        new("MeshCA", MeshCACheck.Run, BreaksLater + 6),
        new("Backups", BackupChecks.CheckBackups, BreaksLater + 8, IsForProduction: true),
        new("Certificates", CertificateChecks.CheckServerCertificates, BreaksLater + 4),
        new("CA", CertificateChecks.CheckCA, BreaksLater + 5),
        new("Protection", SecretChecks.CheckProtection, BreaksLater + 9, IsForProduction: true),
        new("GossipKey", SecretChecks.CheckGossipKey, BreaksLater + 7),
        new("AgentTokens", SecretChecks.CheckAgentTokens, ApplicationsFail + 3),
        new("Writes", WritesCheck.Run, ApplicationsFail + 4),
        new("Elections", ElectionsCheck.Run, ApplicationsFail + 5, IsSymptom: true),
        // 'Serving' quotes the errors of a peering without its reason.
        new("Peerings", PeeringsCheck.Run, ApplicationsFail - 1),
        new(ComponentsCheck.Name, ComponentsCheck.Run, ApplicationsFail + 6),
        new(DataCheck.Name, DataCheck.Run, DataAtRisk, Applies: DataCheck.Applies),
        // These cost time or need Pods. The user has asked for their answer, so one that cannot run returns Unknown,
        // which fails a gate.
        new(ColdStartCheck.Name, ColdStartCheck.Run, BreaksLater + 3, Applies: IfAsked(SetEvidence.ColdStart)),
        new(ApplicationsCheck.Name, ApplicationsCheck.Run, ApplicationsFail + 1, Applies: IsDeep),
        new(MeshCheck.Name, MeshCheck.Run, ApplicationsFail + 7, Applies: MeshCheck.Applies),
    ];

    /// <summary>The names that docs/checks.md lists.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Checks.Select(static check => check.Name)];

    /// <summary>
    /// Returns one result per check: first lost data, then the cause, then an unfinished operation, then Failed,
    /// Unknown, Warning, Passed, and Skipped.
    /// </summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(
        PetSetObservation observation,
        CollectedEvidence evidence,
        bool production = false
    ) =>
        [
            .. Evaluate(observation, evidence, production)
                .Select(check => CreateResult(check.Name, check.Verdict, observation)),
        ];

    /// <inheritdoc cref="Run"/>
    public static IReadOnlyList<(string Name, CheckVerdict Verdict)> Evaluate(
        PetSetObservation observation,
        CollectedEvidence evidence,
        bool production = false
    )
    {
        var subject = new CheckSubject(observation, evidence);
        (Check Check, CheckVerdict Verdict)[] results =
        [
            .. from check in Checks
            where check.Applies is null || check.Applies(evidence)
            let verdict = new CheckSubject(observation, evidence).Run(check.Run)
            let strictVerdict = production ? AdaptToProduction(check, verdict, subject) : verdict
            select (check, strictVerdict.SuggestFactsIfUnexplained(observation.Workload)),
        ];
        bool hasFailedCheck = results.Any(static result =>
            result.Verdict.Result is CheckResult.Failed or CheckResult.Unknown
        );
        int causeIndex = Array.FindIndex(results, result => result.Check.Name == observation.Cause?.Check);
        if (causeIndex >= 0)
        {
            results[causeIndex].Verdict = ReplaceWithCause(results[causeIndex].Verdict, subject, hasFailedCheck);
        }

        IEnumerable<(Check, CheckVerdict)> sortedResults = results
            .OrderByDescending(result => result.Check.Name == DataCheck.Name && subject.Clues.Evidence.Loss is not null)
            .ThenBy(result => RankByResult(result.Check.Name, result.Verdict, observation))
            .ThenBy(static result => RankByHarm(result.Check, result.Verdict));

        var filter = new FixFilter(subject);
        var filteredResults = new List<(string Name, CheckVerdict Verdict)>();
        foreach ((Check check, CheckVerdict verdict) in sortedResults)
        {
            filteredResults.Add((check.Name, filter.Apply(check.Name, check.IsSymptom, verdict)));
        }

        return filteredResults;
    }

    /// <summary>
    /// Returns whether a pet set works. Skipped checks do not count, and warnings only for -ColdStart and -Production.
    /// </summary>
    public static bool IsSuccess(IEnumerable<ConsulPetSetCheck> checks) =>
        checks.All(static check =>
            check
                is { Result: CheckResult.Passed or CheckResult.Skipped }
                    or { Result: CheckResult.Warning, Name: not ColdStartCheck.Name, FailsGate: false }
        );

    /// <summary>Returns whether the requested trial of a start has left a doubt, which the user must hear of.</summary>
    public static bool IsUnanswered(ConsulPetSetCheck check) =>
        check is { Name: ColdStartCheck.Name, Result: CheckResult.Skipped };

    public static bool IsDeep(CollectedEvidence evidence) => evidence.Contains(SetEvidence.Data);

    public static ConsulPetSetCheck CreateResult(string name, CheckVerdict verdict, PetSetObservation observation) =>
        new()
        {
            Name = name,
            PetSet = observation.Workload.Name,
            Namespace = observation.Workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Result = verdict.Result,
            Detail = PlainText.Sanitize(verdict.DescribeWithLogs()),
            ReportDetail = PlainText.Sanitize(verdict.DescribeWithoutLogs(observation.Workload)),
            Cause = observation.Cause?.Check == name ? $"{observation.Cause.Kind}" : null,
            Fix = verdict.Fix?.ToCommandText(observation.Workload),
            Target = [.. verdict.Target],
            FailsGate = verdict.FailsGate,
            IsUnread = verdict is { IsUnread: true, Result: CheckResult.Skipped },
        };

    private static CheckVerdict AdaptToProduction(Check check, CheckVerdict verdict, CheckSubject subject) =>
        check.IsForProduction ? verdict.ForProduction() : PodAdvice.AddToWaitingChange(subject, verdict);

    private static Func<CollectedEvidence, bool> IfAsked<T>(EvidenceKey<T> key)
        where T : class => evidence => evidence.Contains(key);

    /// <param name="hasFailedCheck">Whether any check fails by itself.</param>
    private static CheckVerdict ReplaceWithCause(CheckVerdict checkVerdict, CheckSubject subject, bool hasFailedCheck)
    {
        PetSetObservation observation = subject.Observation;
        Cause cause = observation.Cause!;
        bool isSetWorking = cause.Kind switch
        {
            // A server that was killed can be healthy again.
            CauseKind.OutOfMemory => WaitRules.Evaluate(WaitCondition.Stable, observation).IsMet,
            CauseKind.NotKnown or CauseKind.PodCannotEnd => !hasFailedCheck,
            _ => false,
        };
        bool checkHasBetterFix =
            cause is { Kind: CauseKind.NotKnown, NeedsRevertAtSource: false, Fix: not { MakesChanges: true } }
            && checkVerdict.Fix is { MakesChanges: true };
        CheckVerdict verdict = CheckVerdict.FromCause(cause);
        if (isSetWorking)
        {
            verdict = verdict with { Result = CheckResult.Warning };
        }

        if (!checkHasBetterFix)
        {
            return verdict;
        }

        Advice showFacts = Advice.Run("For more facts", Suggestion.ShowFacts(subject.Name).ToCommand(subject.Name));
        return verdict.Append(showFacts.Format(subject.Workload.Scope)) with { Fix = checkVerdict.Fix };
    }

    private static int RankByResult(string name, CheckVerdict verdict, PetSetObservation observation)
    {
        if (name == observation.Cause?.Check)
        {
            return -2;
        }

        if (name == "Operation" && verdict.Result != CheckResult.Passed)
        {
            return -1;
        }

        // The values of CheckResult rise with their severity.
        return CheckResult.Failed - verdict.Result;
    }

    private static int RankByHarm(Check check, CheckVerdict verdict) =>
        verdict switch
        {
            { Result: CheckResult.Warning, IsMinor: false } => check.WarningRank,
            { Result: CheckResult.Passed, IsNotable: true } => 0,
            _ => Minor,
        };

    /// <param name="IsSymptom">
    /// Whether the check fails for many causes. It then suggests nothing beside the cause.
    /// </param>
    /// <param name="Applies">Returns whether the check runs. Null if it always does.</param>
    /// <param name="IsForProduction">Whether the check covers something that production needs.</param>
    private sealed record Check(
        string Name,
        Func<CheckSubject, CheckVerdict> Run,
        int WarningRank = Minor,
        bool IsSymptom = false,
        Func<CollectedEvidence, bool>? Applies = null,
        bool IsForProduction = false
    );
}
