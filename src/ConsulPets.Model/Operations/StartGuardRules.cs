namespace ConsulPets.Operations;

/// <summary>
/// Decides when a set gets the start guard, and what a plan says about it. The start guard is a script that keeps
/// Consul from dropping writes while it starts.
/// </summary>
internal static class StartGuardRules
{
    /// <summary>
    /// Returns whether an update replaces all Pods anyway. An update that repairs an unready set gets no second change.
    /// </summary>
    public static bool CanChangeWithoutExtraRestart(OperationView view) =>
        FindPlanOfNewRollout(view) is { } plan && plan.NewPods.Count == view.Workload.Replicas;

    /// <summary>
    /// Returns whether an operation should add the guard to servers whose version can drop writes, if their image can
    /// run it. An only server gets it with each stop, because the snapshot before a stop without the guard would make
    /// an earlier loss permanent.
    /// </summary>
    /// <param name="isRollback">A rollback restores its template unchanged, unless that risks such a loss.</param>
    public static bool NeedsGuard(OperationView view, bool isRollback)
    {
        bool isBitnami = ImageReference.Parse(view.Operation.Image ?? view.Workload.Image).IsBitnami;
        if (isBitnami || view.Observation.DataComparison is null || (isRollback && !CanLoseEarlierWrites(view)))
        {
            return false;
        }

        if (view.Operation.Kind is OperationKind.Restart or OperationKind.Suspend)
        {
            // An update would also complete another rollout, which these operations refuse.
            bool isSettled =
                view.Observation.State is null or { Kind: OperationKind.Suspend, FromReplicas: 1 }
                && view.Pods.All(pod => PetSetHealth.IsUpToDate(view.Workload, pod) is true);
            return CanLoseEarlierWrites(view) && isSettled && CanChangeTemplate(view);
        }

        if (FindPlanOfNewRollout(view) is not { } plan)
        {
            return false;
        }

        bool restartsOnlyServer = CanLoseEarlierWrites(view) && plan.RestartsInPlace.Count > 0;
        return restartsOnlyServer || plan.NewPods.Count == view.Workload.Replicas;
    }

    /// <summary>
    /// Returns whether a restart must wait, so that it can compare the data of a server that starts unprotected. A
    /// restart without a leader is a repair, after which there can be nothing to wait for.
    /// </summary>
    public static bool MustWaitForComparison(OperationView view)
    {
        if (view.Observation.DataComparison is not { } data || view.Consul is not { HasLeader: true })
        {
            return false;
        }

        IEnumerable<string> unguardedServers = data.ComparedServers.Except(data.ServersWithGuardedStart);
        return !view.NewPodsHaveStartGuard || unguardedServers.Any(view.Operation.Includes);
    }

