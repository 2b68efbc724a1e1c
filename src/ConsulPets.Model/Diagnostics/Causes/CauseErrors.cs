namespace ConsulPets.Diagnostics;

/// <summary>Adds the cause to timeouts and refusals, which otherwise name only a symptom.</summary>
internal static class CauseErrors
{
    public static bool IsSymptom(ConsulPetsException error) =>
        error
            is {
                HasCause: false,
                ErrorId: ErrorId.WaitTimedOut
                    or ErrorId.NoConsulLeader
                    or ErrorId.ConsulUnreachable
                    or ErrorId.ConsulHealthUnknown
                    or ErrorId.QuorumWouldBeLost
                    or ErrorId.PetSetNotStable
                    or ErrorId.PetIsJoining
                    or ErrorId.PetCannotBeLeader
                    or ErrorId.NoOtherVoter
                    or ErrorId.ServersCanReturn
                    or ErrorId.ServersNotConnected
            };

    /// <param name="command">The command that failed.</param>
    /// <param name="parameters">The names of its parameters.</param>
    public static ConsulPetsException Explain(ConsulPetsException error, PetSetObservation set, string command, IEnumerable<string> parameters)
    {
        if (set.Cause is not { } cause || error.Message.Contains(cause.Detail, StringComparison.Ordinal))
        {
            return error;
        }

        // No advice leads back to the command that has failed, or to a wait.
        string[] fix = cause.Fix?.Text(set.Workload with { Scope = new() }).Split(' ') ?? [];
        bool isSame =
            fix.FirstOrDefault() == command && fix.Where(static word => word.StartsWith('-') && word != "-PetSet").All(word => parameters.Contains(word[1..]));
        Advice advice = (isSame ? cause with { Fix = null } : cause).AdviceFor(set.Workload);
        string before = error.RecommendedAction;
        bool keeps =
            !((string[])["Wait", "Test-ConsulPetSet", "Get-ConsulPet"]).Any(text => before.Contains(text, StringComparison.Ordinal))
            && !(fix.Length > 0 && before.Contains(fix[0], StringComparison.Ordinal));
        string symptom = error.ErrorId == ErrorId.NoConsulLeader ? $"'{set.Workload.Name}' has no leader." : error.Message;
        return new(
            error.ErrorId,
            $"{symptom} {cause.Detail}",
            advice.Text.Length == 0 ? error.Advice
                : keeps ? $"{Phrases.Sentence(advice.Text)} " + error.Advice
                : advice,
            error.Target,
            error.InnerException
        )
        {
            EndsCommand = error.EndsCommand,
            HasCause = true,
        };
    }
}
