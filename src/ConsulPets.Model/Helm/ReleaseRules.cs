using System.Text.RegularExpressions;
using static System.FormattableString;

namespace ConsulPets.Helm;

/// <summary>The refusals and the advice of the commands for Helm releases.</summary>
internal static partial class ReleaseRules
{
    private const string UpgradeInstead =
        "use Update-ConsulRelease with the earlier chart and values, in which you can correct that";

    public static PlanRefusal? CheckOneRelease(string namespaceName, IReadOnlyList<string> names) =>
        names.Count switch
        {
            0 => new PlanRefusal(
                ErrorId.ReleaseNotFound,
                $"The namespace '{namespaceName}' has no Helm release of Consul.",
                Advice.Run("Check -Namespace. To list the releases", $"helm list --all-namespaces")
            ),
            1 => null,
            _ => new PlanRefusal(
                ErrorId.ReleaseAmbiguous,
                $"The namespace '{namespaceName}' has several Helm releases of Consul: {Phrases.List(names)}.",
                "Specify one of them with -Name."
            ),
        };

    public static PlanRefusal? CheckOneSet(string release, IReadOnlyList<ObservedWorkload> sets) =>
        sets.Count <= 1
            ? null
            : new PlanRefusal(
                ErrorId.ReleaseAmbiguous,
                $"The Helm release '{release}' has several pet sets: "
                    + $"{Phrases.List([.. sets.Select(static set => set.Name)])}. The command can guard only one.",
                "Pause the rollout of each set, run Helm yourself, and then run Update-ConsulPetSet for each set. "
                    + "The steps are in docs/runbooks/helm.md in the module folder."
            );

    public static PlanRefusal? CheckController(string release, GitOpsController? controller) =>
        controller is null
            ? null
            : new PlanRefusal(
                ErrorId.PetSetIsManaged,
                $"{controller.Tool} manages the release '{release}', and would take the change back.",
                $"Make the change in Git. The steps are in {GitOpsRules.Runbook}."
            );

    /// <summary>Refuses an update strategy in the new manifest with which Kubernetes replaces servers itself.</summary>
    public static PlanRefusal? CheckStrategy(ObservedWorkload desired) =>
        desired.IsOnDelete || desired.Partition >= desired.Replicas
            ? null
            : new PlanRefusal(
                ErrorId.UpdateStrategyUnsafe,
                $"The new manifest of '{desired.Name}' has an update strategy with which Kubernetes replaces servers "
                    + "without regard to quorum.",
                "In HashiCorp's chart, remove the value 'server.updatePartition'. "
                    + "In another chart, set the update strategy to OnDelete."
            );

    public static PlanRefusal? CheckSize(ObservedWorkload servers, int replicas) =>
        replicas > 0 || servers.Kind != PetSetKind.StatefulSet
            ? null
            : new PlanRefusal(
                ErrorId.ReplicasInvalid,
                $"The new manifest of '{servers.Name}' has no servers.",
                Advice.Run(
                    "To stop all servers until you resume them",
                    new Suggestion.Suspend().ToCommand(servers.Name)
                )
            );

    /// <summary>
    /// Refuses an upgrade that takes back an image or a size, although its values do not change them.
    /// </summary>
    /// <param name="before">The servers in the present manifest.</param>
    /// <param name="after">The servers in the new manifest.</param>
    /// <param name="desired">The servers as Kubernetes would store them.</param>
    /// <param name="earlierRun">An unfinished change of the release, whose image and size are no difference.</param>
    public static PlanRefusal? CheckDrift(
        ObservedWorkload live,
        ObservedWorkload before,
        ObservedWorkload after,
        ObservedWorkload desired,
        ReleaseChange? earlierRun
    )
    {
        bool isOwnSize = earlierRun is not null && (earlierRun.Replicas == live.Replicas || live.HasOperation);
        bool isOwnImage = ImageReference.AreSame(earlierRun?.Image, live.Image);

        // A suspended set has its own refusal.
        bool hasOtherSize =
            live is { Kind: PetSetKind.StatefulSet, Replicas: > 0 } && live.Replicas != desired.Replicas;
        if (hasOtherSize && !isOwnSize && before.Replicas == after.Replicas)
        {
            return Refuse("server.replicas", Invariant($"{live.Replicas}"), Invariant($"{desired.Replicas}"));
        }

        bool hasOtherImage = !isOwnImage && !ImageReference.AreSame(live.Image, desired.Image);
        return hasOtherImage && before.Image == after.Image ? Refuse("global.image", live.Image, desired.Image) : null;

        PlanRefusal Refuse(string name, string liveValue, string desiredValue) =>
            new(
                ErrorId.ReleaseDiffers,
                $"'{live.Name}' was changed outside Helm, and the upgrade would take that back: "
                    + $"{name} is {liveValue} in the cluster, and {desiredValue} in the values.",
                $"Set '{name}' to {liveValue} in -Values or -Set, then retry."
            );
    }

