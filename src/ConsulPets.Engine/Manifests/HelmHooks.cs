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
    private static readonly string[] PreInstallEvents = ["pre-install", "crd-install"];

    /// <summary>
    /// Returns the objects that <c>helm install</c> creates, with its hooks in their order. Notes the others.
    /// </summary>
    public static JsonObject[] SelectInstalledObjects(IReadOnlyList<JsonObject> objects, ManifestChanges changes)
    {
        foreach (JsonObject item in objects.Where(static item => !IsInstalled(item)))
        {
            changes.AddNote(
                item,
                $"metadata.annotations['{Annotation}']",
                "Helm does not create this object during an installation, "
                    + $"but only for '{FindHookAnnotation(item, string.Empty)}', so it is left out"
            );
        }

        return [.. objects.Where(IsInstalled).OrderBy(GetInstallRank).ThenBy(GetWeight)];
    }

    /// <summary>Returns whether <c>helm install</c> creates the object.</summary>
    public static bool IsInstalled(JsonObject item) =>
        FindEvents(item) is not { } events
        || events.Any(static name => PreInstallEvents.Contains(name) || name == "post-install");

    // Hooks come before or after the ordinary objects, which have the rank 0.
    private static int GetInstallRank(JsonObject item)
    {
        string[]? events = FindEvents(item);
        if (events is null)
        {
            return 0;
        }

        return events.Any(PreInstallEvents.Contains) ? -1 : 1;
    }

    private static int GetWeight(JsonObject item)
    {
        if (FindEvents(item) is null)
        {
            return 0;
        }

        string? text = FindHookAnnotation(item, "-weight");
        return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int weight)
            ? weight
            : 0;
    }

    private static string[]? FindEvents(JsonObject item) =>
        FindHookAnnotation(item, string.Empty)?.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);

    private static string? FindHookAnnotation(JsonObject item, string suffix) =>
        item["metadata"]?["annotations"]?[Annotation + suffix]?.ToString();
}
