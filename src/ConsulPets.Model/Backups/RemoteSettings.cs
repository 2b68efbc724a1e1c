using System.Text.RegularExpressions;

namespace ConsulPets.Backups;

/// <summary>
/// The entries of a Secret that defines remotes for rclone. No method returns a value, because values can be secret.
/// </summary>
internal sealed partial class RemoteSettings(IReadOnlyDictionary<string, string> entries)
{
    private const int MaxNestedRemotes = 8;

    /// <summary>Returns the name of the entry for a setting of the remote in a path.</summary>
    public static string GetEntryName(string path, string setting) =>
        $"RCLONE_CONFIG_{path.Split(':')[0].ToUpperInvariant()}_{setting}";

    /// <summary>
    /// Returns whether the remote of a path, or a remote that it wraps, encrypts the content. The script destination.sh
    /// decides alike.
    /// </summary>
    public bool Encrypts(string path)
    {
        string? remote = path;
        for (int depth = 0; depth < MaxNestedRemotes && remote is not null; depth++)
        {
            string? noDataEncryption = FindSetting(remote, "NO_DATA_ENCRYPTION")
                ?? entries.GetValueOrDefault("RCLONE_CRYPT_NO_DATA_ENCRYPTION");
            bool isEncryptionDisabled = noDataEncryption is ['1' or 't' or 'T', ..];
            if (FindSetting(remote, "TYPE") == "crypt" && !isEncryptionDisabled)
            {
                return true;
            }

            remote = FindSetting(remote, "REMOTE");
        }

        return false;
    }

    /// <summary>
    /// Returns why the entries do not define the remote of a path, as the end of a sentence about the Secret. Null if
    /// they define it.
    /// </summary>
    public string? CheckDefined(string path)
    {
        string typeEntry = GetEntryName(path, "TYPE");
        if (entries.GetValueOrDefault(typeEntry) is { Length: > 0 })
        {
            return null;
        }

        return $"has no entry {typeEntry}. {ExplainMissingEntry(typeEntry)}";
    }

    /// <summary>
    /// Returns sentences about values that look mistyped. Some of them can work, so use this only to explain a failure.
    /// </summary>
    public IEnumerable<string> DescribeLikelyTypos() =>
        from entry in entries.OrderBy(static entry => entry.Key, StringComparer.Ordinal)
        let typo = FindTypo(entry.Key, entry.Value)
        where typo is not null
        select $"The value of {entry.Key} {typo}.";

    private string ExplainMissingEntry(string entryName)
    {
        string? nameInOtherCase = entries.Keys.FirstOrDefault(name =>
            name != entryName && name.Equals(entryName, StringComparison.OrdinalIgnoreCase)
        );
        if (nameInOtherCase is not null)
        {
            return $"Its entry {nameInOtherCase} must be written in capital letters";
        }

        string? envFile = entries.FirstOrDefault(static entry => EnvFile().IsMatch(entry.Value)).Key;
        if (envFile is not null)
        {
            return $"Its entry '{envFile}' is a whole file of variables. "
                + "Create the Secret with --from-env-file instead of --from-file";
        }

        string? configFile = entries.FirstOrDefault(static entry => ConfigFile().IsMatch(entry.Value)).Key;
        if (configFile is not null)
        {
            return $"Its entry '{configFile}' is a configuration file of rclone, which is not read. "
                + "Each setting needs its own entry: 'type' in the section [s3] becomes RCLONE_CONFIG_S3_TYPE";
        }

        string[] remotes =
        [
            .. entries
                .Keys.Select(static name => TypeEntry().Match(name))
                .Where(static match => match.Success)
                .Select(GetRemoteName)
                .Order(),
        ];
        return remotes.Length > 0 ? $"It defines only {Phrases.List(remotes)}" : "It defines no remote";
    }

    private bool IsCryptPassword(string entryName)
    {
        Match match = PasswordEntry().Match(entryName);
        return match.Success && FindSetting(GetRemoteName(match), "TYPE") == "crypt";
    }

    private string? FindTypo(string name, string value) =>
        value switch
        {
            // JSON and PEM can end with a line break.
            [] or ['{', ..] or ['-', '-', ..] => null,
            [.., '\n' or '\r'] => "ends with a line break, as from 'echo' without -n",
            ['"', .., '"'] or ['\'', .., '\''] => "is in quotes, which become a part of it",
            _ when value != value.Trim() => "starts or ends with a space",
            _ when IsCryptPassword(name) && !ObscuredValue().IsMatch(value) =>
                "is not obscured. Store the output of 'rclone obscure <password>'",
            _ => null,
        };

    private string? FindSetting(string path, string setting) =>
        entries.GetValueOrDefault(GetEntryName(path, setting)) is [_, ..] value ? value : null;

    private static string GetRemoteName(Match entry) => $"{entry.Groups["remote"].Value.ToLowerInvariant()}:";

    [GeneratedRegex("^RCLONE_CONFIG_(?<remote>[A-Z0-9_]+)_TYPE$", RegexOptions.CultureInvariant)]
    private static partial Regex TypeEntry();

    [GeneratedRegex("^RCLONE_CONFIG_(?<remote>[A-Z0-9_]+)_PASSWORD2?$", RegexOptions.CultureInvariant)]
    private static partial Regex PasswordEntry();

    // At least the 16 bytes of the initialization vector, in Base64 for URLs.
    [GeneratedRegex("^[A-Za-z0-9_-]{22,}$", RegexOptions.CultureInvariant)]
    private static partial Regex ObscuredValue();

    [GeneratedRegex(
        @"^\W?(export )?RCLONE_CONFIG_\w+=",
        RegexOptions.CultureInvariant | RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex EnvFile();

    [GeneratedRegex(@"^type *=", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex ConfigFile();
}
