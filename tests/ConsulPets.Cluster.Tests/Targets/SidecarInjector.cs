using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A mutating webhook that puts a sidecar first into each new Pod of one namespace, as the classic injector of Linkerd
/// does. The sidecar ends only on SIGTERM. The API server must run on this machine.
/// </summary>
internal sealed class SidecarInjector : IDisposable
{
    public const string Container = "mesh-proxy";

    /// <summary>The sidecar's request and limit, in millicores.</summary>
    public const int Cpu = 50;

    /// <summary>The sidecar's request and limit, in MiB.</summary>
    public const int Memory = StrictNamespace.MinMemory;

    private static readonly string Sidecar = $$"""
        {
          "name": "{{Container}}", "image": "busybox:latest", "imagePullPolicy": "IfNotPresent",
          "command": ["sh", "-c", "trap 'kill $!; exit 0' TERM; sleep 86400 & wait"],
          "resources": { "requests": { "cpu": "{{Cpu}}m", "memory": "{{Memory}}Mi" }, "limits": { "cpu": "{{Cpu}}m", "memory": "{{Memory}}Mi" } },
          "securityContext": {
            "runAsNonRoot": true, "runAsUser": 2102, "allowPrivilegeEscalation": false,
            "capabilities": { "drop": ["ALL"] }, "seccompProfile": { "type": "RuntimeDefault" }
          }
        }
        """;

    private readonly bool honorsAnnotations;
    private readonly AdmissionWebhook webhook;

    /// <param name="ns">The namespace.</param>
    /// <param name="honorsAnnotations">
    /// Whether Linkerd's annotations can ask for no sidecar, or a native one. An unknown injector ignores them.
    /// </param>
    public SidecarInjector(TestNamespace ns, bool honorsAnnotations)
    {
        this.honorsAnnotations = honorsAnnotations;
        webhook = new AdmissionWebhook(ns, "pods", "CREATE", Inject);
    }

    public void Dispose() => webhook.Dispose();

    private IEnumerable<PatchOperation> Inject(JsonNode request) =>
        FindSidecarPatch(request["object"]!) is var (path, value) ? [new PatchOperation("add", path, value)] : [];

    private (string Path, JsonNode Value)? FindSidecarPatch(JsonNode pod)
    {
        JsonNode? annotations = honorsAnnotations ? pod["metadata"]!["annotations"] : null;
        JsonNode sidecar = JsonNode.Parse(Sidecar)!;
        if ((string?)annotations?["linkerd.io/inject"] == "disabled")
        {
            return null;
        }

        if ((string?)annotations?["config.alpha.linkerd.io/proxy-enable-native-sidecar"] != "true")
        {
            return ("/spec/containers/0", sidecar);
        }

        sidecar["restartPolicy"] = "Always";
        return pod["spec"]!["initContainers"] is null
            ? ("/spec/initContainers", new JsonArray(sidecar))
            : ("/spec/initContainers/0", sidecar);
    }
}