    /// <summary>Returns whether all servers have the template, and no operation is unfinished.</summary>
    public static bool IsRolledOut(ObservedWorkload servers, IReadOnlyList<ObservedPod> pods) =>
        servers is { ControllerIsCurrent: true, HasOperation: false }
        && pods.All(pod => PetSetHealth.IsUpToDate(servers, pod) is true);

    /// <summary>
    /// Returns whether Helm has completed a revision. A failed rollback calls any revision superseded.
    /// </summary>
    public static bool IsCompleted(string status, string description) =>
        status is "deployed" or "superseded" && !FailurePattern().IsMatch(description);

    public static bool IsRollback(string description) => description.StartsWith("Rollback ", StringComparison.Ordinal);

    public static PlanRefusal RefuseSecondRollback(string release) =>
        new(
            ErrorId.RevisionNotFound,
            $"The newest revision of the Helm release '{release}' is a rollback, "
                + "so the revision before it can be the one that did not work.",
            AdviseRevision(release)
        );

    /// <summary>Refuses an upgrade after which the release would keep what a failed revision has added.</summary>
    public static PlanRefusal RefuseLeftovers(string release, long failedRevision, IReadOnlyList<string> objects) =>
        new(
            ErrorId.ReleaseDiffers,
            Invariant($"The failed revision {failedRevision} has added objects or fields that this upgrade lacks, ")
                + $"and Helm would not remove them: {Phrases.List(objects)}.",
            Advice.Run(
                "To keep them, use -Force. To remove them, roll back first, and then retry. To roll back",
                $"Undo-ConsulRelease {release}"
            )
        );

    /// <summary>Refuses another size while a rollout is not complete, because a resize needs healthy servers.</summary>
    public static PlanRefusal RefuseSizeDuringRollout(ObservedWorkload servers, int replicas) =>
        new(
            ErrorId.PetSetIsUpdating,
            Invariant(
                $"The number of servers of '{servers.Name}' cannot change from {servers.Replicas} to {replicas}, "
            ) + "because an earlier change has not reached all servers.",
            "First run Update-ConsulRelease with the chart and the values that you want, but with 'server.replicas' "
                + Invariant($"set to {servers.Replicas}. Then run this command again.")
        );

    /// <param name="number">Null if the user has not specified one.</param>
    public static PlanRefusal RefuseRevision(string release, long? number) =>
        new(
            ErrorId.RevisionNotFound,
            number is null
                ? $"The Helm release '{release}' has no earlier revision that worked."
                : Invariant($"The Helm release '{release}' has no revision {number}."),
            AdviseRevision(release)
        );

    public static PlanRefusal RefuseKind(string apiVersion, string kind, string name) =>
        new(
            ErrorId.ManifestKindNotServed,
            $"Helm would fail on the {kind} '{name}', because the cluster does not serve this kind in '{apiVersion}'.",
            "Install the definition of this kind, or use Update-ConsulRelease with a chart that does not need it."
        );

    public static PlanRefusal RefuseOrphans(string release, ObservedWorkload servers) =>
        new(
            ErrorId.PetSetNotFound,
            $"The servers of '{servers.Name}' run without their {servers.Kind}. "
                + "If Helm creates it, Kubernetes can replace them without regard to quorum.",
            Advice.Run(
                $"Create the {servers.Kind} again as it was, then retry. To see its manifest",
                $"helm get manifest {release}"
            )
        );

