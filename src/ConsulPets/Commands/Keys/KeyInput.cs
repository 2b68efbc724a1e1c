using System.Globalization;
using System.Management.Automation;
using System.Numerics;
using System.Text;
using ConsulPets.Hosting;
using ConsulPets.Keys;

namespace ConsulPets.Commands;

/// <summary>A name, a key, a copy of a key, or a row. Each method refuses what it cannot read exactly.</summary>
internal sealed class KeyInput(PSObject item)
{
    private readonly TableRow row = new(item);
    private readonly ConsulKeyValue? key = item.BaseObject as ConsulKeyValue;

    /// <summary>The text, if the input is only a string or a number.</summary>
    public string? Text { get; } = FindText(item);

    /// <summary>Whether the input is an empty line, or an empty row of a spreadsheet.</summary>
    public bool IsBlank => Text is "" || (item.BaseObject is PSCustomObject && row.IsBlank);

    /// <summary>Where a live key was read, with the servers of that cluster. Null for other input.</summary>
    public DataLocation? LiveOrigin => (key as ConsulKey)?.Location;

    public bool HasKey => Text is null && row.HasColumn(nameof(ConsulKey.Key));

    public bool HasNullValue =>
        key is null && Text is null && row.FindColumn(nameof(ConsulKey.Value)) is { Value: null };

    /// <summary>Whether Select-Object has dropped a part of the location from which a key was read.</summary>
    public bool HasLostOrigin =>
        key is null
        && item.TypeNames.Any(IsKeyType)
        && !HasCopiedAddress
        && (row.ReadCell("PetSet") is null || !Array.TrueForAll(["Namespace", "Context", "KubeConfig"], row.HasColumn));

    /// <summary>Whether the location is an address in a file or a copy, which anyone can have written there.</summary>
    public bool HasCopiedAddress => key is null && Text is null && row.ReadCell("Address") is not null;

    /// <summary>Returns the bytes for the value of a key.</summary>
    public static byte[] ToBytes(object? value, string name)
    {
        if (Unwrap(value) is not byte && FindText(value) is { } text)
        {
            return Encoding.UTF8.GetBytes(RequireUnicode(text, "value", name));
        }

        return Unwrap(value) switch
        {
            byte oneByte => [oneByte],
            byte[] bytes => [.. bytes],
            object[] { Length: > 0 } items when items.All(static item => Unwrap(item) is byte) =>
            [
                .. items.Select(static item => (byte)Unwrap(item)!),
            ],
            null => throw Refuse(
                $"The value of the key '{Show(name)}' is missing or null.",
                "Specify -Value. An empty value is ''. For binary data, pipe the key directly from Get-ConsulKey. "
                    + "In a CSV file, end the last row with a line break."
            ),
            var other => throw Refuse(
                $"The value of the key '{Show(name)}' has the type {other.GetType().Name}.",
                "Specify text, a number, a Boolean, or a byte array. To store an object, use ConvertTo-Json."
            ),
        };
    }

