using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Objects that Helm creates only at certain events. Such objects are in the output of <c>helm template</c>.
/// </summary>
internal static class HelmHooks
{
    private const string Annotation = "helm.sh/hook";

    // Helm 3 expects the objects of the old hook "crd-install" in another folder, and installs them too.
    private static readonly string[] First = ["pre-install", "crd-install"];

    /// <summary>
    /// Returns the objects that <c>helm install</c> creates, with its hooks in their order. Notes the others.
    /// </summary>
    public static JsonObject[] OfInstallation(IReadOnlyList<JsonObject> objects, ManifestChanges changes)
    {
        foreach (JsonObject item in objects.Where(static item => !IsInstalled(item)))
        {
            changes.Note(
                item,
                $"metadata.annotations['{Annotation}']",
                "Helm does not create this object during an installation, "
                    + $"but only for '{Value(item, string.Empty)}', so it is left out"
            );
        }

        return [.. objects.Where(IsInstalled).OrderBy(Phase).ThenBy(Weight)];
    }

    /// <summary>Returns whether <c>helm install</c> creates the object.</summary>
    public static bool IsInstalled(JsonObject item) =>
        Events(item) is not { } events || events.Any(static name => First.Contains(name) || name == "post-install");

    private static int Phase(JsonObject item) =>
        Events(item) switch
        {
            null => 0,
            { } events => events.Any(First.Contains) ? -1 : 1,
        };

    private static int Weight(JsonObject item) =>
        Events(item) is not null
        && int.TryParse(
            Value(item, "-weight"),
            NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture,
            out int weight
        )
            ? weight
            : 0;

    private static string[]? Events(JsonObject item) =>
        Value(item, string.Empty)?.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);

    private static string? Value(JsonObject item, string suffix) =>
        item["metadata"]?["annotations"]?[Annotation + suffix]?.ToString();
}
