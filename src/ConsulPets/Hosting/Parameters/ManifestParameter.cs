using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Hosting;

/// <summary>Reads and converts the manifests that a command's parameter specifies.</summary>
internal static class ManifestParameter
{
    private static readonly string[] Extensions = [".yaml", ".yml", ".json"];

    /// <summary>
    /// Converts files, texts, lines of one text, or objects. Each result includes the JSON from before the conversion,
    /// except for an input that is already converted, which also keeps its list of changes.
    /// </summary>
    public static async Task<IReadOnlyList<(ConsulPetManifest Manifest, JsonObject? Written)>> ConvertAsync(
        AsyncCmdlet cmdlet,
        IReadOnlyList<object> inputs,
        string parameter,
        Action<string>? onNamespace = null
    )
    {
        var manifests = new List<(ConsulPetManifest, JsonObject?)>();
        if (AreLines(inputs))
        {
            inputs = [string.Join('\n', inputs) + "\n"];
        }

        foreach (object input in inputs)
        {
            if (ManifestInput.Unwrap(input) is ConsulPetManifest manifest)
            {
                manifests.Add((manifest, null));
                continue;
            }

            (string? text, string? path) = ManifestInput.Read(input, parameter);
            string?[] files = path is null
                ? [null]
                : [.. await FindFilesAsync(cmdlet, path, isLiteral: false, onNamespace)];
            foreach (string? file in files)
            {
                string content = text ?? await ManifestFile.ReadAsync(file!, cmdlet.StopToken);
                ConvertedManifest result = ManifestConverter.Convert(content, file);
                foreach (
                    (ConsulPetManifest convertedManifest, JsonElement? source) in result.Manifests.Zip(result.Originals)
                )
                {
                    JsonObject? sourceJson = source is null ? null : JsonObject.Create(source.Value);
                    manifests.Add((convertedManifest, sourceJson));
                }
            }
        }

        return manifests;
    }

    /// <summary>
    /// Returns the files of a path as kubectl does: one file, the matches of a wildcard, or the manifests in a folder.
    /// </summary>
    public static async Task<string[]> FindFilesAsync(
        AsyncCmdlet cmdlet,
        string path,
        bool isLiteral,
        Action<string>? onNamespace = null
    )
    {
        string[] matches = await cmdlet.ResolvePathsAsync(path, isLiteral);
        string[] files =
        [
            .. matches.SelectMany(static item => Directory.Exists(item) ? ListManifestFiles(item) : [item]),
        ];

        foreach (string kustomization in Array.FindAll(files, Kustomization.IsFile))
        {
            string? folder = Path.GetDirectoryName(kustomization);
            IEnumerable<string> otherFiles = files.Where(file => Path.GetDirectoryName(file) != folder);
            IEnumerable<string> listedFiles = await Kustomization.ListFilesAsync(
                kustomization,
                onNamespace,
                cmdlet.StopToken
            );
            files = [.. otherFiles, .. listedFiles];
        }

        if (files.Length > 0)
        {
            return files;
        }

        string subject = matches.Length > 0 ? "manifest in" : "file that matches";
        throw new ConsulPetsException(
            ErrorId.ManifestUnreadable,
            $"Cannot find a {subject} '{path}'.",
            "Specify a YAML or JSON file.",
            path
        );
    }

    /// <summary>Returns the content of a manifest as the Kubernetes API expects it.</summary>
    public static JsonObject ToJson(ConsulPetManifest manifest, string parameter) =>
        JsonObject.Create(JsonValues.ToElement(manifest.Content, parameter))!;

    /// <summary>Writes a change as a verbose message, or as a warning if the user must act.</summary>
    public static async Task ReportAsync(AsyncCmdlet cmdlet, ConsulPetManifestChange change)
    {
        string line = change.Line > 0 ? FormattableString.Invariant($", line {change.Line}") : string.Empty;
        string value = change is { Action: ManifestAction.Changed or ManifestAction.Added, To: { } newValue }
            ? $" {newValue}"
            : string.Empty;
        string text =
            $"{change.Kind} {change.Name}{line}, {change.Path}: "
            + $"{change.Action.ToString().ToLowerInvariant()}{value}: {change.Reason}";
        if (change.Action == ManifestAction.Noted)
        {
            await cmdlet.WarnAsync(text);
        }
        else
        {
            cmdlet.LogVerbose(text);
        }
    }

    // Get-Content and native commands return a text as several strings, and some of them cannot be file names.
    private static bool AreLines(IReadOnlyList<object> inputs) =>
        inputs.Count > 1 && inputs.All(IsSingleLine) && inputs.Any(IsYamlLine);

    private static bool IsSingleLine(object input) =>
        ManifestInput.Unwrap(input) is string text && !text.Contains('\n', StringComparison.Ordinal);

    private static bool IsYamlLine(object input)
    {
        string line = $"{input}";
        return line is "---" or "" || line.EndsWith(':') || line.Contains(": ", StringComparison.Ordinal);
    }

    private static IEnumerable<string> ListManifestFiles(string folder) =>
        Directory
            .EnumerateFiles(folder)
            .Where(static file =>
                Kustomization.IsFile(file)
                || Extensions.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase)
            )
            .Order(StringComparer.Ordinal);
}
