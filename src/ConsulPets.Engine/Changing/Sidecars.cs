using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>The labels and annotations with which a helper Pod speaks to the webhooks of service meshes.</summary>
internal static class Sidecars
{
    private const string Istio = "sidecar.istio.io/inject";
    private const string Linkerd = "linkerd.io/inject";

    // Linkerd reads the alpha annotation up to 2.18.
    private static readonly string[] Native =
    [
        "sidecar.istio.io/nativeSidecar",
        "config.alpha.linkerd.io/proxy-enable-native-sidecar",
        "config.beta.linkerd.io/proxy-enable-native-sidecar",
    ];

    /// <summary>
    /// Returns the annotations of a Pod that is in a mesh only if the servers are. Istio's proxy must run before the
    /// Pod connects.
    /// </summary>
    public static JsonObject Annotations(JsonElement servers) =>
        AsServers(
            servers,
            "annotations",
            new()
            {
                ["consul.hashicorp.com/connect-inject"] = "false",
                ["proxy.istio.io/config"] = "holdApplicationUntilProxyStarts: true",
            }
        );

    /// <summary>Adds the servers' labels that keep sidecars out. Istio prefers them to annotations.</summary>
    public static JsonObject Labels(JsonElement servers, Dictionary<string, string> own) =>
        AsServers(servers, "labels", own);

    /// <summary>Keeps sidecars out of a Pod that connects to nothing. They would cost time and quota.</summary>
    public static JsonObject Refuse(JsonObject pod)
    {
        pod["metadata"]!["labels"]![Istio] = "false";
        pod["metadata"]!["annotations"]![Linkerd] = "disabled";
        return pod;
    }

    /// <summary>Reverts <see cref="Refuse"/>, which a policy can forbid. Returns whether the Pod has changed.</summary>
    public static bool Allow(JsonObject pod) =>
        pod["metadata"]!["labels"]!.AsObject().Remove(Istio)
        | pod["metadata"]!["annotations"]!.AsObject().Remove(Linkerd);

    /// <summary>
    /// Asks for native sidecars. They serve init containers too, and Kubernetes ends them when the work is done.
    /// </summary>
    public static void AskForNative(JsonObject pod) =>
        Array.ForEach(Native, name => pod["metadata"]!["annotations"]![name] = "true");

    private static JsonObject AsServers(JsonElement servers, string field, Dictionary<string, string> own) =>
        PetSetLabels.Json(
            servers
                .Map("metadata", field)
                .Where(static item =>
                    item.Key.EndsWith("inject", StringComparison.Ordinal) && item.Value is "false" or "disabled"
                ),
            own
        );
}
