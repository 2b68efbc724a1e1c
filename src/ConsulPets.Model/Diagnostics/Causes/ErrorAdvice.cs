namespace ConsulPets.Diagnostics;

/// <summary>Gives an error with <see cref="Advice.UnknownCause"/> the advice of the diagnosis.</summary>
internal static class ErrorAdvice
{
    /// <param name="set">The set with its cause. Null if it cannot be observed.</param>
    /// <param name="command">The command that failed.</param>
    /// <param name="parameters">The names of its parameters.</param>
    public static ConsulPetsException Complete(
        ConsulPetsException error,
        ObservedWorkload workload,
        PetSetObservation? set,
        string command,
        IEnumerable<string> parameters
    )
    {
        Advice collectFacts = Advice.CollectFacts(workload.Name);
        if (set is null)
        {
            return Extend(error, null, collectFacts);
        }

        if (set.Cause is { } cause && CanExplain(cause, error, set))
        {
            Advice remedy = CauseErrors.Explain(Extend(error, null, collectFacts), set, command, parameters).Advice;
            bool isNamed = error.Message.Contains(cause.Detail, StringComparison.Ordinal);
            return Extend(error, isNamed ? null : cause.Explanation, remedy);
        }

        // A cause needs a minute of trouble, but the servers report at once why they have no leader.
        bool hasLeader = set.Servers.Any(static server => server.Leader is not null);
        LeaderDiagnosis? diagnosis = hasLeader ? null : LeaderDiagnosis.Diagnose(set);
        if (diagnosis is not null && diagnosis.Fix.ToCommand(workload).Name != command)
        {
            return Extend(error, diagnosis.Detail, diagnosis.ToRefusal(workload).Advice);
        }

        bool canEnd = error.IsTemporary || error.ErrorId == ErrorId.WaitTimedOut;
        return canEnd && Progress.DescribeLatest(set) is { } progress
            ? Extend(error, progress, new Advice("Retry. ") + collectFacts)
            : Extend(error, null, collectFacts);
    }

    // While Consul works, the fault of one server does not explain why another one has failed a request.
    private static bool CanExplain(Cause cause, ConsulPetsException error, PetSetObservation set) =>
        CauseErrors.IsSymptom(error)
        || set.Consul is not { HasLeader: true }
        || (error.Target is string server && cause.Servers.Contains(server));

    private static ConsulPetsException Extend(ConsulPetsException error, string? fact, Advice advice) =>
        new(error.ErrorId, $"{error.Message} {fact}".TrimEnd(), advice, error.Target, error.InnerException)
        {
            EndsCommand = error.EndsCommand,
        };
}
