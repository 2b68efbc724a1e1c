namespace ConsulPets.Diagnostics;

/// <summary>Answers whether all servers still hold the data, and chooses the fix that destroys least.</summary>
internal static class DataCheck
{
    public const string Name = "Data";

    private const string NotCompared = "The intentions and config entries were not compared";

    private const string SnapshotWarning =
        "Save no snapshot before that, because a snapshot makes the difference permanent.";

    public static bool Applies(CollectedEvidence evidence) =>
        evidence.Find(SetEvidence.CauseFacts)?.Loss is not null
        || PetSetChecks.IsDeep(evidence)
        || evidence.Find(SetEvidence.Entries) is not null;

    public static CheckVerdict Run(CheckSubject subject)
    {
        if (subject.Clues.Evidence.Loss is { } loss)
        {
            return CheckVerdict.FromCause(loss.ToCause(subject.Workload));
        }

        CheckVerdict comparison = subject.IsDeep
            ? Run(subject, subject.Get(SetEvidence.Data))
            : CheckEntries(subject, subject.Get(SetEvidence.Entries));
        return comparison.Result == CheckResult.Passed ? AddIdentity(subject, comparison) : comparison;
    }

    public static CheckVerdict Run(CheckSubject subject, DataSurvey survey)
    {
        if (subject.CheckConsulIsReadable() is { } unreadVerdict)
        {
            return CheckVerdict.Unknown($"The data was not compared. {unreadVerdict.Detail}");
        }

        if (survey.Comparison.Gaps.Count > 0)
        {
            return ReportDifference(subject, survey);
        }

        return CheckCompleteness(subject, survey) ?? ReportSameData(subject, survey);
    }

    // Servers that agree with each other can all have started empty.
    private static CheckVerdict AddIdentity(CheckSubject subject, CheckVerdict comparison)
    {
        string? identity = subject.Clues.Evidence.Identity;
        if (DataLossAdvice.DescribeMissingComparison(identity, subject.Workload) is { } reason)
        {
            return CheckVerdict.Skipped($"{comparison.Detail} {reason}");
        }

        return identity is null ? comparison : comparison.Append("The data has the recorded identity.");
    }

    // The user has not asked for this comparison, so a gate passes if it was left out on purpose.
    private static CheckVerdict CheckEntries(CheckSubject subject, DataSurvey survey)
    {
        if (survey.Comparison.IncompleteServers.Count > 0)
        {
            return ReportDifference(subject, survey);
        }

        if (survey.Failure is { } failure)
        {
            string reason = Phrases.EndWithPeriod(failure.Message);
            return failure.ErrorId switch
            {
                ErrorId.ServerLacksMemory => CheckVerdict.Skipped($"{NotCompared}, to spare memory. {reason}"),
                ErrorId.ConsulPermissionDenied or ErrorId.ConsulResultsFiltered or ErrorId.KubernetesForbidden =>
                    CheckVerdict.Skipped($"{NotCompared}, because a permission is missing. {reason}"),
                _ => CheckVerdict.Unknown(
                    $"{NotCompared}. {reason} {Phrases.EndWithPeriod(failure.RecommendedAction)}"
                ),
            };
        }

        IReadOnlyCollection<string> comparedServers = survey.Comparison.ComparedServers;
        return CheckVerdict
            .Passed($"{comparedServers.Count} servers hold the same intentions and config entries.")
            .NameUnread("the entries", subject.Observation.Pods.GetNames().Except(comparedServers));
    }

    private static CheckVerdict ReportSameData(CheckSubject subject, DataSurvey survey)
    {
        int comparedCount = survey.Comparison.ComparedServers.Count;
        int externalCount = subject.Observation.Consul!.Peers!.Count - comparedCount;
        if (comparedCount < 2)
        {
            return externalCount > 0
                ? CheckVerdict.Unknown(
                    "The data was not compared, because the other servers are outside of this pet set."
                )
                : CheckVerdict.Passed("The only server has the only copy of the data.");
        }

        string summary = $"{comparedCount} servers hold the same {Phrases.Count(survey.ItemCount, "item")}.";
        string external = $"Not compared: {Phrases.Count(externalCount, "server")} outside of this pet set.";
        return CheckVerdict
            .Passed(summary)
            .Append(externalCount > 0 ? external : null)
            .Append(string.Join(' ', survey.OmissionNotes));
    }

    // Returns why a part of the data or of the servers was not compared. Null if all were.
    private static CheckVerdict? CheckCompleteness(CheckSubject subject, DataSurvey survey)
    {
        if (survey.Failure is { } failure)
        {
            return CheckVerdict.Unknown(
                "Not all data was compared. "
                    + $"{Phrases.EndWithPeriod(failure.Message)} {Phrases.EndWithPeriod(failure.RecommendedAction)}",
                failure.ErrorId == ErrorId.ServerLacksMemory ? CapacityChecks.SuggestHigherMemoryLimit(subject) : null
            );
        }

        string[] unhealthyServers = [.. subject.Observation.Pods.GetNames().Except(survey.Comparison.ComparedServers)];
        if (unhealthyServers.Length > 0)
        {
            return CheckVerdict.Unknown(
                $"The data of {Phrases.List(unhealthyServers)} was not compared, "
                    + "because only healthy servers can be compared."
            );
        }

        int missingCount = subject.Workload.Replicas - subject.Observation.Pods.Count;
        return missingCount > 0
            ? CheckVerdict.Unknown(
                $"Not all data was compared, because the set lacks {Phrases.Count(missingCount, "Pod")}."
            )
            : null;
    }

