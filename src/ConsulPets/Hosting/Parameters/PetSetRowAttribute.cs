using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>Accepts an object with the property Name as a pet set, for example a row from Import-Csv.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class PetSetRowAttribute : ArgumentTransformationAttribute
{
    /// <summary>
    /// Whether the command gives one answer for all its input. It then also receives results of checks, and rows
    /// without a name, which it could not count if PowerShell refused them.
    /// </summary>
    public bool CountsAllInput { get; set; }

    /// <summary>Whether the command refuses an empty name itself, because PowerShell would skip its gate.</summary>
    public bool IsGateArgument { get; set; }

    public override object? Transform(EngineIntrinsics engineIntrinsics, object? inputData)
    {
        if (CountsAllInput && ReadCheck(inputData) is { } reference)
        {
            return reference;
        }
        object? value = inputData is null ? null : ManifestInput.Unwrap(inputData);
        return value switch
        {
            FileSystemInfo file => throw new ArgumentTransformationMetadataException(
                $"'{file.Name}' is a file or a folder, not a pet set. To read a table, use Import-Csv. "
                    + "To read a manifest, use New-ConsulPetSet -Manifest."
            ),
            object[] rows => WithoutBlanks(Array.ConvertAll(rows, row => Transform(engineIntrinsics, row))),
            PSObject row => ReadRow(row) ?? inputData,
            "" when (CountsAllInput || IsGateArgument) && !ErrorHandlers.WouldCatch(new ParameterBindingException()) =>
                PetSetReference.NamelessRow,
            string name => name,
            _ => inputData,
        };
    }

    /// <summary>Returns whether the value of a parameter is only a row without any value.</summary>
    internal static bool IsBlank(object? value) =>
        ReferenceEquals(value is object[] { Length: 1 } list ? list[0] : value, PetSetReference.BlankRow);

    /// <summary>Returns null for the empty cell of an optional column.</summary>
    internal static PetSetReference? IgnoreEmptyCell(PetSetReference? value) =>
        ReferenceEquals(value, PetSetReference.NamelessRow) ? null : value;

    // An empty list would select all pet sets.
    private static object?[] WithoutBlanks(object?[] rows) =>
        rows.Length > 0 && rows.All(IsBlank)
            ? [PetSetReference.BlankRow]
            : [.. rows.Where(static row => !IsBlank(row))];

    internal static PetSetReference? ReadCheck(object? input)
    {
        var item = PSObject.AsPSObject(input ?? string.Empty);
        var row = new TableRow(item);
        if (!row.IsCheck)
        {
            return null;
        }

        ConsulPetSetCheck check =
            item.BaseObject as ConsulPetSetCheck
            ?? new ConsulPetSetCheck
            {
                Name = row.ReadCell("Name")!,
                Result = Enum.Parse<CheckResult>(row.ReadCell("Result")!),
                Detail = row.ReadCell("Detail") ?? string.Empty,
                ReportDetail = row.ReadCell("ReportDetail"),
                Cause = row.ReadCell("Cause"),
                Fix = row.ReadCell("Fix"),
                Target = new TextList(item.Properties["Target"]?.Value ?? Array.Empty<string>()),
                PetSet = row.ReadCell("PetSet") ?? string.Empty,
                Namespace = row.ReadCell("Namespace"),
                Context = row.ReadCell("Context"),
                KubeConfig = row.ReadCell("KubeConfig"),
            };
        return new PetSetReference(check)
        {
            PipedCheck = new PipedCheck(check, row.ReadCell("Service"), row.ReadCell("From")),
        };
    }

    // If a column such as "Name;Namespace" or a second "Context" were ignored, the command would use another pet set.
    private static bool IsNeededHeader(string header) =>
        header != header.Trim()
        || header.Contains("Name", StringComparison.OrdinalIgnoreCase)
        || header.All(char.IsAsciiLetter);

    private PetSetReference? ReadRow(PSObject row)
    {
        var tableRow = new TableRow(row);
        if (tableRow.CheckHeaders(IsNeededHeader) is { } problem)
        {
            throw new ArgumentTransformationMetadataException(problem);
        }

        Dictionary<string, string> columns = tableRow
            .Headers.Distinct(StringComparer.OrdinalIgnoreCase)
            .ToDictionary(
                static header => header,
                header => tableRow.ReadCell(header) ?? string.Empty,
                StringComparer.OrdinalIgnoreCase
            );

        // With the column PetSet, the name is that of a server or a backup.
        if (!columns.Remove("Name", out string? name) || columns.ContainsKey("PetSet"))
        {
            return null;
        }

        if (tableRow.IsBlank)
        {
            return PetSetReference.BlankRow;
        }

        // The properties of a pet set from Select-Object or from a job describe it, and are not parameters.
        bool isPetSet = row.TypeNames.Any(static type =>
            type.EndsWith(typeof(ConsulPetSet).FullName!, StringComparison.Ordinal)
        );
        string? namespaceName = RemoveColumn("Namespace");

        // Export-Csv of a pet set writes these columns, which describe it too.
        if (columns.ContainsKey(nameof(ConsulPetSet.HealthyVoters)))
        {
            columns.Remove(nameof(ConsulPetSet.Resources));
            columns.Remove(nameof(ConsulPetSet.ServerConfig));
        }

        if (name.Length == 0 && CountsAllInput)
        {
            return PetSetReference.NamelessRow;
        }

        if (name.Length == 0)
        {
            throw new ArgumentTransformationMetadataException(
                "The column 'Name' is empty. Specify the name of a pet set, or remove the row."
            );
        }

        string? context = RemoveColumn("Context");
        string? kubeConfig = RemoveColumn("KubeConfig");
        Dictionary<string, string> otherColumns = columns
            .Where(static column => column.Value.Length > 0)
            .ToDictionary(StringComparer.OrdinalIgnoreCase);
        return new PetSetReference(namespaceName is null ? name : $"{namespaceName}/{name}")
        {
            Context = context,
            KubeConfig = kubeConfig,
            IsFromAllNamespaces = null,
            Columns = isPetSet ? null : otherColumns,
        };

        string? RemoveColumn(string column) =>
            columns.Remove(column, out string? value) && value.Length > 0 ? value : null;
    }
}