    /// <summary>Refuses to replace the Pods for a guard that their image would never run.</summary>
    public static PlanRefusal? CheckImage(ObservedWorkload workload, string image)
    {
        if (workload.HasStartGuard || !ImageReference.Parse(image).IsBitnami)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.InvalidArgument,
            $"The start guard cannot work with {image}, because Bitnami's image starts Consul by its full path.",
            $"Omit -StartGuard. For what commands do without the guard, see {ServerStart.Guide}."
        );
    }

    /// <summary>Returns whether a node is cordoned or tainted.</summary>
    /// <param name="problem">Why a Pod for that node did not start, with the scheduler's message.</param>
    public static bool IsNodeClosed(string problem) =>
        IsCordoned(problem) || problem.Contains("untolerated taint", StringComparison.Ordinal);

    /// <summary>Refuses to replace the Pod of an only server for the guard while its node takes no new Pods.</summary>
    /// <param name="nodeProblem">See <see cref="IsNodeClosed"/>.</param>
    /// <param name="moveProblem">Why a Pod with the server's volumes did not run on another node.</param>
    public static PlanRefusal RefuseNewPod(ObservedPod server, string nodeProblem, string moveProblem)
    {
        const string Alternative = "If only the guard needs the new Pod, -Force keeps the Pod and accepts that loss.";
        return new PlanRefusal(
            ErrorId.PodRejected,
            $"{server.Name} needs a new Pod with the start guard, but its node {server.Node} takes no new Pods. "
                + $"A trial with its volume did not run on another node: {Phrases.EndWithPeriod(moveProblem)} "
                + "A restart without the guard makes dropped writes permanent.",
            IsCordoned(nodeProblem)
                ? Advice.Run($"{Alternative} To allow new Pods", $"kubectl uncordon {server.Node}")
                : Advice.Run($"{Alternative} To see the taints", $"kubectl describe node {server.Node}")
        );
    }

    /// <summary>
    /// Refuses the first script of guarded servers in an update without -StartGuard. A set that already has both the
    /// guard and scripts has them on request.
    /// </summary>
    public static PlanRefusal? CheckFirstScript(ObservedWorkload workload, bool hasScripts, bool addsScripts)
    {
        if (!workload.HasStartGuard || hasScripts || !addsScripts)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.InvalidArgument,
            $"-ServerConfig enables scripts, which the start guard of '{workload.Name}' can break.",
            "To keep the guard, add -StartGuard. To remove it, add -StartGuard:$false. "
                + $"For what each choice means, see {ServerStart.Guide}."
        );
    }

    /// <summary>
    /// Returns the warning for servers whose start guard did not protect their last start. Null if there are none.
    /// </summary>
    public static string? DescribeFailure(PetSetObservation set, IEnumerable<string> unguardedServers)
    {
        string[] failedServers =
        [
            .. set
                .Pods.Where(static pod => pod.HasStartGuard)
                .Select(static pod => pod.Name)
                .Intersect(unguardedServers),
        ];
        return failedServers.Length == 0
            ? null
            : $"The start guard did not work on {Phrases.List(failedServers)}. See {ServerStart.Guide}.";
    }

    /// <summary>
    /// Returns whether an operation can delete a copy of the data. The other copies can have gaps from before their
    /// guard.
    /// </summary>
    public static bool CanDeleteDataCopy(OperationRequest operation, ObservedWorkload workload) =>
        operation.Kind == OperationKind.Reset
        || operation.RequestsFewerThan(workload.Replicas)
        || workload.ClaimTemplates.Count == 0;

    /// <summary>Returns what runs instead of a plan with a guard that the user has not asked for.</summary>
    public static string DescribeFallback(OperationView viewWithoutGuard)
    {
        const string Fallback = "Unless a Pod shows that the image runs the guard, the command continues without it.";
        return CanLoseEarlierWrites(viewWithoutGuard)
            ? $"{Fallback} The server then takes a snapshot, which makes dropped writes permanent."
            : Fallback;
    }

    public static bool RunsScripts(ServerSetup setup) =>
        setup.Values.Any(static setting => ServerStart.RunsScripts($"{setting.Key.Name}={setting.Value}"));

    public static IEnumerable<string> GetNotes(OperationView view, RolloutChange change)
    {
        if (DescribeGuard(view) is { } guardNote)
        {
            yield return guardNote;
        }

        bool keepsGuard = view.Workload.HasStartGuard && view.NewPodsHaveStartGuard;
        if (!keepsGuard && RunsScripts(change.NextTemplate))
        {
            yield return ServerStart.ScriptsNote;
        }

        bool changesLimit = change.Differences.Any(static difference => difference.Key == SetupKey.MemoryLimit);
        if (
            changesLimit
            && UpdateWithoutRestart.CanUpdateAllServers(view)
            && view.Pods.Any(static pod => pod is { HasStartGuard: true, MemoryLimit: null or { Soft: null } })
        )
        {
            yield return "The new memory limit applies at once. Go's soft limit follows at the next start, "
                + "and the check 'Memory' says if that start is due.";
        }
    }

    // No other server shows whether an only server has dropped writes. They are still in the log on its volume.
    private static bool CanLoseEarlierWrites(OperationView view) =>
        view.IsOnlyServer
        && view.Observation.DataComparison is { HasMeshData: true } or { SkipReason: not null }
        && view.Pods.All(static pod => pod.KeepsData);

    private static bool IsCordoned(string problem) => problem.Contains("were unschedulable", StringComparison.Ordinal);

    private static bool CanChangeTemplate(OperationView view) =>
        view.Workload.GitOpsController is null && view.Pods.All(static pod => pod.Ready);

    private static ConsulPetPlan? FindPlanOfNewRollout(OperationView view)
    {
        OperationRequest fullRollout = view.Operation with { Canary = false, StopAfter = null };

        // Helm can have written the template before, for a paused rollout.
        bool canHaveNewTemplate =
            fullRollout.TemplateHash != fullRollout.ReplacedTemplate || view.Workload.Release is not null;
        bool isNew = canHaveNewTemplate && !OperationContinuation.Continues(fullRollout, view.Observation);
        return isNew && CanChangeTemplate(view) ? OperationPreview.CreatePlan(fullRollout, view.Observation) : null;
    }

    private static string? DescribeGuard(OperationView view)
    {
        if (view.Operation.HasStartGuard == true && !view.Workload.HasStartGuard)
        {
            return "The new Pods get the start guard, so that Consul drops no writes while it starts. "
                + $"See {ServerStart.Guide}.";
        }

        if (view.Observation.DataComparison is not { } data)
        {
            return null;
        }

        if (view.NewPodsHaveStartGuard)
        {
            return DescribeFailure(view.Set, data.ComparedServers.Except(data.ServersWithGuardedStart))
                ?? "The start guard keeps Consul from dropping writes while it starts.";
        }

        const string Risk =
            "The servers have no start guard, so Consul can drop writes of the service mesh while it starts. "
            + "To add the guard";
        return data is { HasMeshData: false, SkipReason: null }
            ? null
            : Advice.Run(Risk, $"Update-ConsulPetSet {view.Workload.Name} -StartGuard").Format(view.Workload.Scope);
    }
}
