using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Answers whether a set would come back, with its data, if all its Pods were deleted now.</summary>
internal static class ColdStartCheck
{
    public const string Name = "ColdStart";

    public static CheckVerdict Run(CheckSubject subject, ObservedStart start)
    {
        StartProblem[] problems = [.. Problems(subject, start).OfType<StartProblem>()];
        if (problems.Length > 0)
        {
            string details = string.Join(' ', problems.Select(static problem => $"{problem.Detail} {problem.Remedy}"));
            return CheckVerdict.Warning($"The set might not start again if all its Pods are deleted. {details}", null);
        }

        if (NotChecked(subject, start) is { } reason)
        {
            string detail = $"The check did not run to its end, so the set might not start again. {reason}";
            return subject.Surroundings.Deep is null ? CheckVerdict.Skipped(detail) : CheckVerdict.Unknown(detail);
        }

        if (start.TemporaryData is not null && AcceptsDataLoss(subject))
        {
            const string Empty =
                "A trial Pod started. A DaemonSet has no persistent volumes, so after the loss of all Pods, "
                + "you must restore a snapshot.";
            return CheckVerdict.Passed(Empty) with { IsNotable = true };
        }

        if (VolumeChecks.YoungData(subject.Observation) is { } young)
        {
            return CheckVerdict.Passed($"New Pods would start, and find each other. {young}") with { IsNotable = true };
        }

        // A role that is bound to a namespace never reads nodes.
        return CheckVerdict.Passed(
            subject.Surroundings.Nodes.Value is null
                ? "A trial Pod started, and the settings, addresses, and volumes are sound. "
                    + "The nodes cannot be read, so they might not accept all servers."
                : "New Pods would start, find each other, and have their data."
        );
    }

    private static IEnumerable<StartProblem?> Problems(CheckSubject subject, ObservedStart start)
    {
        PetSetObservation set = subject.Observation;
        StartTrial trial = start.Trial!;
        bool waitsForOthers =
            set.Workload is { StartsInOrder: true, Replicas: > 1 } && StartRules.IsReadyOnlyWithLeader(start);
        return
        [
            AcceptsDataLoss(subject) ? null : StartRules.Data(start),
            StartRules.Emptied(set.Workload),
            DeletedClaims(set),
            trial.Refusal is { } refusal ? new(refusal.Message, refusal.RecommendedAction) : null,
            Nodes(subject),
            .. StartRules.Entries(start),
            Consul(set.Workload, trial),
            .. trial.MissingImages.Select(static image => new StartProblem(
                $"A node cannot get the image {image}.",
                "Correct the image or its pull Secret."
            )),
            waitsForOthers ? StartRules.Order(set.Workload) : null,
            StartRules.Probe(start),
            new JoinRules(set, start, trial.Unresolved ?? [], isColdStart: true).Problem(JoinRules.Next(set, start)),
        ];
    }

    // A DaemonSet of this module has no volumes by design. Without -Deep, the check still warns about its data, because
    // released scripts rely on that.
    private static bool AcceptsDataLoss(CheckSubject subject) =>
        subject is { Surroundings.Deep: not null, Workload: { IsOurs: true, Kind: PetSetKind.DaemonSet } };

    private static string? NotChecked(CheckSubject subject, ObservedStart start) =>
        start switch
        {
            { Trial.Consul: { IsForbidden: true } } =>
                "Your account cannot create the Pod that tries the image and the settings. Use the operator role.",
            { Trial.Consul: null or { Version: null } } => Phrases.Sentence(
                $"No Pod could try the image and the settings: {start.Trial.Consul?.Problem ?? "the reason is unknown"}"
            ),
            { Trial.Consul.Complaint: { } complaint } =>
                $"Unless the command of the Pod completes the settings, Consul refuses them: {LogEnd.Quote(complaint)}",
            _ when subject.Workload.Replicas <= 1 => null,
            { Services: null } => "The Services in 'retry_join' cannot be read. For the reason, use -Verbose.",
            { Trial.Unresolved: null } =>
                "No Pod could look up the names in 'retry_join'. For the reason, use -Verbose.",
            _ => null,
        };

    private static StartProblem? DeletedClaims(PetSetObservation set) =>
        PodBoundData.Of(set) is { Claims: [_, ..] claims } bound
            ? new($"These claims disappear with their Pods: {Phrases.List(claims)}.", bound.Cure(set.Workload).Remedy)
            : null;

    private static StartProblem? Nodes(CheckSubject subject)
    {
        if (subject.Surroundings is not { Nodes.Value: { } nodes, Placement: var placement })
        {
            return null;
        }

        ObservedNode[] open = [.. nodes.Where(node => PlacementRules.IsOpen(node, placement))];
        int places = placement
            .Rules.Where(static rule => rule.Form == SpreadingForm.Required)
            .Select(rule => PlacementRules.Places(rule, open))
            .Append(open.Length == 0 ? 0 : int.MaxValue)
            .Min();
        int required = RaftQuorum.Majority(subject.Workload.Replicas);
        return places < required && subject.Workload.Kind == PetSetKind.StatefulSet
            ? new(
                $"The nodes accept only {Phrases.Count(places, "new Pod")}, and quorum needs {required}.",
                "Add or uncordon nodes, or change the scheduling rules of the servers."
            )
            : null;
    }

    private static StartProblem? Consul(ObservedWorkload workload, StartTrial trial)
    {
        ImageCheck? check = trial.Consul;
        if (check is { Version: null, IsConclusive: true })
        {
            return new(
                $"A new Pod cannot use the image {workload.Image}, because {Phrases.Sentence(check.Problem)}",
                "Correct the image or its pull Secret."
            );
        }

        return check is not null && ImageRules.RefusesFiles(check, trial.IsStartKnown)
            ? new(
                $"Consul refuses the present settings: {LogEnd.Quote(check.Complaint!)}",
                $"Correct the setting in {workload.Tool ?? "its ConfigMap"}."
            )
            : null;
    }
}
