using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>The labels and annotations that control whether service meshes inject sidecars into a helper Pod.</summary>
internal static class Sidecars
{
    private const string IstioInjectLabel = "sidecar.istio.io/inject";
    private const string LinkerdInjectAnnotation = "linkerd.io/inject";

    private static readonly string[] ProxyNames =
    [
        "consul-dataplane",
        "envoy-sidecar",
        "istio-proxy",
        "linkerd-proxy",
        "kuma-sidecar",
    ];

    // Linkerd reads the alpha annotation up to 2.18.
    private static readonly string[] NativeSidecarAnnotations =
    [
        "sidecar.istio.io/nativeSidecar",
        "config.alpha.linkerd.io/proxy-enable-native-sidecar",
        "config.beta.linkerd.io/proxy-enable-native-sidecar",
    ];

    /// <summary>
    /// Returns the annotations of a Pod that is in a mesh only if the servers are. Istio's proxy must run before the
    /// Pod connects.
    /// </summary>
    public static JsonObject CreateAnnotations(JsonElement serverPod) =>
        MergeWithServerOptOuts(
            serverPod,
            "annotations",
            new()
            {
                ["consul.hashicorp.com/connect-inject"] = "false",
                ["proxy.istio.io/config"] = "holdApplicationUntilProxyStarts: true",
            }
        );

    /// <summary>Adds the servers' labels that keep sidecars out. Istio prefers them to annotations.</summary>
    public static JsonObject CreateLabels(JsonElement serverPod, Dictionary<string, string> helperEntries) =>
        MergeWithServerOptOuts(serverPod, "labels", helperEntries);

    /// <summary>Keeps sidecars out of a Pod that connects to nothing. They would cost time and quota.</summary>
    public static JsonObject DisableInjection(JsonObject pod)
    {
        pod["metadata"]!["labels"]![IstioInjectLabel] = "false";
        pod["metadata"]!["annotations"]![LinkerdInjectAnnotation] = "disabled";
        return pod;
    }

    /// <summary>
    /// Reverts <see cref="DisableInjection"/>, which a policy can forbid. Returns whether the Pod has changed.
    /// </summary>
    public static bool AllowInjection(JsonObject pod)
    {
        bool hadLabel = pod["metadata"]!["labels"]!.AsObject().Remove(IstioInjectLabel);
        bool hadAnnotation = pod["metadata"]!["annotations"]!.AsObject().Remove(LinkerdInjectAnnotation);
        return hadLabel || hadAnnotation;
    }

    /// <summary>
    /// Asks for native sidecars. They serve init containers too, and Kubernetes ends them when the work is done.
    /// </summary>
    public static void AskForNative(JsonObject pod)
    {
        foreach (string name in NativeSidecarAnnotations)
        {
            pod["metadata"]!["annotations"]![name] = "true";
        }
    }

    /// <summary>Returns whether <see cref="DisableInjection"/> still applies.</summary>
    public static bool IsInjectionDisabled(JsonObject pod) => pod["metadata"]!["labels"]![IstioInjectLabel] is not null;

    public static bool HasProxy(JsonElement pod) =>
        pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers")).Any(IsProxy);

    public static bool IsProxy(JsonElement container) => IsProxy(container.Text("name"));

    public static bool IsProxy(string container) =>
        ProxyNames.Any(name => container.StartsWith(name, StringComparison.Ordinal));

    private static JsonObject MergeWithServerOptOuts(
        JsonElement serverPod,
        string field,
        Dictionary<string, string> helperEntries
    )
    {
        IEnumerable<KeyValuePair<string, string>> optOuts = serverPod
            .Map("metadata", field)
            .Where(static item =>
                item.Key.EndsWith("inject", StringComparison.Ordinal) && item.Value is "false" or "disabled"
            );
        return PetSetLabels.ToJson(optOuts, helperEntries);
    }
}
