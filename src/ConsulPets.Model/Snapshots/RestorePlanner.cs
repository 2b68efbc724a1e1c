using ConsulPets.Raft;

namespace ConsulPets.Snapshots;

/// <summary>
/// Decides the next step of a restore. Whatever happens, the snapshot is sent only once, by the run that has saved the
/// previous data. If this run is interrupted, the next one finds out whether the request had an effect, and completes
/// the restore. If the next run is for another snapshot, it then restores that snapshot.
/// </summary>
/// <remarks>
/// A snapshot that the leader cannot read stops it, and a repeated request would stop the next leader.
/// </remarks>
internal static class RestorePlanner
{
    public static Decision<RestoreStep> Decide(
        RestoreRequest request,
        RestoreProgress progress,
        RestoreObservation observation
    )
    {
        PetSetObservation set = observation.Set;
        RestoreState? state = observation.State;
        bool isEndingOtherRestore = progress.IsEndingOtherRestore(request);
        if (state is null && isEndingOtherRestore && progress.LastStep is RestoreStep.Finish or RestoreStep.Cancel)
        {
            return Begin(request, progress, observation);
        }

        if (state is null && progress.LastStep == RestoreStep.Finish)
        {
            return new();
        }

        if (state is null && progress.LastStep == RestoreStep.Cancel)
        {
            return CreateNotRestoredRefusal(set.Workload, progress);
        }

        bool isStateUnchanged = state is null ? progress.KnownState is null : state.Run == progress.KnownState?.Run;
        bool isFromThisRun = state is not null && state.Run == request.Run;
        if (!isStateUnchanged && !isFromThisRun)
        {
            return new PlanRefusal(
                ErrorId.PetSetChanged,
                $"Another command started or finished a restore of '{set.Workload.Name}' while this one was running.",
                "Run the command again, and check its plan."
            );
        }

        if (state is null || (isFromThisRun && !progress.ExecutedSteps.Contains(RestoreStep.Restore)))
        {
            return Begin(request, progress, observation);
        }

        // The interrupted restore can be the reason why the servers are not healthy, so only the file is checked here.
        if (
            isEndingOtherRestore
            && RestoreRules.CheckFile(request.Snapshot, request.File, set, request.Force) is { } fileRefusal
        )
        {
            return fileRefusal;
        }

        if (observation.NeedsManagementToken)
        {
            return RestoreStep.RecreateToken;
        }

        if (ConsulPreconditions.Check(set) is { } preconditionRefusal)
        {
            // A set of this module gets its token back from its configuration when the leader has loaded the data.
            TimeSpan timeout =
                progress.IsConfirmed && !set.Workload.IsCreatedByModule
                    ? request.SettlingTime / 10
                    : request.SettlingTime;
            return IsDenied(set)
                ? WaitFor(
                    timeout,
                    "Consul does not accept the token",
                    CreateLostTokenRefusal(set.Workload, state, progress)
                )
                : new(WaitReason: preconditionRefusal.Message);
        }

        return observation.Marker?.Run == state.Run
            ? Wait("the servers still have the previous data", RestoreStep.Cancel)
            : Complete(request, progress, observation, Wait);

        Decision<RestoreStep> Wait(string reason, Decision<RestoreStep> onTimeout) =>
            WaitFor(request.SettlingTime, reason, onTimeout);

        Decision<RestoreStep> WaitFor(TimeSpan duration, string reason, Decision<RestoreStep> onTimeout)
        {
            bool hasTimedOut =
                progress.Waiting is { } waiting
                && waiting.Reason == reason
                && set.ObservedAt - waiting.Since >= duration;
            return hasTimedOut ? onTimeout : new(WaitReason: reason);
        }
    }

    public static bool IsDenied(PetSetObservation set) =>
        set
            is { ConsulRefusal: not null }
                or { ConsulFailure.ErrorId: ErrorId.TokenNotYetValid }
                or { Consul: { FilteredByAcls: true } or { IsDenied: true } or { IsTokenUnknown: true } };