    /// <summary>Returns the name of the key, and what is known about its last read.</summary>
    public KeyEdit ReadKey(DataLocation specified)
    {
        if (Text is not null)
        {
            return new KeyEdit(RequireName(Text));
        }

        if (key is null && row.CheckHeaders(static _ => true) is { } problem)
        {
            throw Refuse(problem, "Specify the delimiter that the file has, for example: -Delimiter ';'");
        }

        if (!HasKey)
        {
            string[] headers = [.. row.Headers.Take(5).Select(static header => $"'{Show(header)}'")];
            throw Refuse(
                $"The input has no column 'Key', only {Phrases.List(headers)}.",
                "In a CSV file, the header must be the first line. "
                    + "Pipe names, keys from Get-ConsulKey, or rows with that column. Specify a pet set with -PetSet."
            );
        }

        string name = RequireName(FindText(row.FindColumn(nameof(ConsulKey.Key))?.Value));
        long? index = (long?)ReadNumber(nameof(ConsulKey.ModifyIndex), name, long.MaxValue);
        DataLocation origin = ReadOrigin(specified);
        bool isLive = key is not ConsulSnapshotKey && (origin.PetSet ?? origin.Address) is not null;
        if (key is { Entry.HasBinaryName: true })
        {
            throw Refuse($"The name of the key '{key}' is not UTF-8.", "Leave this key out with Where-Object.");
        }

        // The commands use the namespace of the token, in which the keys of a snapshot would overwrite each other.
        bool hasDefaultScope = HasDefault(nameof(key.ConsulNamespace)) && HasDefault(nameof(key.ConsulPartition));
        if (!isLive && !hasDefaultScope)
        {
            throw Refuse(
                $"The key '{Show(name)}' is from a namespace or a partition of Consul Enterprise.",
                "Pipe it to Restore-ConsulSnapshot, or remove the columns 'ConsulNamespace' and 'ConsulPartition'."
            );
        }

        return new KeyEdit(name)
        {
            HasExactName = index is not null,
            IsHeader = key is null && row.RepeatsHeader,
            LastRead = isLive && index is not null ? (origin, index.Value) : null,
        };
    }

    /// <summary>Returns the set that the key is from. A name and a key from a snapshot file have none.</summary>
    /// <param name="specified">The parameters, which supply the parts of the location that a row lacks.</param>
    public DataLocation ReadOrigin(DataLocation specified) =>
        key switch
        {
            ConsulKey liveKey => liveKey.Location,
            ConsulSnapshotKey { Origin.Backup: { } backup } => new DataLocation
            {
                KubeConfig = backup.KubeConfig,
                Context = backup.Context,
                Namespace = backup.Namespace,
                PetSet = backup.PetSet,
            },
            null when Text is null => ReadColumns(specified),
            _ => DataLocation.Default,
        };

    public ulong? ReadFlags(string name)
    {
        bool hasMisnamedFlags =
            Text is null
            && !row.HasColumn(nameof(ConsulKey.Flags))
            && ulong.TryParse(row.ReadCell("Flag"), out ulong flags)
            && flags > 0;
        return hasMisnamedFlags
            ? throw Refuse(
                $"The key '{Show(name)}' has a number in the column 'Flag', which the command does not read.",
                "Rename the column to 'Flags', or remove it."
            )
            : ReadNumber(nameof(ConsulKey.Flags), name, ulong.MaxValue);
    }

    /// <param name="acceptsNull">Whether null stands for an empty cell.</param>
    public byte[] ReadValue(string name, bool acceptsNull)
    {
        if (Text is not null)
        {
            throw Refuse(
                "The input is text, which names a key, but there is no value.",
                "Specify -Value, or -Key to store the text itself. To load a table, use Import-Csv."
            );
        }

        PSPropertyInfo column = row.FindColumn(nameof(ConsulKey.Value))
            ?? throw Refuse(
                $"The input has no value for the key '{Show(name)}'.",
                "Add the column 'Value', or specify -Value."
            );

        // Add-Member can replace the value of a key.
        if (key is not null && column is PSProperty)
        {
            return key.Entry.Value;
        }

        if (HasEncodedValue())
        {
            throw Refuse(
                $"The key '{Show(name)}' is from Consul's HTTP API or from 'consul kv export', so its value is Base64.",
                "Pipe the keys from Get-ConsulKey. To load the file of 'consul kv export', use Import-ConsulKey."
            );
        }

        // Export-Csv writes an empty cell for binary data.
        byte[] value = ToBytes(column.Value ?? (acceptsNull ? string.Empty : null), name);
        if (value.Length == 0 && row.ReadCell(nameof(ConsulKey.Size)) is not (null or "0"))
        {
            throw Refuse(
                $"The value of the key '{Show(name)}' is empty, but its 'Size' is not 0, "
                    + "so binary data can be missing.",
                "Pipe the keys directly from Get-ConsulKey. To write an empty value, remove the column 'Size'."
            );
        }

        return value;
    }

