using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>Converts the Services of a workload.</summary>
internal static class ServiceRules
{
    // Replaced by publishNotReadyAddresses in Kubernetes 1.9, and ignored since 1.24.
    private const string TolerateUnready = "service.alpha.kubernetes.io/tolerate-unready-endpoints";

    public static Dictionary<string, string>? FindSelector(EditableObject item) =>
        item is { Kind: "Service", ApiVersion: "v1" } ? item.Json.Map("spec", "selector") : null;

    public static bool Selects(Dictionary<string, string> selector, EditableObject workload)
    {
        Dictionary<string, string> labels = workload.TemplateLabels;
        return selector.All(label => labels.GetValueOrDefault(label.Key) == label.Value);
    }

    public static void Convert(EditableObject service, EditableObject workload)
    {
        if (workload.Json.Find("spec", "template", "spec") is { } podSpec)
        {
            PortNames.ConvertService(service, PortNames.ChooseNewNames(podSpec));
        }

        bool toleratesUnready = false;
        if (
            service.FindMapAt("metadata", "annotations") is { } annotations
            && EditableObject.Find(annotations, TolerateUnready) is { } annotation
        )
        {
            toleratesUnready = annotation.Entry.Content.Value is ManifestScalar { Text: "true" };
            service.Remove(
                annotation.FindMap,
                annotation.Entry,
                $"metadata.annotations['{TolerateUnready}']",
                "the field publishNotReadyAddresses replaced the annotation, "
                    + "and Kubernetes ignores it since version 1.24"
            );
        }

        ManifestMap spec = service.FindMapAt("spec")!;
        bool isForServers =
            workload.ConsulContainerIndex is not null && service.Json.Text("spec", "clusterIP") == "None";
        if ((toleratesUnready || isForServers) && spec.FindEntry("publishNotReadyAddresses") is null)
        {
            service.Add(
                spec,
                null,
                "publishNotReadyAddresses",
                JsonValue.Create(true),
                "spec.publishNotReadyAddresses",
                toleratesUnready
                    ? "the field replaces the annotation"
                    : "servers must find each other by this name before they are ready, "
                        + "because they become ready when they have a leader"
            );
        }
    }
}
