using ConsulPets.Diagnostics;
using static System.FormattableString;

namespace ConsulPets.Helm;

/// <summary>Decides about a revision that Helm has not completed, and that makes it refuse each upgrade.</summary>
internal static class PendingRevision
{
    /// <summary>
    /// Returns the time after which a Helm on another computer has certainly ended. Helm writes its revision before
    /// each hook, and waits at most twice between two writes: for a hook, and for the objects of the release.
    /// </summary>
    public static DateTimeOffset GetLatestEnd(ReleaseChange change, DateTimeOffset lastWrite) =>
        lastWrite + (2 * TimeSpan.FromSeconds(change.TimeoutSeconds)) + TimeSpan.FromMinutes(1);

    public static PlanRefusal RefuseForeign(string release, ReleaseRevision revision) =>
        new(
            ErrorId.ReleaseIsPending,
            Invariant($"Revision {revision.Number} of the Helm release '{release}' is {revision.Status}. ")
                + "Another Helm is running, or was killed.",
            "Wait until it has finished, then retry. " + AdviseDeletion(revision)
        );

    public static PlanRefusal RefuseRunning(string release, ReleaseRevision revision, TimeSpan remainingTime) =>
        new(
            ErrorId.ReleaseIsPending,
            Invariant($"An earlier run has started Helm for revision {revision.Number} of the release '{release}', ")
                + "and that Helm can still be running.",
            Invariant($"Retry when it has ended, or in {Math.Ceiling(remainingTime.TotalMinutes)} minutes. ")
                + AdviseDeletion(revision)
        );

    private static Advice AdviseDeletion(ReleaseRevision revision) =>
        Advice.Run(
            "If you are sure that no Helm is running, delete only this record of the revision, and retry. To do so",
            $"kubectl delete secret {revision.Secret}"
        );
}
