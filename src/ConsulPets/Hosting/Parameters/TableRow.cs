using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>The rules for all rows of tables, for example from Import-Csv.</summary>
internal sealed class TableRow(PSObject row)
{
    public static readonly char[] Delimiters = [';', ',', '\t'];

    /// <summary>The names of the columns, without the spaces around them.</summary>
    public IEnumerable<string> Headers => row.Properties.Select(static column => column.Name.Trim(' '));

    /// <summary>Whether the row has no value, like the rows with which spreadsheets end a file.</summary>
    public bool IsBlank => Headers.All(header => ReadCell(header) is null);

    /// <summary>Whether each cell has the name of its column, as where two files were joined.</summary>
    public bool RepeatsHeader => Headers.All(header => ReadCell(header)?.Trim('\uFEFF', '"') == header);

    /// <summary>Whether the row is the result of a check, also from a file or with only some properties.</summary>
    public bool IsCheck
    {
        get
        {
            bool hasResult = Enum.GetNames<CheckResult>().Contains(ReadCell("Result"));

            // Reports use the name of a check without escaping it.
            bool hasName =
                ReadCell("Name") is { } name && char.IsAsciiLetterUpper(name[0]) && name.All(char.IsAsciiLetterOrDigit);
            return hasResult && hasName;
        }
    }

    public bool HasColumn(string column) => FindColumn(column) is not null;

    /// <summary>Returns a value without the spaces around it. Null if it is missing or empty.</summary>
    public string? ReadCell(string column)
    {
        string? text = LanguagePrimitives.ConvertTo<string>(FindColumn(column)?.Value);
        return string.IsNullOrWhiteSpace(text) ? null : text.Trim();
    }

    /// <summary>Returns the error message for a header that Import-Csv has misread, or null.</summary>
    /// <param name="isNeeded">Returns whether the command would miss a value if it ignored such a header.</param>
    public string? CheckHeaders(Func<string, bool> isNeeded)
    {
        if (Headers.Where(IsMalformed).FirstOrDefault(isNeeded) is not { } header)
        {
            return null;
        }

        string? reason = InvisibleCharacter.Find(header) is { } character ? $", which contains {character}" : null;
        return $"Cannot read the column '{header}'{reason}. "
            + "Check -Delimiter of Import-Csv, and give each column its own name.";
    }

    public PSPropertyInfo? FindColumn(string header) =>
        row.Properties[header]
        ?? row.Properties.FirstOrDefault(column =>
            column.Name.Trim(' ').Equals(header, StringComparison.OrdinalIgnoreCase)
        );

    private bool IsMalformed(string header) =>
        Headers.Count(other => other.Equals(header, StringComparison.OrdinalIgnoreCase)) > 1
        || header.AsSpan().ContainsAny(Delimiters)
        || InvisibleCharacter.Find(header) is not null;
}
