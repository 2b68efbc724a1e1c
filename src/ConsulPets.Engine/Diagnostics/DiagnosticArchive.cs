using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// The content of a diagnostic file. It stays in memory until all secrets are known, and reaches the disk only through
/// the filter.
/// </summary>
internal sealed class DiagnosticArchive(SecretFilter filter)
{
    private static readonly JsonSerializerOptions IndentedJson = new(JsonObjects.Readable) { WriteIndented = true };

    private readonly ConcurrentDictionary<string, (JsonNode? Json, HashSet<string> ConsulContainers)> objects = new();
    private readonly ConcurrentDictionary<string, string> texts = new();
    private readonly ConcurrentBag<string> missingParts = [];

    /// <param name="file">A name that ends with .yaml or .json.</param>
    /// <param name="consulContainers">The containers whose commands stay visible. Null for none.</param>
    public void Add(string file, JsonElement content, HashSet<string>? consulContainers = null) =>
        objects[file] = (JsonNode.Parse(content.GetRawText()), consulContainers ?? []);

    public void Add(string file, IEnumerable<string> lines) =>
        texts[file] = string.Concat(lines.Select(static line => line + "\n"));

    public void AddMissing(string part, string reason) => missingParts.Add($"{part}: {reason}");

    /// <returns>The parts that are missing.</returns>
    public string[] Write(
        Stream target,
        string headline,
        DiagnosticSummary summary,
        CancellationToken cancellationToken
    )
    {
        foreach ((JsonNode? item, HashSet<string> consulContainers) in objects.Values)
        {
            filter.Learn(item);
            CommandLines.Hide(item, consulContainers);
        }

        string[] missingLines = [.. missingParts.Order(StringComparer.Ordinal).Select(filter.Clean)];
        const string Legend =
            $"Secrets are replaced by {SecretPatterns.Hidden}. UUIDs that could be ACL tokens are numbered, "
            + "for example [uuid-1].";
        Add(
            "summary.txt",
            [
                headline,
                Legend,
                "This file covers the servers. For the other components, see 'Not read' in summary.md.",
                string.Empty,
                missingLines.Length == 0 ? "Nothing is missing." : "These parts are missing:",
                .. missingLines,
            ]
        );

        using var zip = new ZipArchive(target, ZipArchiveMode.Create, leaveOpen: true);
        using (var writer = new StreamWriter(zip.CreateEntry("summary.md").Open()))
        {
            writer.Write(summary.Render([]));
        }

        foreach (string file in texts.Keys.Concat(objects.Keys).Order(StringComparer.Ordinal))
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var writer = new StreamWriter(zip.CreateEntry(file).Open());
            string content = texts.TryGetValue(file, out string? text)
                ? filter.Clean(text)
                : Format(file, filter.Clean(objects[file].Json));
            writer.Write(content);
        }

        return missingLines;
    }

    private static string Format(string file, JsonNode? content) =>
        content is JsonObject item && file.EndsWith(".yaml", StringComparison.Ordinal)
            ? ManifestWriter.Write(item)
            : JsonSerializer.Serialize(content, IndentedJson).Replace("\r\n", "\n", StringComparison.Ordinal);
}
