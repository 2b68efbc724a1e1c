using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class OperationChecks
{
    /// <summary>
    /// Reports an operation that was interrupted, or that another command is running. Other checks can be wrong until
    /// it is complete.
    /// </summary>
    public static CheckVerdict CheckOperation(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (workload.RepairSurvivor is { } repairedServer)
        {
            return CheckVerdict.Failed(
                $"A repair is not complete. {repairedServer} can form its own cluster when it restarts.",
                new Suggestion.Repair()
            );
        }

        if (workload is { HasOperation: true, Operation: null })
        {
            return CheckVerdict.Unknown(
                "This version of the module cannot read the state of an unfinished operation. "
                    + "Install the latest version."
            );
        }

        if (UnfinishedOperation.Describe(workload) is not { } operation)
        {
            return CheckVerdict.Passed("No operation is unfinished.");
        }

        string? undoAdvice = workload.Operation is { Kind: OperationKind.Update, Purpose: not RunPurpose.Protection }
            ? " Otherwise, run Undo-ConsulPetSet."
            : null;
        string detail = workload.Operation?.PausedAfter is { } canary
            ? $"{operation} is paused after {canary}, as its command requested. "
                + $"Continue it only if that server works as expected.{undoAdvice}"
            : $"{operation} is in progress, or was interrupted.";
        if (!subject.HasLeader && ConsulChecks.CheckLeader(subject).Fix is { } leaderFix)
        {
            // Other operations can start the missing voters.
            bool waitsForVoters =
                workload.Operation is { Kind: OperationKind.Reset }
                && subject.Diagnosis is { Loss: LeaderLoss.ServersCanReturn };
            if (leaderFix.MakesChanges || waitsForVoters)
            {
                return CheckVerdict.Warning($"{detail} The operation cannot continue without a leader.", leaderFix);
            }
        }

        if (workload.Operation is { } state)
        {
            return CheckVerdict.Warning(detail, SuggestFix(subject, state));
        }

        return workload is { Restore: null, PendingProtection: { } goal }
            ? CheckVerdict.Warning(detail, new Suggestion.Protect(goal))
            : CheckVerdict.Warning(
                $"{detail} If no command is running, run the same Restore-ConsulSnapshot command again."
            );
    }

    private static Suggestion SuggestFix(CheckSubject subject, OperationState state)
    {
        if (state.Purpose == RunPurpose.Protection)
        {
            return OperationContinuation.SuggestCommand(subject.Workload, state);
        }

        bool isRollout = state.Kind is OperationKind.Update or OperationKind.Undo;
        if (isRollout && PodChecks.CheckPods(subject).Fix is Suggestion.Update update)
        {
            return update;
        }

        // With a broken template, the new servers of a resize or a resume cannot start either.
        bool needsWorkingTemplate = state.Kind is OperationKind.Update or OperationKind.Resize or OperationKind.Resume;
        if (needsWorkingTemplate && NeedsRollback(subject))
        {
            return new Suggestion.Undo();
        }

        // One of two voters cannot restart without the other.
        bool restartsServers = isRollout || state.Kind == OperationKind.Restart;
        bool restartsAsVoter = state.NamedServers is not null || !state.LeavesOnTerminate;
        if (restartsServers && restartsAsVoter && subject.Workload.Replicas == 2)
        {
            return new Suggestion.Resize(3);
        }

        // A fix makes the set work again, even if the user wanted to suspend it.
        return state.Kind == OperationKind.Suspend
            ? new Suggestion.Resume()
            : OperationContinuation.SuggestCommand(subject.Workload, state);
    }

    private static bool NeedsRollback(CheckSubject subject) =>
        PodChecks.CheckPods(subject).Fix is Suggestion.Undo
        || PodChecks.CheckImage(subject.Observation).Fix is Suggestion.Undo;
}
