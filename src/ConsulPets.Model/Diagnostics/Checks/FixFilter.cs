namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides which commands the checks suggest. Scripts run all of them, so each must run now, and none may contradict an
/// earlier one. Pass the checks in the order in which the user sees them.
/// </summary>
internal sealed class FixFilter(CheckSubject subject)
{
    private readonly PetSetObservation set = subject.Observation;
    private readonly HashSet<string> suggested = new(StringComparer.Ordinal);
    private bool hasOperation;

    /// <param name="isSymptom">Whether the check fails for many causes.</param>
    public CheckVerdict Apply(string name, bool isSymptom, CheckVerdict verdict)
    {
        Func<CheckVerdict, CheckVerdict?>[] rules =
        [
            one => Explained(name, isSymptom, one),
            one => SameServer(name, one),
            Advancing,
            Runnable,
            NotReverted,
            Consistent,
        ];
        foreach (Func<CheckVerdict, CheckVerdict?> rule in rules)
        {
            verdict = verdict.Fix is null ? verdict : rule(verdict) ?? verdict;
        }

        // An unfinished restore refuses no operation, and can need the servers that one starts.
        bool isRestore = set.Workload is { Restore: not null, Repaired: null, HasOperation: false };
        hasOperation |=
            verdict.Fix?.IsOperation == true
            || (name == "Operation" && verdict.Result != CheckResult.Passed && !isRestore);
        return verdict;
    }

    private CheckVerdict Withhold(CheckVerdict verdict, string reason) =>
        verdict with
        {
            Fix = null,
            Withheld = $"{verdict.Fix!.Text(set.Workload)} is not suggested, because {reason}",
        };

    // The symptoms of a cause keep their results, and suggest nothing. An unknown cause explains nothing.
    private CheckVerdict? Explained(string name, bool isSymptom, CheckVerdict verdict)
    {
        if (set.Cause is not { } cause || name == cause.Check)
        {
            return null;
        }

        bool isExplained = cause switch
        {
            { HasTwoClusters: true } => true,
            { Kind: CauseKind.NotKnown, NeedsOwner: false, Fix: not { IsCure: true } } => false,
            _ when name == "Operation" => cause.NeedsOwner || cause.Fix is not (null or Suggestion.Show),
            _ => isSymptom
                && (
                    cause.Servers.Count == 0
                    || verdict.Target.Count == 0
                    || verdict.Target.Intersect(cause.Servers).Any()
                ),
        };
        return isExplained ? Withhold(verdict, $"the cause {cause.Kind} comes first") : null;
    }

    // An unknown cause takes the command of its check, which can have chosen another server. Until the cause is cured,
    // the other servers must keep running.
    private CheckVerdict? SameServer(string name, CheckVerdict verdict)
    {
        if (set.Cause is not { Kind: CauseKind.NotKnown, Servers: [_, ..] named } cause || verdict.Fix == cause.Fix)
        {
            return null;
        }

        if (verdict.Fix is not Suggestion.Restart { Servers: { } servers } || servers.All(named.Contains))
        {
            return null;
        }

        return Withhold(verdict, $"the cause concerns {Phrases.List(named)}") with
        {
            Fix = name == cause.Check ? cause.Fix : null,
        };
    }

    private CheckVerdict? Advancing(CheckVerdict verdict)
    {
        if (verdict.Fix is not Suggestion.Wait || suggested.Contains(verdict.Fix.Text(set.Workload)))
        {
            return null;
        }

        return set.Cause is null && Progress.Of(set) is { } progress
            ? verdict with
            {
                Detail = $"{verdict.Detail} {progress}",
            }
            : Withhold(verdict, "nothing advances");
    }

    // A command that needs -Force becomes a preview. Volumes can be expanded in any state, and the cure for memory asks
    // by itself.
    private CheckVerdict? Runnable(CheckVerdict verdict)
    {
        bool isOnDelete = subject.Surroundings.Update.IsOnDelete;
        Suggestion fix = verdict.Fix!;
        if (fix is Suggestion.Change || SuggestionRules.Refusal(fix, set, isOnDelete) is not { } refusal)
        {
            return null;
        }

        PlanRefusal? rest =
            refusal.ErrorId == ErrorId.PetSetChanged
                ? SuggestionRules.Refusal(fix, set, isOnDelete, force: true)
                : refusal;
        return rest?.ErrorId switch
        {
            null => verdict with
            {
                Detail =
                    $"{verdict.Detail} {refusal.Message} If you accept that change, "
                    + "run the suggested command without -WhatIf.",
                Fix = new Suggestion.Preview(fix),
            },
            ErrorId.NoConsulLeader
            or ErrorId.ConsulUnreachable
            or ErrorId.ConsulResultsFiltered
            or ErrorId.QuorumWouldBeLost
            or ErrorId.DataWouldBeLost
            or ErrorId.VolumesLost
            or ErrorId.PetNotFound
            or ErrorId.PetIsJoining => Withhold(verdict, $"it would be refused: {rest.Message}"),
            _ => null,
        };
    }

    private CheckVerdict? NotReverted(CheckVerdict verdict)
    {
        ObservedWorkload workload = set.Workload;
        IReadOnlyList<string> writes = GitOpsRules.Writes(verdict.Fix, subject.Surroundings.Update.IsOnDelete);
        return
            subject.Surroundings.Controller.Value is { } controller
            && GitOpsRules.Refusal(workload.Name, workload.Scope, controller, writes) is { } refusal
            ? Withhold(verdict, $"{controller.Title} would revert it") with
            {
                Detail =
                    $"{verdict.Detail} {controller.Title} would revert the fix ({verdict.Fix!.Text(workload)}). "
                    + $"{refusal.RecommendedAction}",
            }
            : null;
    }

    private CheckVerdict? Consistent(CheckVerdict verdict)
    {
        if (hasOperation && verdict.Fix!.Interferes)
        {
            return Withhold(verdict, "another operation comes first");
        }

        return suggested.Add(verdict.Fix!.Text(set.Workload))
            ? null
            : Withhold(verdict, "an earlier check suggests it");
    }
}
