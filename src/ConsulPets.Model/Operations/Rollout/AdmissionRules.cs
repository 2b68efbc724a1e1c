namespace ConsulPets.Operations;

/// <summary>
/// An image that an admission webhook gives to new Pods, and that some of the present Pods do not run.
/// </summary>
/// <param name="Nodes">The nodes of these Pods.</param>
internal sealed record AdmittedImage(string Container, string Image, IReadOnlyList<string> Nodes)
{
    public string Description =>
        $"An admission webhook gives the container '{Container}' of each new Pod the image '{Image}'.";
}

/// <summary>Decides what an operation does about the changes that admission webhooks add to it.</summary>
internal static class AdmissionRules
{
    /// <summary>
    /// Checks an operation that is meant to keep the Pod template. If an update can roll the webhook's change out
    /// first, the operation is refused. Otherwise, it may be the only remedy, so it stores the change and continues.
    /// </summary>
    public static RolloutFinding CheckMutation(OperationView view, TemplateMutation mutation)
    {
        if (MustUpdateFirst(view))
        {
            return RolloutFinding.Refuse(mutation.ToRefusal());
        }

        var step = new ConsulPetStep("store the webhook's change in", view.Workload.Name, "no server stops for it");
        return new RolloutFinding { Notes = [mutation.Note], Steps = [new(FirstStepKind.StoreMutation, step)] };
    }

    /// <summary>Refuses an image with which a stopped server would not return.</summary>
    public static PlanRefusal CreateImageRefusal(AdmittedImage image, string problem) =>
        new(
            ErrorId.ImageNotUsable,
            $"{image.Description} That image is not usable: {problem.TrimEnd('.')}. "
                + "This command has stopped no server.",
            "Provide the image, or exempt the set from the webhook. "
                + "Do that now, because a lost Pod cannot start either."
        );

    /// <summary>Refuses a rollback that a webhook turns into the present template.</summary>
    public static PlanRefusal CreateRollbackRefusal(ObservedWorkload workload) =>
        new(
            ErrorId.ChangeRejected,
            $"An admission webhook turns the earlier Pod template of '{workload.Name}' into the present "
                + "template, so a rollback has no effect.",
            "Exempt the set from the webhook, or choose another revision with -ToRevision."
        );

    private static bool MustUpdateFirst(OperationView view)
    {
        // An update does everything that a restart of all servers does.
        if (view.Operation is { Kind: OperationKind.Restart, NamedServers: null })
        {
            return true;
        }

        bool isHealthy = view.Pods.Count(view.IsHealthy) == view.Workload.Replicas && !ServerRestart.IsRepair(view);
        bool hasLastCopy = view.IsOnlyServer && PodBoundData.FromObservation(view.Set).Pods.Count > 0;
        bool canRestart = view.Workload.Replicas is not (0 or 2) && !hasLastCopy;
        bool isIdle = view.Observation.State is null;
        return isHealthy && canRestart && isIdle && !view.Operation.Waivers.ForeignChanges;
    }
}
