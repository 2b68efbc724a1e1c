namespace ConsulPets.Observing;

internal sealed record PlanRefusal(ErrorId ErrorId, string Message, Advice Advice)
{
    public string RecommendedAction => Advice.ToString();

    public IReadOnlyList<Suggestion> Suggestions =>
        [.. Advice.Commands.Select(static command => command.Source).OfType<Suggestion>()];

    /// <summary>Returns a refusal that recommends commands: "To roll back, run: Undo-ConsulPetSet consul".</summary>
    /// <param name="suggestions">The commands, each with its purpose in the infinitive.</param>
    public static PlanRefusal Suggest(
        ObservedWorkload workload,
        ErrorId errorId,
        string message,
        params (string Purpose, Suggestion Command)[] suggestions
    )
    {
        Advice? advice = null;
        foreach ((string purpose, Suggestion command) in suggestions)
        {
            // A set from Git is rolled back in Git, so a rollback is not offered as an alternative.
            bool isAlternative = advice is not null;
            if (isAlternative && workload.GitOpsController is not null && command is Suggestion.Undo)
            {
                continue;
            }

            Advice sentence = Advice.Run($"To {purpose}", command.ToCommand(workload));
            advice = advice is null ? sentence : advice + ". " + sentence;
        }

        return new PlanRefusal(errorId, message, advice ?? new Advice(string.Empty));
    }
}
