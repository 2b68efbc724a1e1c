using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Hosting;

/// <summary>Reads and converts the manifests that a command's parameter specifies.</summary>
internal static class ManifestParameter
{
    private static readonly string[] Extensions = [".yaml", ".yml", ".json"];

    /// <summary>
    /// Converts files, texts, lines of one text, or objects. Converted objects have no written form and keep their own
    /// changes.
    /// </summary>
    public static async Task<IReadOnlyList<(ConsulPetManifest Manifest, JsonObject? Written)>> ConvertAsync(
        AsyncCmdlet cmdlet,
        IReadOnlyList<object> inputs,
        string parameter,
        Action<string>? onNamespace = null
    )
    {
        var converted = new List<(ConsulPetManifest, JsonObject?)>();
        foreach (object input in AreLines(inputs) ? [string.Join('\n', inputs) + "\n"] : inputs)
        {
            if (ManifestInput.Unwrap(input) is ConsulPetManifest manifest)
            {
                converted.Add((manifest, null));
                continue;
            }

            (string? text, string? specified) = ManifestInput.Read(input, parameter);
            string?[] files = specified is null
                ? [null]
                : [.. await FindFilesAsync(cmdlet, specified, isLiteral: false, onNamespace)];
            foreach (string? file in files)
            {
                string content = text ?? await ManifestFile.ReadAsync(file!, cmdlet.StopToken);
                ConvertedManifest result = ManifestConverter.Convert(content, file);
                converted.AddRange(
                    result.Manifests.Zip(result.Written, static (manifest, written) =>
                        (manifest, written is { } json ? JsonObject.Create(json) : null)
                    )
                );
            }
        }

        return converted;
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
        string[] found = await cmdlet.ResolvePathsAsync(path, isLiteral);
        string[] files = [.. found.SelectMany(static item => Directory.Exists(item) ? ManifestsIn(item) : [item])];

        foreach (string kustomization in Array.FindAll(files, Kustomization.IsFile))
        {
            string? folder = Path.GetDirectoryName(kustomization);
            files =
            [
                .. files.Where(file => Path.GetDirectoryName(file) != folder),
                .. await Kustomization.FilesAsync(kustomization, onNamespace, cmdlet.StopToken),
            ];
        }

        return files.Length > 0
            ? files
            : throw new ConsulPetsException(
                ErrorId.ManifestUnreadable,
                $"Cannot find a {(found.Length > 0 ? "manifest in" : "file that matches")} '{path}'.",
                "Specify a YAML or JSON file.",
                path
            );
    }

    /// <summary>Returns the content of a manifest as the Kubernetes API expects it.</summary>
    public static JsonObject Json(ConsulPetManifest manifest, string parameter) =>
        JsonObject.Create(JsonValues.Element(manifest.Content, parameter))!;

    /// <summary>Writes a change as a verbose message, or as a warning if the user must act.</summary>
    public static async Task ReportAsync(AsyncCmdlet cmdlet, ConsulPetManifestChange change)
    {
        string line = change.Line > 0 ? FormattableString.Invariant($", line {change.Line}") : string.Empty;
        string value = change is { Action: ManifestAction.Changed or ManifestAction.Added, To: { } to }
            ? $" {to}"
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
            cmdlet.Detail(text);
        }
    }

    // Get-Content and native commands return a text as several strings, and some of them cannot be file names.
    private static bool AreLines(IReadOnlyList<object> inputs) =>
        inputs.Count > 1
        && inputs.All(static input =>
            ManifestInput.Unwrap(input) is string text && !text.Contains('\n', StringComparison.Ordinal)
        )
        && inputs.Any(static input =>
            $"{input}" is "---" or "" || $"{input}".EndsWith(':') || $"{input}".Contains(": ", StringComparison.Ordinal)
        );

    private static IEnumerable<string> ManifestsIn(string folder) =>
        Directory
            .EnumerateFiles(folder)
            .Where(static file =>
                Kustomization.IsFile(file)
                || Extensions.Contains(Path.GetExtension(file), StringComparer.OrdinalIgnoreCase)
            )
            .Order(StringComparer.Ordinal);
}