    public static PlanRefusal RefuseOtherServers(ObservedWorkload servers, bool isRollback) =>
        new(
            ErrorId.DataWouldBeLost,
            $"The release would no longer have the {servers.Kind} '{servers.Name}'. "
                + "Servers with another name would start without its data.",
            isRollback
                ? "Specify another revision with -ToRevision."
                : "Keep the values that name and enable the servers, such as 'global.name'. "
                    + "To give up these servers, use -AllowDataLoss."
        );

    /// <param name="canKeep">False if a hook deletes the objects, whether or not Helm keeps the definition.</param>
    public static PlanRefusal RefuseDeletion(
        string definition,
        IReadOnlyList<string> objects,
        bool isRollback,
        bool canKeep
    )
    {
        Advice advice = isRollback
            ? "If you do not need these objects, delete them, then retry. "
            : "To delete these objects, use -AllowDataLoss. ";
        advice += canKeep
            ? Advice.Run(
                "To keep the definition and its objects, and retry afterward",
                $"kubectl annotate crd {definition} helm.sh/resource-policy=keep"
            )
            : "To keep them, keep the values that enable their definition.";
        return new PlanRefusal(
            ErrorId.DataWouldBeLost,
            $"The release would no longer have the definition '{definition}', and its objects would be deleted: "
                + $"{Phrases.List(objects)}.",
            advice
        );
    }

    public static PlanRefusal RefuseStoredVersion(string definition, IReadOnlyList<string> objects) =>
        new(
            ErrorId.ReleaseRejected,
            $"The definition '{definition}' stores its objects in a version that the chart does not have, "
                + $"so Kubernetes would refuse it. Its objects are: {Phrases.List(objects)}.",
            Advice.Run(
                "Stay on the present chart, or save and delete these objects, retry, and create them again in the "
                    + "earlier version. To see them",
                $"kubectl get {definition} --all-namespaces --output=yaml"
            )
        );

    public static PlanRefusal RefuseRunningJob(string job, string? namespaceName) =>
        new(
            ErrorId.ReleaseRejected,
            $"Helm would fail on the Job '{job}', which is still running.",
            Advice.Run(
                "Wait until it has ended, then retry. To see its state",
                $"kubectl describe job {job} --namespace {namespaceName}"
            )
        );

    public static Advice AdviseOnRejection(bool isRollback) =>
        isRollback
            ? $"Fix the reported problem, then retry. If the revision itself is the problem, {UpgradeInstead}."
            : "Correct the values or fix the reported problem, then retry.";

    public static Advice AdviseOnConflict(bool isRollback) =>
        isRollback
            ? "Take the other client's change back, or use Update-ConsulRelease with the earlier chart and values, "
                + "and with -ArgumentList '--force-conflicts'."
            : "Put the present content of these fields into the values. "
                + "To overwrite the fields instead, add -ArgumentList '--force-conflicts'.";

    public static Advice AdviseOnVolumes(string present, string desired) =>
        $"The volumes have {present}, and the chart would give them {desired}. Use Update-ConsulRelease with the "
        + "present volumes in 'server.storage' and 'server.storageClass'. To replace the volumes instead, first run "
        + "Update-ConsulPetSet with -StorageSize or -StorageClass.";

    /// <param name="rollbackTo">Null for an upgrade.</param>
    public static Advice AdviseOnFailure(string release, long? rollbackTo) =>
        rollbackTo is { } revision
            ? Advice.Run(
                "Get-ConsulDiagnostic can show the cause. To continue",
                $"Undo-ConsulRelease {release} -ToRevision {(int)revision}"
            )
            : Advice.Run(
                "To continue, fix the problem or the values, and run the command again. To go back",
                $"Undo-ConsulRelease {release}"
            );

    /// <summary>Returns what a hold that an unfinished change has left means, and how it ends.</summary>
    public static Advice DescribeHold(ObservedWorkload servers) =>
        Advice.Run(
            $"An unfinished change of the Helm release holds '{servers.Name}', so a plain 'helm upgrade' does not "
                + "reach the servers. To complete the change, run its command again. To go back",
            $"Undo-ConsulRelease {servers.Release}"
        );

    private static Advice AdviseRevision(string release) =>
        Advice.Run("Specify a revision with -ToRevision. To list the revisions", $"helm history {release}");

    [GeneratedRegex("""^(Upgrade|Rollback|Release) "[^"]+" failed""", RegexOptions.CultureInvariant)]
    private static partial Regex FailurePattern();
}
