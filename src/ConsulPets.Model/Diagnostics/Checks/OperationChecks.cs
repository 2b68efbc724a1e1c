using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class OperationChecks
{
    /// <summary>
    /// Reports an operation that was interrupted, or that another command is running. Other checks can be wrong until
    /// it is complete.
    /// </summary>
    public static CheckVerdict Operation(CheckSubject subject)
    {
        ObservedWorkload workload = subject.Workload;
        if (workload.Repaired is { } repaired)
        {
            return CheckVerdict.Failed(
                $"A repair is not complete. {repaired} can form its own cluster when it restarts.",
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

        string? otherwise = workload.Operation is { Kind: OperationKind.Update, Purpose: not RunPurpose.Protection }
            ? " Otherwise, run Undo-ConsulPetSet."
            : null;
        string detail = workload.Operation?.PausedAfter is { } canary
            ? $"{operation} is paused after {canary}, as its command requested. "
                + $"Continue it only if that server works as expected.{otherwise}"
            : $"{operation} is in progress, or was interrupted.";
        if (!subject.HasLeader && ConsulChecks.Leader(subject).Fix is { IsCure: true } cause)
        {
            return CheckVerdict.Warning($"{detail} The operation cannot continue without a leader.", cause);
        }

        return workload switch
        {
            { Operation: { } state } => CheckVerdict.Warning(detail, Fix(subject, state)),
            { Restore: null, Protecting: { } goal } => CheckVerdict.Warning(detail, new Suggestion.Protect(goal)),
            _ => CheckVerdict.Warning(
                $"{detail} If no command is running, run the same Restore-ConsulSnapshot command again.",
                null
            ),
        };
    }

    private static Suggestion Fix(CheckSubject subject, OperationState state) =>
        state.Kind switch
        {
            _ when state.Purpose == RunPurpose.Protection => OperationContinuation.Continuation(
                subject.Workload,
                state
            ),
            OperationKind.Update or OperationKind.Undo when PodChecks.Pods(subject).Fix is Suggestion.Update newer =>
                newer,

            // New servers cannot start either.
            OperationKind.Update
            or OperationKind.Resize
            or OperationKind.Resume
                when PodChecks.Pods(subject).Fix is Suggestion.Undo
                    || PodChecks.Image(subject.Observation).Fix is Suggestion.Undo => new Suggestion.Undo(),

            // One of two voters cannot restart without the other.
            OperationKind.Restart
            or OperationKind.Update
            or OperationKind.Undo
                when subject.Workload.Replicas == 2 && (state.Pets is not null || !state.LeavesOnTerminate) =>
                new Suggestion.Resize(3),

            // The set works again, whatever the user wanted.
            OperationKind.Suspend => new Suggestion.Resume(),
            _ => OperationContinuation.Continuation(subject.Workload, state),
        };
}
