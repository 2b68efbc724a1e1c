namespace ConsulPets.Operations;

/// <summary>The rollback with which a run ends if its change has failed.</summary>
/// <param name="Server">The server that has rejected the change, or that the change has harmed.</param>
/// <param name="Revision">The label <c>controller-revision-hash</c> that the servers had before.</param>
/// <param name="Advice">What the user can do after the rollback.</param>
internal sealed record AutomaticRollback(string Server, string Revision, string Advice)
{
    public OperationRequest CreateRequest() =>
        new()
        {
            Kind = OperationKind.Undo,
            Purpose = RunPurpose.TakeBack,
            InPlace = true,
            UnhealthyFirst = true,
            FailedServer = Server,
            Waivers = Waivers.ForAutomaticRollback,
        };
}

/// <summary>
/// Ends a rollout at the server that has rejected its change or is worse off with it, and decides whether the command
/// rolls the change back automatically.
/// </summary>
internal static class HarmfulChange
{
    private const string RetryAdvice = "Correct the change, then run the command again.";

    /// <param name="alternative">A sentence for a user who wants the change anyway.</param>
    public static Blocker StopRollout(
        OperationView view,
        string server,
        ErrorId error,
        string message,
        string? alternative = null
    )
    {
        Advice advice = $"{alternative} ".TrimStart() + GetRollbackAdvice(view.Workload, view.Operation);
        return Blocker.Refuse(error, $"{message} The rollout has stopped there.", advice) with
        {
            Rollback = FindRollback(view, server, $"{RetryAdvice} {alternative}".TrimEnd()),
        };
    }

    /// <summary>
    /// Waits for a server that the change can have harmed. If the server does not recover in time, the command rolls
    /// the change back.
    /// </summary>
    public static Blocker WaitForRecovery(
        OperationView view,
        PreconditionKind precondition,
        ObservedPod pod,
        string reason
    )
    {
        Blocker blocker = Blocker.Wait(precondition, reason);
        if (view.Operation.Waivers.HarmfulChanges || view.Operation.RaisesMemory)
        {
            return blocker;
        }

        AutomaticRollback? rollback = FindRollback(
            view,
            pod.Name,
            "Fix the reported problem, then run the command again."
        );
        return blocker with { Rollback = rollback };
    }

    /// <summary>Returns the advice for a timeout. A cause that the diagnosis finds replaces its commands.</summary>
    /// <param name="view">The set before the run.</param>
    public static Advice GetTimeoutAdvice(OperationView view)
    {
        Advice advice = "If you run the command again, it continues. ";
        bool hasWorked = view.Consul is { HasLeader: true } || view.Observation.State is { MustServe.Count: > 0 };
        if (hasWorked && view.Operation is { Kind: OperationKind.Update, Purpose: not RunPurpose.Protection })
        {
            advice += GetRollbackAdvice(view.Workload, view.Operation) + ". ";
        }

        return advice + Advice.Run("If the cause is not known", $"Get-ConsulDiagnostic {view.Workload.Name}");
    }

    /// <summary>
    /// Returns how a user gets the previous state back: with a rollback, or in the tool that has made the change.
    /// </summary>
    public static Advice GetRollbackAdvice(ObservedWorkload workload, OperationRequest operation)
    {
        if (operation.Kind != OperationKind.Update || operation.Purpose == RunPurpose.Protection)
        {
            return Advice.Run("To find the cause", $"Get-ConsulDiagnostic {workload.Name}");
        }

        bool isFromSource =
            workload.GitOpsController is not null || (workload.Release is not null && IsFromTool(workload, operation));
        return isFromSource
            ? RollbackRevision.AdviseRevertAtSource(workload)
            : Advice.Run("To return to the previous revision", new Suggestion.Undo().ToCommand(workload.Name));
    }

    /// <summary>
    /// Returns the Pods that may stop. An automatic rollback stops only the failed server, because nobody has confirmed
    /// an outage or the restart of another server.
    /// </summary>
    public static ObservedPod[] GetStoppablePods(OperationView view, ObservedPod[] outdatedPods)
    {
        if (view.Operation.FailedServer is not { } failedServer)
        {
            return outdatedPods;
        }

        return [.. outdatedPods.Where(pod => pod.Name == failedServer && !WouldCauseOutage(pod))];

        bool WouldCauseOutage(ObservedPod pod) => view.IsOnlyServer && pod.Running;
    }

    /// <summary>
    /// Returns the harmed servers for an operation that replaces another one, so that a retry of the same change stops
    /// at these servers again.
    /// </summary>
    public static IReadOnlyList<HarmedServer> GetHarmedServers(OperationView view)
    {
        if (view.Observation.State is not { TemplateHash: { } template } replacedState)
        {
            return [];
        }

        IEnumerable<HarmedServer> newlyHarmedServers =
            from pod in view.Pods
            let progress = view.GetProgress(pod)
            where
                replacedState.Purpose == RunPurpose.Command
                && progress is { WasHealthy: true, Method: < UpdateMethod.Restart }
            where
                progress.Phase != ServerRolloutPhase.Done
                || !view.IsHealthy(pod)
                || pod.Name == view.Operation.FailedServer
            select new HarmedServer(pod.Uid, template);
        return [.. replacedState.HarmedServers.Union(newlyHarmedServers)];
    }

    /// <summary>Returns whether the change of this operation has harmed a server in an earlier attempt.</summary>
    public static bool HasHarmed(OperationView view, ObservedPod pod)
    {
        if (view.Operation.UnhealthyFirst)
        {
            return false;
        }

        var server = new HarmedServer(pod.Uid, view.State.TemplateHash!);
        return view.State.HarmedServers.Contains(server) || LegacyState.IsHarmed(view.State, view.Set, pod);
    }

    /// <summary>Returns whether another tool has written the template that the operation rolls out.</summary>
    public static bool IsFromTool(ObservedWorkload workload, OperationRequest operation) =>
        workload.DeploymentTool is not null && operation.TemplateHash == operation.ReplacedTemplate;

    // A server that has restarted can have a newer version and newer data, so only the user decides about its rollback.
    private static AutomaticRollback? FindRollback(OperationView view, string server, string advice)
    {
        OperationRequest operation = view.Operation;
        bool isTemplateChange =
            operation is { TemplateHash: not null, OutdatedSettings.Count: 0, Purpose: RunPurpose.Command };
        if (!isTemplateChange || IsFromTool(view.Workload, operation))
        {
            return null;
        }

        if (view.Pods.Any(pod => view.GetProgress(pod) is { IsChangeApplied: true, Method: >= UpdateMethod.Restart }))
        {
            return null;
        }

        string?[] previousRevisions =
        [
            .. from pod in view.Pods
            let revision = view.IsPending(pod) ? pod.CompleteRevision : view.GetProgress(pod).PreviousRevision
            group pod by revision into podsWithRevision
            orderby podsWithRevision.Count() descending
            select podsWithRevision.Key,
        ];
        string? mostCommonRevision = previousRevisions.FirstOrDefault();
        if (mostCommonRevision is null || mostCommonRevision == view.Workload.UpdateRevision)
        {
            return null;
        }

        bool canRollBack = previousRevisions.Length == 1 || view.State.StopsNoServer;
        return canRollBack ? new AutomaticRollback(server, mostCommonRevision, advice) : null;
    }
}
