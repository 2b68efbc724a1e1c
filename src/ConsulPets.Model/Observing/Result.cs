using System.Diagnostics.CodeAnalysis;

namespace ConsulPets.Observing;

/// <summary>Either a value, or the reason why there is none: the read has failed, or it does not apply.</summary>
internal sealed record Result<T>
    where T : class
{
    private readonly T? content;
    private readonly ObservedFailure? reason;

    public Result(T value) => content = value ?? throw new ArgumentNullException(nameof(value));

    public Result(ObservedFailure failure) => reason = failure ?? throw new ArgumentNullException(nameof(failure));

    /// <summary>Why the read has failed. Null if there is a value, or if there was nothing to read.</summary>
    public ObservedFailure? Failure => reason is { IsNotApplicable: false } ? reason : null;

    /// <summary>False if there was nothing to read.</summary>
    public bool IsApplicable => reason is not { IsNotApplicable: true };

    /// <summary>Returns true with the value, or false with the reason why there is none.</summary>
    public bool TryGet([NotNullWhen(true)] out T? value, [NotNullWhen(false)] out ObservedFailure? failure)
    {
        value = content;
        failure = reason;
        return value is not null;
    }

    /// <summary>Returns null if there is no value. A check can use it to explain a fault, but never to pass.</summary>
    public T? IfRead() => content;

    /// <summary>Returns the converted value, or the same reason why there is none.</summary>
    public Result<TResult> Select<TResult>(Func<T, TResult> convert)
        where TResult : class => content is null ? new(reason!) : new(convert(content));

    /// <summary>Returns whether there is a value that meets a condition. False does not prove the opposite.</summary>
    public bool Shows(Func<T, bool> condition) => content is not null && condition(content);
}

internal sealed record ObservedFailure(ErrorId ErrorId, string Message, Advice Advice)
{
    /// <summary>The reason for a read that the set does not need, or that finds no such object.</summary>
    public static ObservedFailure NotApplicable { get; } =
        new(default, "It does not apply.", string.Empty) { IsNotApplicable = true };

    /// <summary>Whether nothing has failed. <see cref="ErrorId"/> then has no meaning.</summary>
    public bool IsNotApplicable { get; private init; }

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
