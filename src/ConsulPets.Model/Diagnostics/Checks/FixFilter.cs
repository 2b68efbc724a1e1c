namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides which commands the checks suggest. Scripts run all of them, so each must run now, and none may contradict an
/// earlier one. Pass the checks in the order in which the user sees them.
/// </summary>
internal sealed class FixFilter(CheckSubject subject)
{
    private readonly PetSetObservation set = subject.Observation;
    private readonly HashSet<string> suggestedCommands = new(StringComparer.Ordinal);
    private bool hasOperation;

    /// <param name="isSymptom">Whether the check fails for many causes.</param>
    public CheckVerdict Apply(string checkName, bool isSymptom, CheckVerdict verdict)
    {
        Func<CheckVerdict, CheckVerdict?>[] rules =
        [
            candidate => WithholdBesideLastCopy(checkName, candidate),
            candidate => WithholdIfCauseComesFirst(checkName, isSymptom, candidate),
            candidate => WithholdRestartOfOtherServers(checkName, candidate),
            WithholdWaitWithoutProgress,
            WithholdIfRefused,
            WithholdIfGitOpsReverts,
            WithholdConflictOrDuplicate,
        ];
        foreach (Func<CheckVerdict, CheckVerdict?> rule in rules)
        {
            if (verdict.Fix is null)
            {
                break;
            }

            verdict = rule(verdict) ?? verdict;
        }

        // An unfinished restore blocks no operation, and can need the servers that an operation starts.
        bool isRestore = set.Workload is { Restore: not null, RepairSurvivor: null, HasOperation: false };
        bool reportsOperation = checkName == "Operation" && verdict.Result != CheckResult.Passed && !isRestore;
        hasOperation |= reportsOperation || verdict.Fix is { IsOperation: true };
        return verdict;
    }

    private CheckVerdict Withhold(CheckVerdict verdict, string reason) =>
        verdict with
        {
            Fix = null,
            WithheldFixReason = $"{verdict.Fix!.ToCommandText(set.Workload)} is not suggested, because {reason}",
        };

    private CheckVerdict? WithholdBesideLastCopy(string checkName, CheckVerdict verdict) =>
        subject.Clues.Evidence.Loss is { Survivors.Count: > 0 }
        && checkName != DataCheck.Name
        && verdict.Fix!.MakesChanges
            ? Withhold(verdict, "the last copy of the data must be saved first")
            : null;

    // The symptoms of a cause keep their results, and suggest nothing. An unknown cause explains nothing.
    private CheckVerdict? WithholdIfCauseComesFirst(string checkName, bool isSymptom, CheckVerdict verdict)
    {
        bool reportsLoss = checkName == DataCheck.Name && subject.Clues.Evidence.Loss is not null;
        if (set.Cause is not { } cause || checkName == cause.Check || reportsLoss)
        {
            return null;
        }

        bool concernsSameServers =
            cause.Servers.Count == 0 || verdict.Target.Count == 0 || verdict.Target.Intersect(cause.Servers).Any();
        bool isExplained = cause switch
        {
            { HasTwoClusters: true } => true,
            { Kind: CauseKind.DataLost or CauseKind.EmptyStart } => false,
            { Kind: CauseKind.NotKnown, NeedsRevertAtSource: false, Fix: not { MakesChanges: true } } => false,
            _ when checkName == "Operation" => cause.NeedsRevertAtSource || cause.Fix is not (null or Suggestion.Show),
            _ => isSymptom && concernsSameServers,
        };
        return isExplained ? Withhold(verdict, $"the cause {cause.Kind} comes first") : null;
    }

    // An unknown cause takes the command of its check, which can have chosen another server. Until the cause is fixed,
    // the other servers must keep running.
    private CheckVerdict? WithholdRestartOfOtherServers(string checkName, CheckVerdict verdict)
    {
        if (
            set.Cause is not { Kind: CauseKind.NotKnown, Servers: [_, ..] affectedServers } cause
            || verdict.Fix == cause.Fix
        )
        {
            return null;
        }

        if (verdict.Fix is not Suggestion.Restart { Servers: { } servers } || servers.All(affectedServers.Contains))
        {
            return null;
        }

        return Withhold(verdict, $"the cause concerns {Phrases.List(affectedServers)}") with
        {
            Fix = checkName == cause.Check ? cause.Fix : null,
        };
    }

    private CheckVerdict? WithholdWaitWithoutProgress(CheckVerdict verdict)
    {
        if (verdict.Fix is not Suggestion.Wait || suggestedCommands.Contains(verdict.Fix.ToCommandText(set.Workload)))
        {
            return null;
        }

        string? progress = set.Cause is null ? Progress.DescribeLatest(set) : null;
        return progress is null ? Withhold(verdict, "nothing advances") : verdict.Append(progress);
    }

    // A command that needs -Force becomes a preview. Volumes can be expanded in any state, and the command that raises
    // the memory limit has already been checked.
    private CheckVerdict? WithholdIfRefused(CheckVerdict verdict)
    {
        bool isOnDelete = subject.Get(SetEvidence.Update).IsOnDelete;
        Suggestion fix = verdict.Fix!;
        if (fix is Suggestion.Change || SuggestionRules.FindRefusal(fix, set, isOnDelete) is not { } refusal)
        {
            return null;
        }

        PlanRefusal? remainingRefusal =
            refusal.ErrorId == ErrorId.PetSetChanged
                ? SuggestionRules.FindRefusal(fix, set, isOnDelete, force: true)
                : refusal;
        return remainingRefusal?.ErrorId switch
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
            or ErrorId.PetIsJoining => Withhold(verdict, $"it would be refused: {remainingRefusal.Message}"),
            _ => null,
        };
    }

    private CheckVerdict? WithholdIfGitOpsReverts(CheckVerdict verdict)
    {
        ObservedWorkload workload = set.Workload;
        IReadOnlyList<string> writes = GitOpsRules.GetWrites(verdict.Fix, subject.Get(SetEvidence.Update).IsOnDelete);
        if (subject.Find(SetEvidence.Controller) is not { } controller)
        {
            return null;
        }

        if (GitOpsRules.CheckWrites(workload.Name, workload.Scope, controller, writes) is not { } refusal)
        {
            return null;
        }

        return Withhold(verdict, $"{controller.Title} would revert it")
            .Append($"{controller.Title} would revert the fix ({verdict.Fix!.ToCommandText(workload)}).")
            .Append(refusal.RecommendedAction);
    }

    private CheckVerdict? WithholdConflictOrDuplicate(CheckVerdict verdict)
    {
        if (hasOperation && verdict.Fix!.InterferesWithOperation)
        {
            return Withhold(verdict, "another operation comes first");
        }

        bool isNewCommand = suggestedCommands.Add(verdict.Fix!.ToCommandText(set.Workload));
        return isNewCommand ? null : Withhold(verdict, "an earlier check suggests it");
    }
}
