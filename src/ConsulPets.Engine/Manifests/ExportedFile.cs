using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <param name="Name">The file name; null for the single file that the user names.</param>
internal sealed record ExportedFile(string? Name, string Text, bool IsSecret)
{
    /// <summary>
    /// Distributes the objects of sets over files. An object that several sets share is written once.
    /// </summary>
    public static IReadOnlyList<ExportedFile> CreateFiles(IReadOnlyList<PetSetExport> sets, ManifestLayout layout)
    {
        string[] missingSecrets =
        [
            .. sets.SelectMany(static set => set.MissingSecrets).Distinct().Order(StringComparer.Ordinal),
        ];
        string header =
            missingSecrets.Length == 0
                ? string.Empty
                : $"# Requires these Secrets, which are not included: {string.Join(", ", missingSecrets)}\n";
        JsonObject[] objects =
        [
            .. sets.SelectMany(static set => set.Objects)
                .DistinctBy(static item => ((string)item["kind"]!, item.Name())),
        ];
        if (layout == ManifestLayout.File)
        {
            return [new ExportedFile(null, header + ToYaml(objects), objects.Any(HasSecret))];
        }

        var files = new List<ExportedFile>();
        foreach (
            IGrouping<string, JsonObject> group in objects.GroupBy(
                static item => (string)item["kind"]!,
                StringComparer.Ordinal
            )
        )
        {
            bool isWorkload = group.Key is "StatefulSet" or "DaemonSet";
            string text = isWorkload ? header + ToYaml(group) : ToYaml(group);
            files.Add(new ExportedFile($"{group.Key.ToLowerInvariant()}.yaml", text, group.Any(HasSecret)));
        }
        return layout == ManifestLayout.Kinds ? files : [.. files, CreateKustomization(files)];
    }

    private static bool HasSecret(JsonObject item) =>
        (string?)item["kind"] == "Secret" || PlaintextSecrets.Find(item).Any();

    private static string ToYaml(IEnumerable<JsonObject> objects) =>
        string.Join("---\n", objects.Select(ManifestWriter.Write));

    private static ExportedFile CreateKustomization(IEnumerable<ExportedFile> files)
    {
        var kustomization = new JsonObject
        {
            ["apiVersion"] = "kustomize.config.k8s.io/v1beta1",
            ["kind"] = "Kustomization",
            ["resources"] = new JsonArray([.. files.Select(static file => (JsonNode)file.Name!)]),
        };
        return new ExportedFile("kustomization.yaml", ManifestWriter.Write(kustomization), false);
    }
}
