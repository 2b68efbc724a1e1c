using System.Collections;
using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ConsulPets;

/// <summary>
/// A list of strings in a result. Export-Csv writes its items, whereas it writes only the name of the type for an
/// array.
/// </summary>
/// <remarks>
/// Until 0.5, these lists were arrays. So it has the members of an array, which PowerShell would otherwise look for in
/// each item.
/// </remarks>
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

    /// <inheritdoc cref="Array.Length"/>
    public int Length => Count;

    /// <inheritdoc cref="Array.LongLength"/>
    public long LongLength => Count;

    /// <inheritdoc cref="Array.Rank"/>
    public int Rank { get; } = 1;

    /// <summary>Creates a list with the items of an array.</summary>
    public static implicit operator TextList(string[] items) => [.. items];

    /// <summary>Returns a new array with the items.</summary>
    public string[] Clone() => [.. this];

    /// <inheritdoc cref="Array.CopyTo(Array, int)"/>
    [SuppressMessage(
        "Design",
        "CA1061",
        Justification = "It does the same as the inherited method, also for the object[] of a script."
    )]
    public void CopyTo(Array array, int index) => Clone().CopyTo(array, index);

    /// <inheritdoc cref="Array.GetLength"/>
    public int GetLength(int dimension) => Clone().GetLength(dimension);

    /// <inheritdoc cref="Array.GetLongLength"/>
    public long GetLongLength(int dimension) => GetLength(dimension);

    /// <inheritdoc cref="Array.GetLowerBound"/>
    public int GetLowerBound(int dimension) => Clone().GetLowerBound(dimension);

    /// <inheritdoc cref="Array.GetUpperBound"/>
    public int GetUpperBound(int dimension) => GetLength(dimension) - 1;

    /// <summary>Returns an item.</summary>
    public string Get(int index) => this[index];

    /// <inheritdoc cref="Get"/>
    public string GetValue(int index) => this[index];

    /// <summary>Replaces an item.</summary>
    public void Set(int index, string value) => this[index] = value;

    /// <inheritdoc cref="Set"/>
    public void SetValue(string value, int index) => this[index] = value;

    /// <summary>Returns the items, separated by semicolons.</summary>
    public override string ToString() => string.Join("; ", this);
}
