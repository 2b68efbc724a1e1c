namespace ConsulPets.Observing;

/// <summary>
/// The settings in a ConfigMap, which are read once, and only if a script uses them. Two observations of the same
/// ConfigMap are equal.
/// </summary>
internal sealed class DeferredSettings(string configMap, Func<string?> read)
{
    private readonly string configMap = configMap;
    private readonly Lazy<string?> text = new(read);

    public string? Text => text.Value;

    public override bool Equals(object? obj) => obj is DeferredSettings other && other.configMap == configMap;

    public override int GetHashCode() => configMap.GetHashCode(StringComparison.Ordinal);
}
