namespace ConsulPets.Diagnostics;

/// <summary>Answers whether all servers hold the same data, and chooses the cure that destroys least.</summary>
internal static class DataCheck
{
    public const string Name = "Data";

    private const string NoSnapshot =
        "Save no snapshot before that, because a snapshot makes the difference permanent.";

    public static CheckVerdict Run(CheckSubject subject, DataSurvey survey)
    {
        if (subject.ConsulUnknown() is { } unknown)
        {
            return CheckVerdict.Unknown($"The data was not compared. {unknown.Detail}");
        }

        return survey.Comparison.Gaps.Count > 0
            ? Difference(subject, survey)
            : Incomplete(subject, survey) ?? Same(subject, survey);
    }

    private static CheckVerdict Same(CheckSubject subject, DataSurvey survey)
    {
        int compared = survey.Comparison.Compared.Count;
        int others = subject.Observation.Consul!.Peers!.Count - compared;
        if (compared < 2)
        {
            return others > 0
                ? CheckVerdict.Unknown(
                    "The data was not compared, because the other servers are outside of this pet set."
                )
                : CheckVerdict.Passed("The only server has the only copy of the data.");
        }

        string[] outside =
            others > 0 ? [$"Not compared: {Phrases.Count(others, "server")} outside of this pet set."] : [];
        return CheckVerdict.Passed(
            string.Join(
                ' ',
                [
                    $"{compared} servers hold the same {Phrases.Count(survey.Items, "item")}.",
                    .. outside,
                    .. survey.Omitted,
                ]
            )
        );
    }

    // Returns why a part of the data or of the servers was not compared. Null if all were.
    private static CheckVerdict? Incomplete(CheckSubject subject, DataSurvey survey)
    {
        if (survey.Failure is { } failure)
        {
            return CheckVerdict.Unknown(
                "Not all data was compared. "
                    + $"{Phrases.Sentence(failure.Message)} {Phrases.Sentence(failure.RecommendedAction)}",
                failure.ErrorId == ErrorId.ServerLacksMemory ? CapacityChecks.HigherLimit(subject) : null
            );
        }

        string[] unhealthy =
        [
            .. subject.Observation.Pods.Select(static pod => pod.Name).Except(survey.Comparison.Compared),
        ];
        if (unhealthy.Length > 0)
        {
            return CheckVerdict.Unknown(
                $"The data of {Phrases.List(unhealthy)} was not compared, because only healthy servers can be compared."
            );
        }

        int missing = subject.Workload.Replicas - subject.Observation.Pods.Count;
        return missing > 0
            ? CheckVerdict.Unknown($"Not all data was compared, because the set lacks {Phrases.Count(missing, "Pod")}.")
            : null;
    }

    private static CheckVerdict Difference(CheckSubject subject, DataSurvey survey)
    {
        DataComparison data = survey.Comparison;
        IReadOnlyList<string> majority = data.Majority;
        bool isMinority = data.HasWholeMajority;
        string[] servers =
        [
            .. data.Compared.Where(server => isMinority ? !majority.Contains(server) : data.Differs(server)),
        ];
        CheckVerdict? incomplete = Incomplete(subject, survey);
        (string cure, Suggestion? fix) = isMinority
            ? CureOfMinority(subject, survey, servers)
            : CureWithoutMajority(subject, survey);
        string harm =
            data.Incomplete.Count > 0
                ? "Answers depend on which server responds."
                : "DNS answers for the service mesh depend on the server.";
        string detail =
            $"{string.Join(". ", servers.Select(data.Describe))}. {harm} {cure} {incomplete?.Detail}".TrimEnd();

        // A warning would hide from a gate that the check is incomplete.
        return data.Incomplete.Count > 0 || incomplete is not null
            ? CheckVerdict.Failed(detail, fix, servers)
            : CheckVerdict.Warning(detail, fix, servers);
    }

    // One server at a time, and the leader first, because a server without data gets a copy of what the leader has.
    private static (string Text, Suggestion? Fix) CureOfMinority(
        CheckSubject subject,
        DataSurvey survey,
        string[] servers
    )
    {
        PetSetObservation set = subject.Observation;
        ObservedPod? leader = set.Pods.FirstOrDefault(pod => subject.Matcher.IdOf(pod) == set.Consul!.Leader?.Id);
        ObservedPod first = set.Pods.Where(pod => servers.Contains(pod.Name)).MaxBy(pod => pod == leader)!;
        bool isPermanent = survey.Comparison.Gaps.Any(gap => gap.Server == first.Name && survey.IsPermanent(gap));
        if (first.KeepsData && !isPermanent)
        {
            return (
                $"A restart of {first.Name} applies its Raft log again. {NoSnapshot} If the difference remains, "
                    + $"see {DataComparison.Runbook}.",
                new Suggestion.Restart([first.Name])
            );
        }

        // The other servers must be known to have everything that this one loses.
        bool isSafe =
            survey.Failure is null
            && survey.Comparison.Compared.Contains(leader?.Name)
            && survey.Comparison.Majority.Count * 2 > set.Consul!.Peers!.Count;
        bool hasClaim = set.Claims.Any(claim => claim.Name == first.DataClaim && claim.Ordinal is not null);
        string reason = first.KeepsData
            ? $"A restart does not help, because a Raft snapshot of {first.Name} has the difference."
            : $"{first.Name} has no volume.";
        if (!isSafe || (first.KeepsData && !hasClaim))
        {
            return ($"{reason} See {DataComparison.Runbook}.", null);
        }

        return (
            $"{reason} The suggested command deletes its data, and copies the data on which the majority agrees.",
            first.KeepsData ? new Suggestion.Reset([first.Name]) : new Suggestion.Restart([first.Name])
        );
    }

    // Most servers can have dropped the same write, or one can have missed a deletion. So nothing may be deleted, not
    // even by a restart without a volume.
    private static (string Text, Suggestion? Fix) CureWithoutMajority(CheckSubject subject, DataSurvey survey)
    {
        DataComparison data = survey.Comparison;
        string state = data.Majority.Count == 0 ? "No majority holds the same data." : "No majority has all data.";
        string[] curable =
        [
            .. from pod in subject.Observation.Pods
            let isOutvoted = data.IsOutvoted(pod.Name)
                && subject.Matcher.IdOf(pod) != subject.Observation.Consul!.Leader?.Id
            where
                pod.KeepsData
                && (isOutvoted || data.Gaps.Any(gap => gap.Server == pod.Name && !survey.IsPermanent(gap)))
            orderby isOutvoted descending
            select pod.Name,
        ];
        string decide = $"which server is right, as {DataComparison.Runbook} explains.";
        return curable.Length == 0
            ? ($"{state} Decide {decide}", null)
            : (
                $"{state} A restart applies the Raft log again. "
                    + $"{NoSnapshot} If the difference remains, decide {decide}",
                new Suggestion.Restart(curable)
            );
    }
}