    private static Decision<RestoreStep> Begin(
        RestoreRequest request,
        RestoreProgress progress,
        RestoreObservation observation
    )
    {
        if (RestoreRules.CheckCanRestore(request.Snapshot, request.File, observation.Set, request.Force) is { } refusal)
        {
            return observation.State is null ? refusal : new Decision<RestoreStep>(WaitReason: refusal.Message);
        }

        if (!request.SkipTest && !progress.ExecutedSteps.Contains(RestoreStep.Test))
        {
            return RestoreStep.Test;
        }

        if (!progress.ExecutedSteps.Contains(RestoreStep.Save))
        {
            return RestoreStep.Save;
        }

        bool isRecorded = observation.State is not null && observation.Marker?.Run == request.Run;
        return isRecorded ? RestoreStep.Restore : RestoreStep.Record;
    }

    private static Decision<RestoreStep> Complete(
        RestoreRequest request,
        RestoreProgress progress,
        RestoreObservation observation,
        Func<string, Decision<RestoreStep>, Decision<RestoreStep>> wait
    )
    {
        PetSetObservation set = observation.Set;
        if (observation.HasTokensToRevoke)
        {
            return RestoreStep.RevokeTokens;
        }

        if (!progress.ExecutedSteps.Contains(RestoreStep.Compare) && observation.State!.IsForSnapshot(request.Snapshot))
        {
            return RestoreStep.Compare;
        }

        if (
            observation.Autopilot is { HasMinQuorum: true, MinQuorum: var minQuorum }
            && minQuorum != RaftQuorum.Majority(set.Consul!.Quorum!.Voters)
        )
        {
            return RestoreStep.SetMinQuorum;
        }

        CatalogRules.Decision catalog = CatalogRules.Decide(set.Consul!.Members, observation.Nodes);
        if (catalog.UnregisteredServer is not null)
        {
            return new(WaitReason: $"{catalog.UnregisteredServer} is not registered in the catalog yet");
        }

        if (catalog.OutdatedNode is not null)
        {
            return RestoreStep.CorrectCatalog;
        }

        // After a restore, Autopilot reports the servers as unhealthy for a few seconds, and the next command would
        // refuse to run.
        if (WaitRules.CanRecoverSoon(set))
        {
            return wait("Consul does not report all servers as healthy yet", RestoreStep.Finish);
        }

        return RestoreStep.Finish;
    }

    private static PlanRefusal CreateNotRestoredRefusal(ObservedWorkload workload, RestoreProgress progress)
    {
        string reason = progress.Failure?.TrimEnd('.')
            ?? $"the command that restored '{progress.KnownState?.File}' was interrupted";
        return new(
            ErrorId.SnapshotNotRestored,
            $"The snapshot was not restored, and '{workload.Name}' has its previous data: {reason}.",
            progress.Failure is null ? "Run the command again." : Advice.UnknownCause
        );
    }

    private static PlanRefusal CreateLostTokenRefusal(
        ObservedWorkload workload,
        RestoreState state,
        RestoreProgress progress
    )
    {
        string outcome = progress.IsConfirmed
            ? $"The data of '{workload.Name}' is restored from '{state.File}', with its ACL tokens."
            : $"'{state.File}' replaced the ACL tokens of '{workload.Name}'.";
        string? secret = workload.Credentials.Token?.Name;
        string? tokenLocation = secret is null ? null : $", which by default is in the Secret '{secret}'";
        string retryAdvice = secret is null
            ? "Run the command again, and specify that token with -Token. "
            : "Store that token in the Secret or specify it with -Token, and run the command again. ";
        string? keptTokenAdvice = state.TokenHash is null
            ? null
            : $"First leave the Secret unchanged, and restore '{state.File}' again, which creates its token again. "
                + "Continue with the next steps only if that fails too. ";
        return new PlanRefusal(
            ErrorId.TokenNotRestored,
            $"{outcome} Consul no longer accepts the token of this command{tokenLocation}.",
            keptTokenAdvice
                + "You need a management token of the installation that saved the snapshot, "
                + "such as its bootstrap token. "
                + retryAdvice
                + ConsulPreconditions.NewTokenAdvice
        );
    }
}
