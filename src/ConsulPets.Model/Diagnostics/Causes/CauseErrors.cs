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

    /// <summary>
    /// Returns the error with the cause. The command of the cause replaces those of the error, which would only wait
    /// for it or look for it.
    /// </summary>
    /// <param name="command">The command that failed.</param>
    /// <param name="parameters">The names of its parameters.</param>
    public static ConsulPetsException Explain(
        ConsulPetsException error,
        PetSetObservation set,
        string command,
        IEnumerable<string> parameters
    )
    {
        if (set.Cause is not { Kind: not CauseKind.EmptyStart } cause)
        {
            return error;
        }

        // A refusal that names the cause has the advice for it, but a timeout only repeats what it has waited for.
        bool namesCause = error.Message.Contains(cause.Detail, StringComparison.Ordinal);
        if (namesCause && error.ErrorId != ErrorId.WaitTimedOut)
        {
            return error;
        }

        // No advice leads back to the command that has failed.
        ShellCommand? fix = cause.Fix?.ToCommand(set.Workload.Name);
        bool isSameCommand = fix?.Name == command && fix.Parameters.Except(["PetSet"]).All(parameters.Contains);
        if (isSameCommand)
        {
            cause = cause with { Fix = null };
        }

        Advice advice = cause.CreateAdvice(set.Workload);
        if (advice.Text.Length == 0)
        {
            advice = error.Advice;
        }
        else if (error.Advice.WithoutCommands is { Length: > 0 } originalAdvice)
        {
            advice += advice.Command is null ? $" {originalAdvice}" : $". {originalAdvice}";
        }

        string symptom =
            error.ErrorId == ErrorId.NoConsulLeader
                ? $"'{set.Workload.Name}' has no leader."
                : RemoveSchedulerMessage(error.Message, set, cause);
        return new ConsulPetsException(
            error.ErrorId,
            namesCause ? error.Message : $"{symptom} {cause.Explanation}",
            advice,
            error.Target,
            error.InnerException
        )
        {
            EndsCommand = error.EndsCommand,
            HasCause = true,
        };
    }

    // These causes quote the message of the scheduler, which the error can contain too.
    private static string RemoveSchedulerMessage(string message, PetSetObservation set, Cause cause)
    {
        if (cause.Kind is not (CauseKind.Unschedulable or CauseKind.VolumeOnOtherNode))
        {
            return message;
        }

        foreach (ObservedPod pod in set.Pods)
        {
            if (cause.Servers.Contains(pod.Name) && pod.PhaseDetail is { } detail)
            {
                message = message.Replace($": {detail.TrimEnd('.')}", string.Empty, StringComparison.Ordinal);
            }
        }

        return message;
    }
}
