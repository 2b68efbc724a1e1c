using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Records the failed results that one check has asked for, and keeps that check from passing.</summary>
internal sealed class CheckEvidence
{
    private ObservedFailure? skipReason;
    private ObservedFailure? unknownReason;

    /// <summary>
    /// Returns null if the read has failed. The check is then Unknown, or Skipped if only a permission is missing.
    /// </summary>
    public T? Require<T>(Result<T> result)
        where T : class
    {
        if (!result.TryGet(out T? value, out ObservedFailure? failure))
        {
            AddFailure(failure);
        }

        return value;
    }

    /// <summary>
    /// Returns null if the read has failed. The check is then Skipped, which suits a read that always fails in some
    /// healthy clusters.
    /// </summary>
    public T? RequireOrSkip<T>(Result<T> result)
        where T : class
    {
        if (!result.TryGet(out T? value, out ObservedFailure? failure))
        {
            skipReason ??= failure;
        }

        return value;
    }

    /// <summary>Returns null if a requested probe has not run. The check is then Unknown, even if denied.</summary>
    public T? RequireProbe<T>(Result<T> result)
        where T : class
    {
        if (!result.TryGet(out T? value, out ObservedFailure? failure))
        {
            unknownReason ??= failure;
        }

        return value;
    }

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

    /// <summary>Returns the verdict that the evidence supports. A failure that the check has seen stays.</summary>
    public CheckVerdict Limit(CheckVerdict verdict, PetSetObservation set)
    {
        ObservedFailure? failure = unknownReason ?? skipReason;
        if (failure is null || verdict.Result == CheckResult.Failed)
        {
            return verdict;
        }

        string reason = ServiceChecks.Describe(failure, set);
        if (unknownReason is not null)
        {
            return CheckVerdict.Unknown(reason);
        }

        CheckResult result = verdict.Result == CheckResult.Passed ? CheckResult.Skipped : verdict.Result;
        return verdict with { Result = result, Detail = $"{verdict.Detail} {reason}" };
    }
}
