using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>Finds the folder into which a Consul container writes its data.</summary>
internal static partial class DataFolder
{
    // Its entry point writes this folder into the configuration.
    private const string BitnamiFolder = "/bitnami/consul";

    /// <param name="container">The Consul container.</param>
    /// <param name="files">The known configuration files.</param>
    /// <returns>The folder; null if it is unknown.</returns>
    public static string? Find(JsonElement container, IEnumerable<string> files)
    {
        string commandLine = container.CommandLine();
        JsonElement[] variables = [.. container.Items("env")];

        // In Consul, -hcl takes precedence over other options, and options take precedence over files.
        string? option = commandLine.Contains("-hcl", StringComparison.Ordinal)
            ? FindLastMatch(SettingRegex(), commandLine)
            : null;
        option ??= FindLastMatch(OptionRegex(), commandLine);
        if (option is not null)
        {
            return ResolveOrNull(option);
        }

        if (ConsulDetector.IsBitnami(container) && !container.Texts("command").Any())
        {
            return BitnamiFolder;
        }

        IEnumerable<string> localConfigs = variables
            .Where(static variable => variable.Text("name") == "CONSUL_LOCAL_CONFIG")
            .Select(static variable => variable.Text("value"));
        string[] texts = [.. files, .. localConfigs, commandLine];
        string[] configuredFolders =
        [
            .. texts.Select(static text => FindLastMatch(SettingRegex(), text)).OfType<string>().Distinct(),
        ];

        // The entry point of the official image adds -data-dir only to the command "agent". A custom image can have
        // another entry point.
        bool isConsulImage = container.Text("image").Contains("consul", StringComparison.Ordinal);
        if (StartsAgentThroughEntryPoint(container, commandLine) && (configuredFolders.Length == 0 || isConsulImage))
        {
            int index = Array.FindIndex(variables, static variable => variable.Text("name") == "CONSUL_DATA_DIR");
            return index < 0 ? PetSetVolumes.DataFolder : ResolveOrNull(variables[index].Text("value"));
        }

        return configuredFolders.Length == 1 ? ResolveOrNull(configuredFolders[0]) : null;
    }

    /// <summary>Returns the volume mount that contains a folder.</summary>
    public static JsonElement? FindMount(JsonElement container, string folder) =>
        container
            .Items("volumeMounts")
            .Where(mount => IsIn(folder, mount.Text("mountPath")))
            .OrderByDescending(static mount => mount.Text("mountPath").Length)
            .Cast<JsonElement?>()
            .FirstOrDefault();

    public static bool IsIn(string folder, string parent) =>
        parent.Length > 0 && $"{folder}/".StartsWith($"{parent.TrimEnd('/')}/", StringComparison.Ordinal);

    // A relative folder or a variable cannot be resolved.
    private static string? ResolveOrNull(string folder) =>
        folder.StartsWith('/') && !folder.Contains('$', StringComparison.Ordinal) ? folder : null;

    private static bool StartsAgentThroughEntryPoint(JsonElement container, string commandLine)
    {
        if (container.Texts("command").Any())
        {
            return EntryPointRegex().IsMatch(commandLine);
        }

        foreach (string argument in container.Texts("args"))
        {
            if (argument == "agent")
            {
                return true;
            }

            if (argument.EndsWith("consul", StringComparison.Ordinal))
            {
                return false;
            }
        }

        return false;
    }

    private static string? FindLastMatch(Regex expression, string text) =>
        expression.Matches(text).LastOrDefault()?.Value;

    [GeneratedRegex("""(?<=(?<![^\s"'])--?data-dir(?:=|["']?\s+)["']?)[^\s"'\\;&|]+""", RegexOptions.CultureInvariant)]
    private static partial Regex OptionRegex();

    // In JSON, in HCL, and escaped in a script. Lines that are comments in HCL do not count.
    [GeneratedRegex(
        """(?<=^(?![ \t]*(?:#|//)).*(?<![\w-])data_dir\\?"?\s*[=:]\s*\\?")[^"\\]+""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex SettingRegex();

    [GeneratedRegex("""docker-entrypoint\.sh["']?\s+["']?agent(?![\w.-])""", RegexOptions.CultureInvariant)]
    private static partial Regex EntryPointRegex();
}
