using System.Collections;
using System.Collections.ObjectModel;
using System.Globalization;

namespace ConsulPets;

/// <summary>
/// A list of strings in a result. Export-Csv writes its items, whereas it writes only the name of the type for an
/// array.
/// </summary>
public sealed class TextList : Collection<string>
{
    /// <summary>Creates an empty list.</summary>
    public TextList() { }

    /// <summary>
    /// Creates a list from one value or from a collection. PowerShell calls this constructor for assignments and casts.
    /// </summary>
    public TextList(object value)
    {
        IEnumerable items = value is IEnumerable collection and not string ? collection : new[] { value };
        foreach (object? item in items)
        {
            Add(Convert.ToString(item, CultureInfo.InvariantCulture) ?? string.Empty);
        }
    }

    /// <summary>The number of items. Without it, PowerShell returns the length of each item.</summary>
    public int Length => Count;

    /// <summary>Creates a list with the items of an array.</summary>
    public static implicit operator TextList(string[] items) => [.. items];

    /// <summary>Returns the items, separated by semicolons.</summary>
    public override string ToString() => string.Join("; ", this);
}
