namespace ConsulPets.Changing;

/// <summary>What an admission webhook adds to a patch of a running Pod, if that stops one of its containers.</summary>
/// <param name="Changes">The changed images and fields, as words for a message.</param>
internal sealed record PodMutation(string PodName, string Changes)
{
    /// <summary>Why the server needs a new Pod. Completes "because".</summary>
    public string Reason => $"an admission webhook adds a change to each patch of the running Pod ({Changes})";

    /// <summary>Returns the error for a patch that was not sent.</summary>
    public PlanRefusal ToRefusal() =>
        new(
            ErrorId.AdmissionWouldRestart,
            $"An admission webhook would stop a container of '{PodName}' if the command patched that Pod: {Changes}. "
                + "The command has not sent this patch.",
            "Run the command again. Its new plan replaces the affected Pods one at a time."
        );

    /// <summary>Returns the error for a patch whose dry run did not show the changes.</summary>
    public PlanRefusal ToErrorAfterWrite(string setName)
    {
        string message =
            $"An admission webhook has changed '{PodName}', although a dry run did not show that: {Changes}. "
            + "The kubelet stops the changed container, so the command has patched no further Pod.";
        const string Purpose =
            "When the set is healthy, run the command again, an update with -ReplacePods. To check the set";
        return new(ErrorId.AdmissionCausedRestart, message, Advice.Run(Purpose, $"Test-ConsulPetSet {setName}"));
    }
}
