using System.Collections.ObjectModel;
using System.Collections.Specialized;
using System.Text.Json;

namespace ConsulPets;

/// <summary>A list in a result. Export-Csv writes its items instead of the name of its type.</summary>
internal sealed class ResultList<T>(IEnumerable<T>? items) : ReadOnlyCollection<T>([.. items ?? []])
{
    /// <summary>The number of items. Without it, PowerShell returns the length of each item.</summary>
    public int Length => Count;

    public override string ToString() => string.Join("; ", this);
}

/// <summary>A dictionary in a result. Export-Csv writes its entries instead of the name of its type.</summary>
internal sealed class ResultDictionary<T>(IReadOnlyDictionary<string, T>? entries)
    : Dictionary<string, T>(entries ?? new Dictionary<string, T>(), (entries as Dictionary<string, T>)?.Comparer)
{
    public override string ToString() =>
        string.Join("; ", this.Select(static entry => FormattableString.Invariant($"{entry.Key}={entry.Value}")));
}

/// <summary>An object of a manifest in a result. Export-Csv writes it as JSON.</summary>
internal sealed class ResultObject() : OrderedDictionary(StringComparer.Ordinal)
{
    public override string ToString() => JsonSerializer.Serialize<System.Collections.IDictionary>(this);
}
