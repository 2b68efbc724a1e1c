using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <param name="Text">The problem, without the value of the setting.</param>
/// <param name="Correction">Null for an unknown key that resembles no other.</param>
/// <param name="UnknownKey">The name, if the list lacks it. Null for an invalid value.</param>
internal sealed record SettingProblem(string Text, string? Correction, string? UnknownKey = null)
{
    /// <summary>The path of the block that has the unknown key, with a final period.</summary>
    public string Section { get; init; } = string.Empty;
}

/// <summary>
/// The keys of Consul's configuration file, and their types. Each release of Consul can add keys, so the list decides
/// about a name only if no image can be asked.
/// </summary>
internal static class ServerConfigKeys
{
    private static readonly Version NewestKnownVersion = new(2, 1, int.MaxValue);
    private static readonly Setting[] KnownSettings = Load();

    /// <summary>
    /// Returns whether the settings of an image's version are known. A newer version can have keys that look like
    /// misspelled ones.
    /// </summary>
    public static bool AreKnownFor(string? image) =>
        ImageReference.Parse(image ?? string.Empty).Version is { } version && version <= NewestKnownVersion;

    /// <summary>Gives the known keys their usual spelling, because Consul ignores their case.</summary>
    /// <param name="section">The path of the settings, with a final period.</param>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public static void Normalize(JsonObject settings, string section = "")
    {
        KeyValuePair<string, JsonNode?>[] entries = [.. settings];
        settings.Clear();
        foreach ((string key, JsonNode? value) in entries)
        {
            Setting? setting = Find(section, key);
            string name = setting?.Key ?? key;
            if (settings.ContainsKey(name))
            {
                throw new ConsulPetsException(
                    ErrorId.ServerConfigInvalid,
                    $"-ServerConfig contains '{section}{name}' twice, because Consul ignores the case of a name.",
                    "Remove one of them.",
                    "ServerConfig"
                );
            }

            settings[name] = value;
            if (setting is { Type: "object" } && UnwrapSingleItem(value) is JsonObject block)
            {
                Normalize(block, $"{setting.Path}.");
            }
        }
    }

    /// <summary>Returns the problems of a configuration.</summary>
    /// <param name="section">The path of the settings, with a final period.</param>
    public static IEnumerable<SettingProblem> Check(JsonObject settings, string section = "") =>
        settings.SelectMany(setting => Check(section, setting.Key, setting.Value));

    private static Setting? Find(string section, string key) =>
        Array.Find(KnownSettings, candidate =>
            candidate.Section == section && candidate.Key.Equals(key, StringComparison.OrdinalIgnoreCase)
        );

    private static IEnumerable<SettingProblem> Check(string section, string key, JsonNode? value)
    {
        if (Find(section, key) is not { } setting)
        {
            string? correction = FindCorrection(section, key.ToLowerInvariant());
            return [new($"the unknown setting '{section}{key}'", correction, key) { Section = section }];
        }

        // Consul reads a list with one item as that item, because HCL writes blocks this way.
        if (setting.Type != "list")
        {
            value = UnwrapSingleItem(value);
        }

        if (value is not null && CheckType(setting.Type, value) is { } expectedValue)
        {
            return [new($"an invalid value for '{setting.Path}'", $"Specify {expectedValue}.")];
        }

        return setting.Type == "object" && value is JsonObject block ? Check(block, $"{setting.Path}.") : [];
    }

    private static string? CheckType(string type, JsonNode value) =>
        (type, value.GetValueKind()) switch
        {
            ("boolean", not (JsonValueKind.True or JsonValueKind.False)) =>
                "a Boolean without quotation marks: $true in a hashtable, or true in JSON",
            ("number", not JsonValueKind.Number) => "a number without quotation marks",
            ("string", not JsonValueKind.String) => "a string in quotation marks",
            ("duration", var kind)
                when kind != JsonValueKind.String || ConsulDuration.Parse(value.ToString()) is null =>
                "a duration in quotation marks, such as '200ms', '30s', or '72h'",
            ("level", _)
                when value.ToString().ToUpperInvariant()
                    is not ("TRACE" or "DEBUG" or "INFO" or "WARN" or "ERR" or "ERROR") =>
                "TRACE, DEBUG, INFO, WARN, or ERROR",
            ("object", not JsonValueKind.Object) => "an object with settings: @{ } in a hashtable, or { } in JSON",
            ("list", _) when value is not JsonArray list || !list.All(IsString) =>
                "a list of strings: @('a') in a hashtable, or [\"a\"] in JSON",
            ("strings", _) when value is not JsonObject map || !map.All(static entry => IsString(entry.Value)) =>
                "an object whose values are strings",
            _ => null,
        };

    private static bool IsString(JsonNode? value) =>
        UnwrapSingleItem(value)?.GetValueKind() is null or JsonValueKind.String;

    private static JsonNode? UnwrapSingleItem(JsonNode? value) =>
        value is JsonArray { Count: 1 } list ? list[0] : value;

    private static string? FindCorrection(string section, string key)
    {
        if (Array.Find(KnownSettings, candidate => candidate.Path == section + key) is { } nestedSetting)
        {
            return $"Specify '{nestedSetting.Key}' in the nested object '{nestedSetting.Section.TrimEnd('.')}'.";
        }

        Setting[] siblings = [.. KnownSettings.Where(candidate => candidate.Section == section)];
        int maxDistance = key.Length < 6 ? 1 : 2;
        Setting? suggestion = siblings
            .Where(candidate => Spelling.Distance(key, candidate.Key) <= maxDistance)
            .MinBy(candidate => Spelling.Distance(key, candidate.Key));
        suggestion ??= FindSingle(siblings, candidate => candidate.Key.StartsWith($"{key}_", StringComparison.Ordinal));
        suggestion ??= FindSingle(KnownSettings, candidate => candidate.Key == key);
        return suggestion is null ? null : $"Use '{suggestion.Path}' instead.";

        static Setting? FindSingle(Setting[] settings, Predicate<Setting> matches) =>
            Array.FindAll(settings, matches) is [var match] ? match : null;
    }

    private static Setting[] Load()
    {
        using var reader = new StreamReader(
            typeof(ServerConfigKeys).Assembly.GetManifestResourceStream("server-config-keys.txt")!
        );
        return
        [
            .. from line in reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries)
            where !line.StartsWith('#')
            let words = line.Split(' ')
            from key in words.Skip(2)
            select new Setting(words[0] == "-" ? string.Empty : $"{words[0]}.", key, words[1]),
        ];
    }

    private sealed record Setting(string Section, string Key, string Type)
    {
        public string Path => Section + Key;
    }
}
