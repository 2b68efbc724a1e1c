namespace ConsulPets.Operations;

/// <summary>The rollback with which a run ends if its change has failed.</summary>
/// <param name="Server">The server that has rejected the change, or that the change has harmed.</param>
/// <param name="Revision">The label <c>controller-revision-hash</c> that the servers had before.</param>
/// <param name="Advice">What the user can do after the rollback.</param>
internal sealed record TakeBack(string Server, string Revision, string Advice)
{
    public OperationRequest Request() =>
        new()
        {
            Kind = OperationKind.Undo,
            Purpose = RunPurpose.TakeBack,
            InPlace = true,
            UnhealthyFirst = true,
            TakesBackFrom = Server,
            Waivers = Waivers.OfTakeBack,
        };
}

/// <summary>
/// Ends a rollout at the server that has rejected its change or is worse off with it, and decides whether the command
/// takes the change back.
/// </summary>
internal static class HarmfulChange
{
    private const string Retry = "Correct the change, then run the command again.";

    /// <param name="alternative">A sentence for a user who wants the change anyway.</param>
    public static Blocker Stop(
        OperationView view,
        string server,
        ErrorId error,
        string message,
        string? alternative = null
    )
    {
        Advice advice = $"{alternative} ".TrimStart() + Return(view.Workload, view.Operation);
        return Blocker.Refuse(error, $"{message} The rollout has stopped there.", advice) with
        {
            TakeBack = TakeBackOf(view, server, $"{Retry} {alternative}".TrimEnd()),
        };
    }

    /// <summary>
    /// Waits for a server that the change can have harmed. If the server does not recover in time, the command takes
    /// the change back.
    /// </summary>
    public static Blocker Hold(OperationView view, OperationGate gate, ObservedPod pod, string reason) =>
        Blocker.Wait(gate, reason) with
        {
            TakeBack = view.Operation is { Waivers.Harm: true } or { RaisesMemory: true }
                ? null
                : TakeBackOf(view, pod.Name, "Fix the reported problem, then run the command again."),
        };

    /// <summary>
    /// Returns how a user gets the previous state back: with a rollback, or in the tool that has made the change.
    /// </summary>
    public static Advice Return(ObservedWorkload workload, OperationRequest operation)
    {
        if (operation.Kind != OperationKind.Update || operation.Purpose == RunPurpose.Protection)
        {
            return Advice.Run("To find the cause", $"Test-ConsulPetSet {workload.Name}");
        }

        ShellCommand update = new Suggestion.Update(UnhealthyFirst: true).For(workload.Name);
        if (workload.Controller is not null)
        {
            return Advice.Run("To roll back, revert the commit. After the sync", update);
        }

        if (workload.Release is not null && IsFromTool(workload, operation))
        {
            string? pause = workload.IsOfChart ? " and with server.updatePartition=99" : null;
            return Advice.Run(
                $"To roll back, upgrade the Helm release with its previous values{pause}. After that",
                update
            );
        }

        return Advice.Run("To return to the previous revision", new Suggestion.Undo().For(workload.Name));
    }

    /// <summary>
    /// Returns the Pods that can stop to take a change back. Nobody has confirmed an outage, or the restart of another
    /// server.
    /// </summary>
    public static ObservedPod[] CanStop(OperationView view, ObservedPod[] outdated) =>
        view.Operation.TakesBackFrom is { } server
            ? [.. outdated.Where(pod => pod.Name == server && !(view.IsOnlyServer && pod.Running))]
            : outdated;

    /// <summary>
    /// Returns the harmed servers for an operation that replaces another one, so that the same change does not pass
    /// them later.
    /// </summary>
    public static IReadOnlyList<HarmedServer> Inherited(OperationView view)
    {
        if (view.Observation.State is not { TemplateHash: { } template } replaced)
        {
            return [];
        }

        IEnumerable<HarmedServer> added =
            from pod in view.Pets
            let turn = view.TurnOf(pod)
            where replaced.Purpose == RunPurpose.Command && turn is { WasHealthy: true, Way: < ChangeWay.Restart }
            where turn.Phase != TurnPhase.Done || !view.IsHealthy(pod) || pod.Name == view.Operation.TakesBackFrom
            select new HarmedServer(pod.Uid, template);
        return [.. replaced.Harmed.Union(added)];
    }

    /// <summary>Returns whether the change of this operation has harmed a server in an earlier attempt.</summary>
    public static bool HasHarmed(OperationView view, ObservedPod pod) =>
        !view.Operation.UnhealthyFirst
        && (
            view.State.Harmed.Contains(new(pod.Uid, view.State.TemplateHash!))
            || EarlierState.IsHarmed(view.State, view.Set, pod)
        );

    private static bool IsFromTool(ObservedWorkload workload, OperationRequest operation) =>
        workload.Tool is not null && operation.TemplateHash == operation.ReplacedTemplate;

    // A server that has restarted can have a newer version and newer data, so only the user decides about its rollback.
    private static TakeBack? TakeBackOf(OperationView view, string server, string advice)
    {
        OperationRequest operation = view.Operation;
        if (
            operation is not { TemplateHash: not null, OutdatedSettings.Count: 0, Purpose: RunPurpose.Command }
            || IsFromTool(view.Workload, operation)
            || view.Pets.Any(pod => view.TurnOf(pod) is { HasChange: true, Way: >= ChangeWay.Restart })
        )
        {
            return null;
        }

        string?[] previous =
        [
            .. from pod in view.Pets
            group pod by view.IsPending(pod) ? pod.CompleteRevision : view.TurnOf(pod).From into same
            orderby same.Count() descending
            select same.Key,
        ];
        return
            previous is [{ } revision, ..]
            && revision != view.Workload.UpdateRevision
            && (previous.Length == 1 || view.State.StopsNoServer)
            ? new(server, revision, advice)
            : null;
    }
}