    public static string RequireName(string? name) =>
        string.IsNullOrEmpty(name)
            ? throw Refuse("The name of a key is missing.", "Specify -Key, or fill the column 'Key' in each row.")
            : RequireUnicode(RequireShortName(name), "name", name);

    public static string RequireShortName(string name) =>
        name.Length > KeyEntry.MaxNameLength
            ? throw Refuse(
                FormattableString.Invariant(
                    $"The name '{Show(name)}' has more than {KeyEntry.MaxNameLength:N0} characters."
                ),
                "Check that the command gets the name of a key, and not a value or a whole file."
            )
            : name;

    /// <summary>Returns a name for a message.</summary>
    public static string Show(string name) => new KeyEntry(name, []).ToString();

    private static ConsulPetsException Refuse(string message, string action) =>
        ErrorRecords.InvalidArgument($"{message} Nothing was changed.", action, nameof(ConsulKey.Key));

    private static bool IsKeyType(string type) =>
        type.EndsWith(typeof(ConsulKey).FullName!, StringComparison.Ordinal)
        || type.EndsWith(typeof(ConsulSnapshotKey).FullName!, StringComparison.Ordinal);

    private static object? Unwrap(object? value) => value is PSObject wrapper ? wrapper.BaseObject : value;

    // A number keeps the text that the user typed, such as 1.10 or 30s.
    private static string? FindText(object? value) =>
        Unwrap(value) switch
        {
            string text => text,
            bool flag => flag ? "true" : "false",
            var number when number is NumberLiteral or decimal or BigInteger || number?.GetType().IsPrimitive is true =>
                NumberLiteral.Find(value)?.Text ?? Convert.ToString(Unwrap(value), CultureInfo.InvariantCulture),
            _ => null,
        };

    // A decoder puts U+FFFD in place of bytes that it cannot read.
    private static string RequireUnicode(string text, string part, string name) =>
        text.EnumerateRunes().Contains(Rune.ReplacementChar)
            ? throw Refuse(
                $"The {part} of the key '{Show(name)}' has a character that was not decoded.",
                "Save the file as UTF-8, or specify its -Encoding. Specify binary data as a byte array."
            )
            : text;

    private DataLocation ReadColumns(DataLocation specified)
    {
        var location = new DataLocation
        {
            Address = row.ReadCell(nameof(DataLocation.Address)),
            KubeConfig = row.ReadCell(nameof(DataLocation.KubeConfig)),
            Context = row.ReadCell(nameof(DataLocation.Context)),
            Namespace = row.ReadCell(nameof(DataLocation.Namespace)),
            PetSet = row.ReadCell(nameof(DataLocation.PetSet)),
        };
        if (location.Address is not null || item.TypeNames.Any(IsKeyType))
        {
            return location;
        }

        // In an exported key, an empty cell stands for the default kubeconfig.
        bool isFromDefaultFile = row.HasColumn(nameof(DataLocation.KubeConfig)) && location.Context is not null;
        return location with
        {
            KubeConfig = location.KubeConfig ?? (isFromDefaultFile ? null : specified.KubeConfig),
            Context = location.Context ?? specified.Context,
            Namespace = location.Namespace ?? specified.Namespace,
        };
    }

    private bool HasDefault(string column) => row.ReadCell(column) is null or "default";

    private bool HasEncodedValue() =>
        row.HasColumn("LockIndex")
        || (
            row.Headers.Take(3).SequenceEqual(["key", "flags", "value"]) && row.FindColumn("flags")!.Value is ValueType
        );

    private ulong? ReadNumber(string column, string name, ulong max)
    {
        if (Text is not null || row.ReadCell(column) is not { } text)
        {
            return null;
        }

        return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) && number <= max
            ? number
            : throw Refuse(
                $"The column '{column}' of the key '{Show(name)}' is not a whole number from 0 to {max}.",
                "Correct the cell. In Excel, format the column as text, because Excel rounds large numbers."
            );
    }
}
