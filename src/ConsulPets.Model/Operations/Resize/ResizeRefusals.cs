using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>The reasons why a resize, a suspend, or a resume cannot work, so that waiting does not help.</summary>
internal static class ResizeRefusals
{
    public static PlanRefusal? Check(OperationView view, ResizeGoal goal) =>
        view.Operation.Kind switch
        {
            OperationKind.Suspend => CheckVolumeRetention(view, goal.TargetSize),
            OperationKind.Resume => CheckResumeSize(view),
            _ => CheckNotSuspended(view)
                ?? CheckReplicas(view, goal)
                ?? CheckVolumeRetention(view, goal.TargetSize)
                ?? CheckConfirmedClaims(view, goal)
                ?? CheckBootstrapExpect(view, goal),
        };

    /// <summary>Refuses if the servers do not stop in the required way.</summary>
    public static PlanRefusal? CheckLeaveOnTerminate(OperationView view, ResizeGoal goal)
    {
        string set = view.Workload.Name;
        int currentSize = view.Workload.Replicas;
        if (
            !view.IsPreconditionEnabled(PreconditionKind.Quorum)
            || goal.LeavesOnTerminate == true
            || goal.TargetSize >= currentSize
        )
        {
            return null;
        }

        if (view.Operation.Kind == OperationKind.Resize && goal is { TargetSize: 1, LeavesOnTerminate: false })
        {
            return new PlanRefusal(
                ErrorId.QuorumWouldBeLost,
                $"Resizing '{set}' to 1 server would lose quorum. One of the last two voters must leave Raft "
                    + "when it stops, but these servers are configured to stay in Raft.",
                Advice.Run(
                    "To make the servers leave",
                    $"Update-ConsulPetSet {set} -ServerConfig @{{ leave_on_terminate = $true }}"
                )
            );
        }

        // If servers that leave stop together, each disk holds another Raft configuration. If servers that stay stop
        // one by one, they lose quorum.
        bool mustBeKnown = view.Operation.Kind == OperationKind.Suspend || goal.TargetSize == 1;
        if (!mustBeKnown || goal.LeavesOnTerminate is not null || currentSize <= 1)
        {
            return null;
        }

        string problem =
            $"Cannot read whether the servers of '{set}' leave Raft when they stop. "
            + "The command needs this setting ('leave_on_terminate') to stop them safely.";
        return view.Observation.ReloadedConfigMap is { } configMap
            ? new PlanRefusal(
                ErrorId.LeaveOnTerminateUnknown,
                $"The ConfigMap '{configMap}' has changed since the servers started, "
                    + $"so they can report settings that are not in effect. {problem}",
                Advice.Run("To restart the servers first", new Suggestion.Restart().ToCommand(set))
            )
            : new PlanRefusal(
                ErrorId.LeaveOnTerminateUnknown,
                problem,
                "Specify a token with the permission agent:read, with -Token. "
                    + "To see why a server did not report the setting, use -Verbose."
            );
    }

    public static PlanRefusal? CheckNotSuspended(OperationView view) =>
        view is { IsStatefulSet: true, Workload.Replicas: 0 }
            ? ConsulPreconditions.RefuseSuspendedSet(view.Workload)
            : null;

    private static PlanRefusal? CheckReplicas(OperationView view, ResizeGoal goal)
    {
        bool allowsEvenSize = view.Operation.Waivers.Limits || view.Set.HasNonVoters;
        int otherServers = view.Set.ExpectedVotersWithNeighbors - view.Workload.Replicas;
        return SizeRules.CheckReplicas(goal.TargetSize, allowsEvenSize, otherServers);
    }

    private static PlanRefusal? CheckResumeSize(OperationView view)
    {
        if (view.Observation.State is not { Kind: OperationKind.Suspend } state)
        {
            return null;
        }

        string set = view.Workload.Name;
        return view.Operation.Replicas is { } size && size != state.FromReplicas
            ? new PlanRefusal(
                ErrorId.SuspendedSizeDiffers,
                Invariant(
                    $"'{set}' had {Phrases.Count(state.FromReplicas, "server")} when it was suspended, not {size}."
                ),
                Advice.Run("Omit -Replicas. After the set has resumed", $"Resize-ConsulPetSet {set} {size}")
            )
            : null;
    }

    /// <summary>Refuses a smaller size if the set does not keep the data of the servers that stop.</summary>
    public static PlanRefusal? CheckVolumeRetention(OperationView view, int target)
    {
        string set = view.Workload.Name;
        if (target >= view.Workload.Replicas)
        {
            return null;
        }

        if (view.Operation.Kind == OperationKind.Suspend && view.Workload.ClaimTemplates.Count == 0)
        {
            return new PlanRefusal(
                ErrorId.PetSetHasNoVolumes,
                $"'{set}' has no volumes, so suspending it would delete all data of Consul.",
                "Save a snapshot with Save-ConsulSnapshot. "
                    + "Then remove the set, and restore the snapshot into a new one."
            );
        }

        string patch = "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenScaled\":\"Retain\"}}}";
        return view.Workload.DeletesClaimsWhenScaled && view.Operation.Volumes == VolumePolicy.Retain
            ? new PlanRefusal(
                ErrorId.VolumesDeletedWhenScaled,
                "Kubernetes would delete the volumes of removed servers: "
                    + $"'{set}' has persistentVolumeClaimRetentionPolicy.whenScaled Delete.",
                Advice.Run("To keep the volumes", $"kubectl patch statefulset {set} --type merge -p {patch}")
            )
            : null;
    }

