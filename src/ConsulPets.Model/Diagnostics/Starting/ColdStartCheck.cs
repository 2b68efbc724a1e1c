using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Answers whether a set would come back, with its data, if all its Pods were deleted or its containers restarted now.
/// </summary>
internal static class ColdStartCheck
{
    public const string Name = "ColdStart";

    private const string CorrectImage = "Correct the image or its pull Secret.";

    public static CheckVerdict Run(CheckSubject subject)
    {
        ObservedStart start = subject.Get(SetEvidence.ColdStart);
        StartProblem[] problems = [.. FindProblems(subject, start).OfType<StartProblem>()];
        if (problems.Length > 0)
        {
            return ReportProblems(problems, start.Trial!);
        }

        if (FindRefusingStart(start.Trial!) is { } earlierStart)
        {
            return ReportEarlierStart(earlierStart, start.Trial!);
        }

        if (DescribeUncheckedPart(subject, start) is { } reason)
        {
            return CheckVerdict.Unknown(
                $"The check did not run to its end, so the set might not start again. {reason}"
            );
        }

        // A role that is bound to a namespace never reads nodes.
        return ReportSuccess(subject, start)
            .NameUnread("whether the nodes accept all servers", subject.Read(SetEvidence.Nodes))
            .NameUnread("the volume claims", subject.Observation.ClaimsRefusal is not null)
            .NameUnread("the content", start.UnreadFiles);
    }

    private static CheckVerdict ReportProblems(StartProblem[] problems, StartDryRun dryRun)
    {
        string details = string.Join(' ', problems.Select(static problem => $"{problem.Detail} {problem.Remedy}"));
        string detail = $"The set might not start again if all its Pods are deleted. {details}";

        // If the newest image refuses the settings too, one of the problems already says so.
        if (dryRun.Consul?.ValidationError is null && FindRefusingStart(dryRun) is { } earlierStart)
        {
            detail = $"{DescribeRefusal(earlierStart)} {detail}";
        }

        return CheckVerdict.Warning(detail);
    }

    private static CheckVerdict ReportEarlierStart(EarlierStart earlierStart, StartDryRun dryRun)
    {
        string refusal = DescribeRefusal(earlierStart);
        if (dryRun.Consul is not { Version: not null, ValidationError: null })
        {
            return CheckVerdict.Warning($"{refusal} Correct the setting.", null, earlierStart.Servers);
        }

        return CheckVerdict.Warning(
            $"{refusal} The newest revision works, so complete its rollout before a server restarts.",
            new Suggestion.Update(),
            earlierStart.Servers
        );
    }

    private static EarlierStart? FindRefusingStart(StartDryRun dryRun) =>
        dryRun.EarlierStarts?.FirstOrDefault(start =>
            start.Consul is { } check && ImageRules.RefusesFiles(check, dryRun.IsStartKnown)
        );

    private static string DescribeRefusal(EarlierStart start) =>
        $"{Phrases.List(start.Servers)} cannot start again, because Consul {start.Consul!.Version} refuses the "
        + $"present settings: {LogTail.Quote(start.Consul.ValidationError!)}";

    private static CheckVerdict ReportSuccess(CheckSubject subject, ObservedStart start)
    {
        if (VolumeChecks.DescribePossibleWipe(subject.Observation) is { } dataAgeNote)
        {
            return CheckVerdict.Skipped($"New Pods would start, and find each other. {dataAgeNote}");
        }

        bool isAllRead =
            subject.Read(SetEvidence.Nodes).Failure is null
            && subject.Observation.ClaimsRefusal is null
            && start.UnreadFiles.Count == 0;
        return CheckVerdict.Passed(
            isAllRead ? "New Pods would start, find each other, and have their data." : "A trial Pod started."
        );
    }

    // Returns null for each rule that finds no problem.
    private static StartProblem?[] FindProblems(CheckSubject subject, ObservedStart start)
    {
        PetSetObservation set = subject.Observation;
        StartDryRun dryRun = start.Trial!;
        bool deadlocks =
            set.Workload is { StartsInOrder: true, Replicas: > 1 } && StartRules.IsReadyOnlyWithLeader(start);
        var joinRules = new JoinRules(set, start, dryRun.UnresolvedNames ?? [], isColdStart: true);
        return
        [
            StartRules.CheckDataIsPersistent(start),
            StartRules.FindVolumeWipe(set.Workload),
            CheckClaimsSurvive(set),
            dryRun.Refusal is { } refusal ? new StartProblem(refusal.Message, refusal.RecommendedAction) : null,
            CheckNodes(subject),
            .. StartRules.DescribeBrokenEntries(start),
            CheckImageAndSettings(set.Workload, dryRun),
            .. dryRun.MissingImages.Select(static image => new StartProblem(
                $"A node cannot get the image {image}.",
                CorrectImage
            )),
            deadlocks ? StartRules.DescribeOrderedStartDeadlock(set.Workload) : null,
            StartRules.CheckProbes(start),
            joinRules.FindProblem(JoinRules.GetAddressesForNewPod(set, start)),
        ];
    }

