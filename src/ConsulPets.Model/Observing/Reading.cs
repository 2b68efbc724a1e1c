using System.Diagnostics.CodeAnalysis;

namespace ConsulPets.Observing;

/// <summary>A value, or why it could not be read.</summary>
internal sealed record Reading<T>(T? Value, ObservedFailure? Failure)
    where T : class
{
    public Reading(T value)
        : this(value, null) { }

    public Reading(ObservedFailure failure)
        : this(null, failure) { }

    /// <summary>Returns true with the value, or false with the reason why there is none.</summary>
    public bool TryGet([NotNullWhen(true)] out T? value, [NotNullWhen(false)] out ObservedFailure? failure)
    {
        value = Value;
        failure = Failure;
        return value is not null;
    }
}

internal sealed record ObservedFailure(ErrorId ErrorId, string Message, Advice Advice)
{
    public string RecommendedAction => Advice.ToString();

    /// <summary>Whether the account or the token lacks a permission. That is not a problem of the set.</summary>
    public bool IsDenied => ErrorId is ErrorId.KubernetesForbidden or ErrorId.ConsulPermissionDenied;
}

/// <summary>The values of <c>bootstrap_expect</c>.</summary>
/// <param name="Configured">The values in the ConfigMaps of the current and the previous revision.</param>
/// <param name="Fixed">
/// A value that no command changes: in the command line, where it overrides the others, or in an immutable ConfigMap.
/// </param>
internal sealed record ObservedBootstrap(IReadOnlyList<int> Configured, int? Fixed);