    private static PlanRefusal? CheckConfirmedClaims(OperationView view, ResizeGoal goal)
    {
        string[] unconfirmedClaims = view.Operation.ConfirmedClaims is { } confirmedClaims
            ? [.. goal.GetClaimsToDelete(view).Except(confirmedClaims)]
            : [];
        return unconfirmedClaims.Length == 0
            ? null
            : new PlanRefusal(
                ErrorId.SizeChanged,
                $"The size of '{view.Workload.Name}' changed after you confirmed. "
                    + $"The data of {string.Join(", ", unconfirmedClaims)} would be deleted too.",
                "Check the size, then run the command again."
            );
    }

    // Servers with data never start another cluster.
    private static bool AllHaveData(OperationView view, ResizeGoal goal)
    {
        if (ResizeGoal.FindSizeThatRestoresQuorum(view, goal.TargetSize) != goal.TargetSize)
        {
            return false;
        }

        IEnumerable<int> addedOrdinals = Enumerable
            .Range(view.Workload.FirstOrdinal, goal.TargetSize)
            .Where(ordinal => !view.Workload.IncludesOrdinal(ordinal));
        return addedOrdinals.All(ordinal =>
            view.Set.Claims.Any(claim => claim.Ordinal == ordinal && claim is { Phase: "Bound", Deleting: false })
        );
    }

    // With more servers than bootstrap_expect, some of them can start a second cluster. With 1, each new server does so
    // at once, although it finds the others ("Two nodes are in bootstrap mode": hashicorp/consul,
    // agent/consul/leader.go, joinConsulServer; seen on 1.8.7). If no file contains the value, the member's tag shows
    // it.
    private static PlanRefusal? CheckBootstrapExpect(OperationView view, ResizeGoal goal)
    {
        string set = view.Workload.Name;
        ObservedBootstrap bootstrap = view.Observation.Bootstrap;
        int? bootstrapExpect = bootstrap.Fixed;
        if (bootstrapExpect is null && bootstrap.Configured.Count == 0)
        {
            bootstrapExpect = view.Pods.Select(view.Matcher.FindMember).Min(FindBootstrapExpect);
        }

        int servers = view.CountServersAtSize(goal.TargetSize);
        bool isTooLow = bootstrapExpect is not null && bootstrapExpect.Value < servers;
        if (goal.TargetSize <= view.Workload.Replicas || !isTooLow || AllHaveData(view, goal))
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.BootstrapExpectNotManaged,
            string.Create(
                CultureInfo.InvariantCulture,
                $"With {servers} servers and bootstrap_expect {bootstrapExpect}, "
                    + $"some servers of '{set}' could start a second cluster. "
            )
                + "The value is in the command line, a script, or an immutable ConfigMap, "
                + "so this command cannot change it.",
            string.Create(
                CultureInfo.InvariantCulture,
                $"Save a snapshot, and set the update strategy to OnDelete. "
                    + $"Then set bootstrap_expect to {servers} in the manifest, and apply it. "
            ) + Advice.Run("To complete the change", new Suggestion.Update().ToCommand(set))
        );
    }

    private static int? FindBootstrapExpect(ObservedMember? member) =>
        member is { Status: ConsulMemberStatus.Alive } ? member.BootstrapExpect : null;

    /// <summary>Refuses a size for which required anti-affinity leaves no nodes.</summary>
    public static PlanRefusal? CheckNodes(
        PetSetObservation set,
        int size,
        ObservedPlacement placement,
        IReadOnlyList<ObservedNode> nodes
    )
    {
        IEnumerable<ObservedNode> usableNodes = nodes.Where(node =>
            PlacementRules.CanScheduleOn(node, placement) || set.Pods.Any(pod => pod.Node == node.Name)
        );
        foreach (var rule in placement.Rules)
        {
            int domainCount = PlacementRules.CountTopologyDomains(rule, usableNodes);
            if (rule.Form == SpreadingForm.Required && domainCount < size)
            {
                return new PlanRefusal(
                    ErrorId.PodRejected,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"'{set.Workload.Name}' cannot run {size} servers. "
                            + $"Its anti-affinity rule requires a node with its own {rule.TopologyKey} "
                    ) + Invariant($"for each server, and the cluster has {domainCount}."),
                    "Add nodes, or change the rule. If an autoscaler adds nodes, use -Force."
                );
            }
        }

        return null;
    }
}