    private static string? DescribeUncheckedPart(CheckSubject subject, ObservedStart start) =>
        start switch
        {
            { Trial.Consul: { IsForbidden: true } } =>
                "Your account cannot create the Pod that tries the image and the settings. Use the operator role.",
            { Trial.Consul: null or { Version: null } } => Phrases.EndWithPeriod(
                $"No Pod could try the image and the settings: {start.Trial.Consul?.Problem ?? "the reason is unknown"}"
            ),
            { Trial.Consul.ValidationError: { } complaint } =>
                "Unless the command of the Pod completes the settings, Consul refuses them: "
                    + $"{LogTail.Quote(complaint)}",
            { Trial.EarlierStarts: null } => "The earlier revisions cannot be read. For the reason, use -Verbose.",
            { Trial.EarlierStarts: { } starts } when DescribeUntriedStart(starts) is { } reason => reason,
            _ when subject.Workload.Replicas <= 1 => null,
            { Services: null } => "The Services in 'retry_join' cannot be read. For the reason, use -Verbose.",
            { Trial.UnresolvedNames: null } =>
                "No Pod could look up the names in 'retry_join'. For the reason, use -Verbose.",
            _ => null,
        };

    private static string? DescribeUntriedStart(IReadOnlyList<EarlierStart> starts)
    {
        EarlierStart? start = starts.FirstOrDefault(static start =>
            start.Consul is not { Version: not null, ValidationError: null }
        );
        if (start is null)
        {
            return null;
        }

        string? reason = start.Consul?.ValidationError ?? start.Consul?.Problem;
        return Phrases.EndWithPeriod(
            $"No Pod could confirm that the image {start.Image} of {Phrases.List(start.Servers)} accepts the "
                + $"settings: {reason}"
        );
    }

    private static StartProblem? CheckClaimsSurvive(PetSetObservation set) =>
        PodBoundData.FromObservation(set) is { Claims: [_, ..] claims } podBoundData
            ? new StartProblem(
                $"These claims disappear with their Pods: {Phrases.List(claims)}.",
                podBoundData.SuggestRemedy(set.Workload).Remedy
            )
            : null;

    private static StartProblem? CheckNodes(CheckSubject subject)
    {
        ObservedPlacement placement = subject.Get(SetEvidence.Placement);
        if (!subject.Read(SetEvidence.Nodes).TryGet(out IReadOnlyList<ObservedNode>? nodes, out _))
        {
            return null;
        }

        ObservedNode[] availableNodes = [.. nodes.Where(node => PlacementRules.CanScheduleOn(node, placement))];
        int maxPods = availableNodes.Length == 0 ? 0 : int.MaxValue;
        foreach (SpreadingRule rule in placement.Rules)
        {
            int domainCount = PlacementRules.CountTopologyDomains(rule, availableNodes);
            maxPods = Math.Min(maxPods, rule.GetMaxPods(domainCount));
        }
        int majority = RaftQuorum.Majority(subject.Workload.Replicas);
        return maxPods < majority && subject.Workload.Kind == PetSetKind.StatefulSet
            ? new StartProblem(
                $"The nodes accept only {Phrases.Count(maxPods, "new Pod")}, and quorum needs {majority}.",
                "Add or uncordon nodes, or change the scheduling rules of the servers."
            )
            : null;
    }

    private static StartProblem? CheckImageAndSettings(ObservedWorkload workload, StartDryRun dryRun)
    {
        ImageCheck? check = dryRun.Consul;
        if (check is { Version: null, IsConclusive: true })
        {
            return new StartProblem(
                $"A new Pod cannot use the image {workload.Image}, because {Phrases.EndWithPeriod(check.Problem)}",
                CorrectImage
            );
        }

        if (check is null || !ImageRules.RefusesFiles(check, dryRun.IsStartKnown))
        {
            return null;
        }

        string source = workload.DeploymentTool ?? "its ConfigMap";
        return new StartProblem(
            $"Consul refuses the present settings: {LogTail.Quote(check.ValidationError!)}",
            $"Correct the setting in {source}."
        );
    }
}
