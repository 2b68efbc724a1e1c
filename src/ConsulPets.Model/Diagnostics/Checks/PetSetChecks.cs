namespace ConsulPets.Diagnostics;

/// <summary>The checks of Test-ConsulPetSet.</summary>
internal static class PetSetChecks
{
    private static readonly Check[] Checks =
    [
        new("Operation", OperationChecks.Operation),
        new(ServingCheck.Name, ServingCheck.Run),
        new("Consul", ConsulChecks.Consul, IsSymptom: true),
        new("NodeNames", MemberChecks.NodeNames),
        new("Leader", ConsulChecks.Leader, IsSymptom: true),
        new("Quorum", ConsulChecks.Quorum, IsSymptom: true),
        new("Voters", ConsulChecks.Voters, IsSymptom: true),
        new("Pods", PodChecks.Pods, IsSymptom: true),
        new("Image", static subject => PodChecks.Image(subject.Observation)),
        new("Members", MemberChecks.Members, IsSymptom: true),
        new("RaftPeers", MemberChecks.RaftPeers, IsSymptom: true),
        new("NodeIds", MemberChecks.NodeIds),
        new("Wan", WanChecks.Wan),
        new("Update", UpdateChecks.Update, IsSymptom: true),
        new("Versions", UpdateChecks.Versions, IsSymptom: true),
        new("Source", UpdateChecks.Source),
        new("MinQuorum", SizeChecks.MinQuorum),
        new("BootstrapExpect", SizeChecks.BootstrapExpect),
        new("Size", SizeChecks.Size),
        new("Nodes", NodeChecks.Nodes),
        new("Spread", NodeChecks.Spread),
        new("Budget", BudgetChecks.Budget),
        new("Volumes", VolumeChecks.Volumes),
        new("Disk", CapacityChecks.Disk, IsSymptom: true),
        new("Memory", CapacityChecks.Memory, IsSymptom: true),
        new("CatchUp", CapacityChecks.CatchUp),
        new("MeshCA", CapacityChecks.MeshCA),
        new("Backups", BackupChecks.Backups),
        new("Certificates", CertificateChecks.Servers),
        new("CA", CertificateChecks.CA),
        new("Protection", SecretChecks.Protection),
        new("GossipKey", SecretChecks.GossipKey),
        new("AgentTokens", SecretChecks.AgentTokens),
    ];

    // The order of warnings: data at risk, applications that fail now, quorum at risk, and what breaks later. The others follow in the order of the checks.
    private static readonly string[] ByHarm =
    [
        .. (string[])["Data", "Volumes"],
        .. (string[])[ServingCheck.Name, "Applications", "Wan", "AgentTokens"],
        .. (string[])["Consul", "NodeNames", "Leader", "Quorum", "Voters", "Pods", "Image", "Members", "RaftPeers", "NodeIds", "Update", "Versions"],
        .. (string[])["Disk", "Memory", "CatchUp", "ColdStart", "Certificates", "CA", "MeshCA", "GossipKey", "Backups", "Protection"],
    ];

    /// <summary>Scripts rely on these names.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Checks.Select(static check => check.Name)];

    /// <summary>Returns one result per check: first the cause, then an unfinished operation, then Failed, Unknown, Warning, Passed, and Skipped.</summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(PetSetObservation observation, PetSetSurroundings surroundings) =>
        [.. Judge(observation, surroundings).Select(check => Result(check.Name, check.Verdict, observation))];

    /// <inheritdoc cref="Run"/>
    public static IReadOnlyList<(string Name, CheckVerdict Verdict)> Judge(PetSetObservation observation, PetSetSurroundings surroundings)
    {
        var subject = new CheckSubject(observation, surroundings);
        IEnumerable<Check> checks = Checks.Concat(DeepChecks.For(surroundings).Select(static deep => new Check(deep.Name, deep.Run)));
        (Check Check, CheckVerdict Verdict)[] verdicts = [.. checks.Select(check => (check, check.Run(subject)))];
        bool fails = verdicts.Any(static one => one.Verdict.Result is CheckResult.Failed or CheckResult.Unknown);
        var filter = new FixFilter(subject);
        return
        [
            .. verdicts
                .Select(one => one.Check.Name == observation.Cause?.Check ? one with { Verdict = OfCause(one.Verdict, observation, fails) } : one)
                .OrderBy(one => Rank(one.Check.Name, one.Verdict, observation))
                .ThenBy(static one => Harm(one.Check.Name, one.Verdict))
                .Select(one => (one.Check.Name, filter.Apply(one.Check.Name, one.Check.IsSymptom, one.Verdict))),
        ];
    }

    /// <summary>Returns whether a pet set works. Warnings and skipped checks do not count, except for the answer to -ColdStart.</summary>
    public static bool AllWell(IEnumerable<ConsulPetSetCheck> checks) =>
        checks.All(static check =>
            check is { Result: CheckResult.Passed or CheckResult.Skipped } or { Result: CheckResult.Warning, Name: not ColdStartCheck.Name }
        );

    public static ConsulPetSetCheck Result(string name, CheckVerdict verdict, PetSetObservation observation) =>
        new()
        {
            Name = name,
            PetSet = observation.Workload.Name,
            Namespace = observation.Workload.Namespace,
            Context = observation.Context,
            KubeConfig = observation.KubeConfig,
            Result = verdict.Result,
            Detail = verdict.Detail,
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
        bool knowsMore = cause is { Kind: CauseKind.NotKnown, NeedsOwner: false, Fix: not { IsCure: true } } && own.Fix is { IsCure: true };
        return CheckVerdict.Of(cause) with { Result = works ? CheckResult.Warning : CheckResult.Failed, Fix = knowsMore ? own.Fix : cause.Fix };
    }

    private static int Rank(string name, CheckVerdict verdict, PetSetObservation observation)
    {
        if (name == observation.Cause?.Check)
        {
            return -2;
        }

        return name == "Operation" && verdict.Result != CheckResult.Passed
            ? -1
            : Array.IndexOf([CheckResult.Failed, CheckResult.Unknown, CheckResult.Warning, CheckResult.Passed, CheckResult.Skipped], verdict.Result);
    }

    private static int Harm(string name, CheckVerdict verdict) =>
        verdict switch
        {
            { Result: CheckResult.Warning, IsMinor: false } when ByHarm.Contains(name) => Array.IndexOf(ByHarm, name),
            { Result: CheckResult.Passed, IsNotable: true } => 0,
            _ => ByHarm.Length,
        };

    /// <param name="IsSymptom">Whether the check fails for many causes. It then suggests nothing beside the cause.</param>
    private sealed record Check(string Name, Func<CheckSubject, CheckVerdict> Run, bool IsSymptom = false);
}
