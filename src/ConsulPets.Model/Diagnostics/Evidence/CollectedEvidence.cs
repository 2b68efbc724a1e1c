using System.Collections.Immutable;

namespace ConsulPets.Diagnostics;

/// <summary>The result of each read that a command has asked for, by its key.</summary>
internal sealed class CollectedEvidence(ImmutableDictionary<object, object> results)
{
    public static CollectedEvidence Empty { get; } = new(ImmutableDictionary<object, object>.Empty);

    /// <summary>Returns whether the command has asked for a read, whatever its result is.</summary>
    public bool Contains<T>(EvidenceKey<T> key)
        where T : class => results.ContainsKey(key);

    /// <summary>Returns a result. A read that the command has not asked for does not apply.</summary>
    public Result<T> GetResult<T>(EvidenceKey<T> key)
        where T : class => (Result<T>?)results.GetValueOrDefault(key) ?? new(ObservedFailure.NotApplicable);

    /// <inheritdoc cref="Result{T}.IfRead"/>
    public T? Find<T>(EvidenceKey<T> key)
        where T : class => GetResult(key).IfRead();

    public CollectedEvidence WithResult<T>(EvidenceKey<T> key, Result<T> result)
        where T : class => new(results.SetItem(key, result));

    public CollectedEvidence With<T>(EvidenceKey<T> key, T? value)
        where T : class => WithResult(key, value is null ? new(ObservedFailure.NotApplicable) : new Result<T>(value));
}
