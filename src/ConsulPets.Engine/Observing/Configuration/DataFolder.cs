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
    public static string? Of(JsonElement container, IEnumerable<string> files)
    {
        string commandLine = container.CommandLine();
        JsonElement[] variables = [.. container.Items("env")];

        // In Consul, -hcl takes precedence over other options, and options take precedence over files.
        string? option = (commandLine.Contains("-hcl", StringComparison.Ordinal) ? Last(Setting(), commandLine) : null)
            ?? Last(Option(), commandLine);
        if (option is not null)
        {
            return Known(option);
        }

        if (ConsulSigns.IsBitnami(container) && !container.Texts("command").Any())
        {
            return BitnamiFolder;
        }

        string[] configured =
        [
            .. files
                .Concat(
                    variables
                        .Where(static variable => variable.Text("name") == "CONSUL_LOCAL_CONFIG")
                        .Select(static variable => variable.Text("value"))
                )
                .Append(commandLine)
                .Select(static text => Last(Setting(), text))
                .OfType<string>()
                .Distinct(),
        ];

        // The entry point of the official image adds -data-dir only to the command "agent". A custom image can have
        // another entry point.
        bool hasEntryPoint = container.Texts("command").Any()
            ? EntryPoint().IsMatch(commandLine)
            : container.Texts("args").TakeWhile(static argument => argument != "agent").Count() is var before
                && before < container.Texts("args").Count()
                && !container
                    .Texts("args")
                    .Take(before)
                    .Any(static argument => argument.EndsWith("consul", StringComparison.Ordinal));
        if (
            hasEntryPoint
            && (configured.Length == 0 || container.Text("image").Contains("consul", StringComparison.Ordinal))
        )
        {
            JsonElement? variable = variables
                .Where(static variable => variable.Text("name") == "CONSUL_DATA_DIR")
                .Cast<JsonElement?>()
                .FirstOrDefault();
            return variable is { } found ? Known(found.Text("value")) : PetSetVolumes.DataFolder;
        }

        return configured is [var only] ? Known(only) : null;
    }

    /// <summary>Returns the volume mount that contains a folder.</summary>
    public static JsonElement? Mount(JsonElement container, string folder) =>
        container
            .Items("volumeMounts")
            .Where(mount => IsIn(folder, mount.Text("mountPath")))
            .OrderByDescending(static mount => mount.Text("mountPath").Length)
            .Cast<JsonElement?>()
            .FirstOrDefault();

    public static bool IsIn(string folder, string parent) =>
        parent.Length > 0 && $"{folder}/".StartsWith($"{parent.TrimEnd('/')}/", StringComparison.Ordinal);

    // A relative folder or a variable cannot be resolved.
    private static string? Known(string folder) =>
        folder.StartsWith('/') && !folder.Contains('$', StringComparison.Ordinal) ? folder : null;

    private static string? Last(Regex expression, string text) => expression.Matches(text).LastOrDefault()?.Value;

    [GeneratedRegex("""(?<=(?<![^\s"'])--?data-dir(?:=|["']?\s+)["']?)[^\s"'\\;&|]+""", RegexOptions.CultureInvariant)]
    private static partial Regex Option();

    // In JSON, in HCL, and escaped in a script. Lines that are comments in HCL do not count.
    [GeneratedRegex(
        """(?<=^(?![ \t]*(?:#|//)).*(?<![\w-])data_dir\\?"?\s*[=:]\s*\\?")[^"\\]+""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex Setting();

    [GeneratedRegex("""docker-entrypoint\.sh["']?\s+["']?agent(?![\w.-])""", RegexOptions.CultureInvariant)]
    private static partial Regex EntryPoint();
}
