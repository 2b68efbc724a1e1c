namespace ConsulPets.Changing;

/// <summary>What an admission webhook changes in the Pod template of a set when a command writes the set.</summary>
/// <param name="SetName">The name of the StatefulSet or DaemonSet.</param>
/// <param name="Changes">The changed images and fields, as words for a message.</param>
/// <param name="TemplateHash">The hash of the template with these changes.</param>
/// <param name="StartsRollout">Whether Kubernetes then replaces Pods by itself.</param>
internal sealed record TemplateMutation(string SetName, string Changes, string TemplateHash, bool StartsRollout)
{
    public string Description =>
        $"An admission webhook changes the Pod template of '{SetName}' at the next write: {Changes}.";

    /// <summary>The note in the plan of a command that stores the changes, but does not roll them out.</summary>
    public string Note =>
        StartsRollout
            ? $"{Description} This command pauses that rollout. To complete it later, run Update-ConsulPetSet."
            : $"{Description} Each new Pod gets that change.";

    /// <summary>Returns the error for a write that was not sent.</summary>
    /// <param name="image">The image that the update must name, because the webhook may ignore updates.</param>
    public PlanRefusal ToRefusal(string? image = null)
    {
        const string Effect = "The servers would get that change unchecked, so the command has not sent this write.";
        const string Purpose =
            "Exempt the set from the webhook, or roll its change out first. To do that one server at a time";
        Advice advice = Advice.Run(Purpose, new Suggestion.Update(image).ToCommand(SetName));
        return new(ErrorId.AdmissionWouldRestart, $"{Description} {Effect}", advice);
    }

    /// <summary>Returns the error for a write whose dry run did not show the changes.</summary>
    public PlanRefusal ToErrorAfterWrite()
    {
        string message =
            $"An admission webhook has changed the Pod template of '{SetName}', "
            + $"although a dry run did not show that: {Changes}.";
        if (StartsRollout)
        {
            message += " The command has paused the rollout, but Kubernetes may already be replacing one Pod.";
        }

        Advice advice = Advice.Run(
            "To roll the change out one server at a time",
            new Suggestion.Update().ToCommand(SetName)
        );
        return new(ErrorId.AdmissionCausedRestart, message, advice);
    }
}