    private static CheckVerdict ReportDifference(CheckSubject subject, DataSurvey survey)
    {
        DataComparison comparison = survey.Comparison;
        IReadOnlyList<string> majority = comparison.Majority;
        bool onlyMinorityDiffers = comparison.HasCompleteMajority;
        string[] servers =
        [
            .. comparison.ComparedServers.Where(server =>
                onlyMinorityDiffers ? !majority.Contains(server) : comparison.Differs(server)
            ),
        ];
        CheckVerdict? incompleteVerdict = CheckCompleteness(subject, survey);
        (string remedy, Suggestion? fix) = onlyMinorityDiffers
            ? SuggestFixForMinority(subject, survey, servers)
            : SuggestFixWithoutMajority(subject, survey);
        string consequence =
            comparison.IncompleteServers.Count > 0
                ? "Answers depend on which server responds."
                : "DNS answers for the service mesh depend on the server.";
        string differences = string.Join(". ", servers.Select(comparison.Describe));
        string detail = $"{differences}. {consequence} {remedy} {incompleteVerdict?.Detail}".TrimEnd();

        // A warning would hide from a gate that the check is incomplete.
        bool fails = comparison.IncompleteServers.Count > 0 || incompleteVerdict is not null;
        return CheckVerdict.Fault(fails, detail, fix, servers);
    }

    // One server at a time, and the leader first, because a server without data gets a copy of what the leader has.
    private static (string Text, Suggestion? Fix) SuggestFixForMinority(
        CheckSubject subject,
        DataSurvey survey,
        string[] servers
    )
    {
        PetSetObservation set = subject.Observation;
        ObservedPod? leader = set.Pods.FirstOrDefault(subject.IsLeader);
        ObservedPod[] differingPods = set.FindPods(pod => servers.Contains(pod.Name));
        ObservedPod target = differingPods.FirstOrDefault(pod => pod == leader) ?? differingPods[0];
        bool isPermanent = survey.Comparison.Gaps.Any(gap => gap.Server == target.Name && survey.IsPermanent(gap));
        if (target.KeepsData && !isPermanent)
        {
            return (
                $"A restart of {target.Name} applies its Raft log again. {SnapshotWarning} If the difference remains, "
                    + $"see {DataComparison.Runbook}.",
                new Suggestion.Restart([target.Name])
            );
        }

        // The other servers must be known to have everything that this one loses.
        bool isSafe =
            survey.Failure is null
            && survey.Comparison.ComparedServers.Contains(leader?.Name)
            && survey.Comparison.Majority.Count * 2 > set.Consul!.Peers!.Count;
        bool hasClaim = set.Claims.Any(claim => claim.Name == target.DataClaim && claim.Ordinal is not null);
        string reason = target.KeepsData
            ? $"A restart does not help, because a Raft snapshot of {target.Name} has the difference."
            : $"{target.Name} has no volume.";
        if (!isSafe || (target.KeepsData && !hasClaim))
        {
            return ($"{reason} See {DataComparison.Runbook}.", null);
        }

        return (
            $"{reason} The suggested command deletes its data, and copies the data on which the majority agrees.",
            target.KeepsData ? new Suggestion.Reset([target.Name]) : new Suggestion.Restart([target.Name])
        );
    }

    // Most servers can have dropped the same write, or one can have missed a deletion. So nothing may be deleted, not
    // even by a restart without a volume.
    private static (string Text, Suggestion? Fix) SuggestFixWithoutMajority(CheckSubject subject, DataSurvey survey)
    {
        DataComparison comparison = survey.Comparison;
        string state =
            comparison.Majority.Count == 0 ? "No majority holds the same data." : "No majority has all data.";
        ObservedPod[] pods = subject.Observation.FindPods(static pod => pod.KeepsData);
        string[] serversToRestart = pods.Where(IsOutvotedFollower).Union(pods.Where(HasRepairableGap)).GetNames();
        string question = $"which server is right, as {DataComparison.Runbook} explains.";
        return serversToRestart.Length == 0
            ? ($"{state} Decide {question}", null)
            : (
                $"{state} A restart applies the Raft log again. "
                    + $"{SnapshotWarning} If the difference remains, decide {question}",
                new Suggestion.Restart(serversToRestart)
            );

        bool IsOutvotedFollower(ObservedPod pod) => comparison.IsOutvoted(pod.Name) && !subject.IsLeader(pod);

        bool HasRepairableGap(ObservedPod pod) =>
            comparison.Gaps.Any(gap => gap.Server == pod.Name && !survey.IsPermanent(gap));
    }
}
