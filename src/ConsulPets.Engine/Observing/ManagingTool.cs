using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// A tool that repeatedly applies an object from its own source, for example Helm. It overwrites what others change.
/// </summary>
/// <param name="Name">The name in messages, for example <c>the Helm release 'consul'</c>.</param>
/// <param name="Effect">When the tool overwrites changes.</param>
internal sealed record ManagingTool(string Name, string Effect)
{
    private static readonly string[] MetadataPrefixes =
    [
        GitOpsController.AnnotationName,
        "meta.helm.sh/",
        "helm.toolkit.fluxcd.io/",
        "kustomize.toolkit.fluxcd.io/",
        "argocd.argoproj.io/",
        "kubectl.kubernetes.io/",
    ];

    public static ManagingTool Identify(GitOpsController controller) =>
        new(controller.Tool, $"{controller.Tool} overwrites changes when it synchronizes");

    /// <summary>Returns the tool that manages an object.</summary>
    public static ManagingTool? Identify(JsonElement item)
    {
        Dictionary<string, string> labels = item.Labels();
        Dictionary<string, string> annotations = item.Annotations();
        if (GitOpsReader.FindInMetadata(item) is { } controller)
        {
            return Identify(controller);
        }

        if (annotations.ContainsKey("cert-manager.io/certificate-name"))
        {
            return new ManagingTool("cert-manager", "cert-manager overwrites changes when it renews the certificate");
        }

        // For example, an ExternalSecret or a SealedSecret.
        JsonElement owner = item.Owners().FirstOrDefault(static owner => owner.Is("controller"));
        if (owner.ValueKind == JsonValueKind.Object)
        {
            return new ManagingTool(
                $"the {owner.Text("kind")} '{owner.Text("name")}'",
                "its controller overwrites changes"
            );
        }

        if (
            labels.GetValueOrDefault(PetSetLabels.ManagedBy) != "Helm"
            && labels.GetValueOrDefault("heritage") is not ("Helm" or "Tiller")
        )
        {
            return null;
        }

        string? release = annotations.GetValueOrDefault("meta.helm.sh/release-name")
            ?? labels.GetValueOrDefault("release");
        return new ManagingTool(
            release is null ? "Helm" : $"the Helm release '{release}'",
            "the next 'helm upgrade' overwrites changes"
        );
    }

    /// <summary>
    /// Returns whether a label or annotation is one by which a tool recognizes its objects. A copy of the object must
    /// not have it: Argo CD can delete objects that have its label and are not in its source. Those of this module are
    /// kept, because its commands need them.
    /// </summary>
    public static bool IsTrackingMetadata(string key, string? value) =>
        MetadataPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal))
        || (key == PetSetLabels.ManagedBy && value != PetSetLabels.Manager)
        || (key == "heritage" && value is "Helm" or "Tiller");
}
