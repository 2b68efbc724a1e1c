namespace ConsulPets.Diagnostics;

/// <summary>
/// The only access of one check to the evidence. It records each failed read that the check has asked for, and keeps
/// the check from vouching for it.
/// </summary>
internal sealed class CheckEvidence(PetSetObservation set, CollectedEvidence collected)
{
    private readonly List<(string Name, ObservedFailure Failure)> gaps = [];
    private CheckVerdict? earlyVerdict;
    private ObservedFailure? skipReason;
    private ObservedFailure? unknownReason;

    /// <summary>Runs the check, and returns the verdict that its evidence supports. It never throws.</summary>
    public CheckVerdict Run(Func<CheckVerdict> check)
    {
        try
        {
            return Limit(NameGaps(check()));
        }
        catch (InvalidOperationException) when (earlyVerdict is not null)
        {
            return earlyVerdict;
        }
        catch (Exception exception)
        {
            return CheckVerdict.FromDefect(exception);
        }
    }

    /// <summary>
    /// Returns a value without which the check cannot go on. If there is none, the check ends as Unknown with the
    /// reason, or as Skipped if only a permission is missing.
    /// </summary>
    public T Get<T>(EvidenceKey<T> key)
        where T : class =>
        collected.GetResult(key).TryGet(out T? value, out ObservedFailure? failure)
            ? value
            : throw EndWith(CheckVerdict.Unreadable(key.Name, failure, set.Workload));

    /// <summary>Returns the exception that ends the check with a verdict.</summary>
    public InvalidOperationException EndWith(CheckVerdict verdict)
    {
        earlyVerdict = verdict;
        return new InvalidOperationException(verdict.Detail);
    }

    /// <summary>
    /// Returns a value or the reason why there is none. If the read has failed and the check passes without naming
    /// that, its detail gets the name and the reason.
    /// </summary>
    public Result<T> Read<T>(EvidenceKey<T> key)
        where T : class
    {
        Result<T> result = collected.GetResult(key);
        if (result.Failure is { } failure)
        {
            gaps.Add((key.Name, failure));
        }

        return result;
    }

    /// <inheritdoc cref="Result{T}.IfRead"/>
    public T? Find<T>(EvidenceKey<T> key)
        where T : class => collected.Find(key);

    /// <summary>
    /// Returns null if the read has failed. The check is then Unknown, or Skipped if only a permission is missing.
    /// </summary>
    public T? Require<T>(Result<T> result)
        where T : class => GetOrRecord(result, AddFailure);

    /// <summary>
    /// Returns null if the read has failed. The check is then Skipped, which suits a read that always fails in some
    /// healthy clusters.
    /// </summary>
    public T? RequireOrSkip<T>(Result<T> result)
        where T : class => GetOrRecord(result, failure => skipReason ??= failure);

    /// <inheritdoc cref="RequireOrSkip{T}(Result{T})"/>
    public T? RequireOrSkip<T>(EvidenceKey<T> key)
        where T : class => RequireOrSkip(collected.GetResult(key));

    /// <summary>Returns null if a requested probe has not run. The check is then Unknown, even if denied.</summary>
    public T? RequireProbe<T>(Result<T> result)
        where T : class => GetOrRecord(result, failure => unknownReason ??= failure);

    public void AddFailure(ObservedFailure failure)
    {
        if (failure.IsDenied)
        {
            skipReason ??= failure;
        }
        else
        {
            unknownReason ??= failure;
        }
    }

    public static string Describe(ObservedFailure failure, PetSetObservation set) =>
        failure.ErrorId == ErrorId.KubernetesForbidden
            ? $"{failure.Message} For the roles, see the help of Test-ConsulService."
            : $"{failure.Message} {failure.Advice.Format(set.Workload.Scope)}";

    private static T? GetOrRecord<T>(Result<T> result, Action<ObservedFailure> record)
        where T : class
    {
        if (!result.TryGet(out T? value, out ObservedFailure? failure))
        {
            record(failure);
        }

        return value;
    }

    private CheckVerdict NameGaps(CheckVerdict verdict)
    {
        foreach ((string name, ObservedFailure failure) in gaps.Distinct())
        {
            bool isHidden = verdict.Result == CheckResult.Passed && !verdict.NamedFailures.Contains(failure);
            verdict = verdict.NameUnread($"{name} ({failure.Message.TrimEnd('.')})", isHidden);
        }

        return verdict;
    }

    // A failure that the check has seen stays.
    private CheckVerdict Limit(CheckVerdict verdict)
    {
        ObservedFailure? failure = unknownReason ?? skipReason;
        if (failure is null || verdict.Result == CheckResult.Failed)
        {
            return verdict;
        }

        string reason = Describe(failure, set);
        return unknownReason is null ? verdict.SkipIfPassed().Append(reason) : CheckVerdict.Unknown(reason);
    }
}
