using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ConsulPets.Leftovers;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

/// <summary>
/// Reads a Pod that consul-k8s 1.0 or later has written (hashicorp/consul-k8s: the chart, connect-inject/webhook,
/// api-gateway/gatekeeper).
/// </summary>
internal sealed class MeshPodReader
{
    public const string InjectedLabel = "consul.hashicorp.com/connect-inject-status";
    public const string GatewayLabel = "gateway.consul.hashicorp.com/managed";

    // Thousands of Pods have the same certificates.
    private readonly Dictionary<string, string[]?> keys = [];

    /// <summary>Returns null unless the Pod has a lasting process that connects to Consul servers.</summary>
    public MeshPod? Read(JsonElement pod) => Read(pod, pod, WorkloadOf(pod));

    /// <summary>Returns the Pod that a Deployment would create.</summary>
    public MeshPod? ReadTemplate(JsonElement deployment) =>
        Read(deployment, deployment.Template(), new(deployment.Namespace(), "Deployment", deployment.Name()));

    /// <summary>
    /// Returns the CAs in a text, as the clients of a set need them. Null if the text has no certificate.
    /// </summary>
    public static MeshTrust? TrustOf(string pem, string secret)
    {
        var all = new X509Certificate2Collection();
        try
        {
            all.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }

        return all.Count == 0
            ? null
            : new([.. all.Select(static ca => ca.GetPublicKeyString())], secret, all.Min(static ca => ca.NotBefore));
    }

    private MeshPod? Read(JsonElement item, JsonElement pod, MeshWorkload workload)
    {
        Dictionary<string, string> labels = pod.Labels();
        MeshRole role = RoleOf(pod, labels);
        JsonElement[] containers = [.. pod.Items("spec", "containers"), .. pod.Items("spec", "initContainers")];
        JsonElement client =
            role == MeshRole.Sidecar
                ? containers.FirstOrDefault(static one =>
                    one.Text("name").StartsWith("consul-dataplane", StringComparison.Ordinal)
                )
                : pod.Items("spec", "containers").FirstOrDefault(static one => ServersOf(one) is not null);
        if (ServersOf(client) is not { } servers || (role, workload.Kind) is (MeshRole.Component, "Job"))
        {
            return null;
        }

        JsonElement status = pod.Items("status", "containerStatuses")
            .Concat(pod.Items("status", "initContainerStatuses"))
            .FirstOrDefault(one => one.Text("name") == client.Text("name"));
        string[] arguments = [.. client.Texts("args")];
        Dictionary<string, string> login = LoginMetadata(client, arguments);
        string? gateway = login.GetValueOrDefault("gateway");
        bool namesPod = login.ContainsKey("pod");
        return new(new(item.Namespace(), item.Name(), item.Uid()), workload, role, servers)
        {
            Labels = labels,
            AuthMethod =
                namesPod || gateway is not null
                    ? Option(arguments, "-login-auth-method") ?? Variable(client, "CONSUL_LOGIN_AUTH_METHOD")
                    : null,
            LoginDatacenter = Option(arguments, "-login-datacenter") ?? Variable(client, "CONSUL_LOGIN_DATACENTER"),
            Gateway = gateway,
            Component = NamedPod.OfComponent(login.GetValueOrDefault("component")),
            HasNamelessToken = namesPod && login["pod"].EndsWith('/'),
            Service = pod.TextOrNull("metadata", "annotations", "consul.hashicorp.com/kubernetes-service"),
            Started = status.Time("state", "running", "startedAt"),
            Restarts = status.Count("restartCount"),
            IsReady = status.Is("ready"),
            IsEnding =
                item.IsDeleting()
                || pod.Text("status", "phase") is "Succeeded" or "Failed"
                || (workload.Kind == "Job" && status.Number("state", "terminated", "exitCode") == 0),
            CAKeys = KeysOf(
                pod.Items("spec", "initContainers")
                    .Select(static one => Variable(one, "CONSUL_CACERT_PEM"))
                    .OfType<string>()
                    .FirstOrDefault()
            ),
            CASecret = pod.Items("spec", "volumes")
                .FirstOrDefault(static one => one.Text("name") == "consul-ca-cert")
                .TextOrNull("secret", "secretName"),
        };
    }

    private string[]? KeysOf(string? pem)
    {
        if (pem is null)
        {
            return null;
        }

        return keys.TryGetValue(pem, out string[]? known)
            ? known
            : keys[pem] = TrustOf(pem, string.Empty)?.Keys.ToArray();
    }

    // Returns what the process writes into the description of its token. Variables in the values are not expanded.
    private static Dictionary<string, string> LoginMetadata(JsonElement container, string[] arguments)
    {
        string?[] sources =
        [
            Variable(container, "CONSUL_LOGIN_META"),
            Variable(container, "DP_CREDENTIAL_LOGIN_META1"),
            Variable(container, "DP_CREDENTIAL_LOGIN_META2"),
            Option(arguments, "-login-meta"),
        ];
        var metadata = new Dictionary<string, string>();
        foreach (string pair in sources.OfType<string>().SelectMany(source => source.Split(',')))
        {
            if (pair.Split('=') is [var key, var value])
            {
                metadata[key] = value;
            }
        }

        return metadata;
    }

    private static MeshRole RoleOf(JsonElement pod, Dictionary<string, string> labels) =>
        labels.GetValueOrDefault("component") switch
        {
            _ when labels.ContainsKey(GatewayLabel) => MeshRole.ApiGateway,
            _ when labels.ContainsKey(InjectedLabel) => MeshRole.Sidecar,
            "connect-injector" => MeshRole.Injector,
            _ when pod.Find("metadata", "annotations", "consul.hashicorp.com/gateway-kind") is not null =>
                MeshRole.Gateway,
            _ => MeshRole.Component,
        };

    // The name of a ReplicaSet shows its Deployment, so no permission for either is needed.
    private static MeshWorkload WorkloadOf(JsonElement pod)
    {
        JsonElement owner = pod.Owners().FirstOrDefault(static one => one.Is("controller"));
        string hash = $"-{pod.Text("metadata", "labels", "pod-template-hash")}";
        return (owner.Text("kind"), owner.Text("name")) switch
        {
            ("", _) => new(pod.Namespace(), "Pod", pod.Name()),
            ("ReplicaSet", var name) when name.EndsWith(hash, StringComparison.Ordinal) => new(
                pod.Namespace(),
                "Deployment",
                name[..^hash.Length]
            ),
            var (kind, name) => new(pod.Namespace(), kind, name),
        };
    }

    private static string? ServersOf(JsonElement container) =>
        Option(container.Texts("args"), "-addresses") ?? Variable(container, "CONSUL_ADDRESSES");

    private static string? Variable(JsonElement container, string name) =>
        container
            .Items("env")
            .FirstOrDefault(variable => variable.Find("name")?.ValueEquals(name) == true)
            .TextOrNull("value");

    private static string? Option(IEnumerable<string> arguments, string name)
    {
        string prefix = $"{name}=";
        return arguments
            .SkipWhile(one => one != name && !one.StartsWith(prefix, StringComparison.Ordinal))
            .Take(2)
            .ToArray() switch
        {
            [var joined, ..] when joined != name => joined[prefix.Length..],
            [_, var value] => value,
            _ => null,
        };
    }
}
