using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Mesh;
using ConsulPets.Stale;

namespace ConsulPets.Engine.Mesh;

/// <summary>
/// Reads a Pod that consul-k8s 1.0 or later has written (hashicorp/consul-k8s: the chart, connect-inject/webhook,
/// api-gateway/gatekeeper).
/// </summary>
internal sealed partial class MeshPodReader
{
    public const string InjectedLabel = "consul.hashicorp.com/connect-inject-status";
    public const string GatewayLabel = "gateway.consul.hashicorp.com/managed";

    // Thousands of Pods have the same certificates.
    private readonly Dictionary<string, string[]?> publicKeysByPem = [];

    /// <summary>Returns null unless the Pod has a long-running process that connects to Consul servers.</summary>
    public MeshPod? Read(JsonElement pod) => Read(pod, pod, GetWorkload(pod));

    /// <summary>Returns the Pod that a Deployment would create.</summary>
    public MeshPod? ReadTemplate(JsonElement deployment)
    {
        var workload = new MeshWorkload(deployment.Namespace(), "Deployment", deployment.Name());
        if (Read(deployment, deployment.Template(), workload) is not { } template)
        {
            return null;
        }

        bool lacksPods = deployment.Count("status", "readyReplicas") < deployment.Count("spec", "replicas");
        return template with { UnreadySince = lacksPods ? deployment.LastWriteTime() : null };
    }

    /// <summary>Returns null if the arguments of an injector name no namespace that it serves.</summary>
    public static InjectorSettings? ReadInjectorSettings(JsonElement pod)
    {
        string command = string.Join(' ', pod.Items("spec", "containers").Select(static item => item.CommandLine()));
        ILookup<string, string> namespaces = NamespaceOption()
            .Matches(command)
            .ToLookup(static match => match.Groups["list"].Value, static match => match.Groups["name"].Value);
        bool createsNamespaces = command.Contains("-enable-namespaces=true", StringComparison.Ordinal);
        return namespaces.Contains("allow")
            ? new InjectorSettings([.. namespaces["allow"]], [.. namespaces["deny"]], createsNamespaces)
            : null;
    }

    /// <summary>
    /// Returns the CAs in a text, as the clients of a set need them. Null if the text has no certificate.
    /// </summary>
    public static MeshTrust? ParseTrust(string pem, string secret)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }

        if (certificates.Count == 0)
        {
            return null;
        }

        return new MeshTrust(
            [.. certificates.Select(static ca => ca.GetPublicKeyString())],
            secret,
            certificates.Min(static ca => ca.NotBefore)
        );
    }

    private MeshPod? Read(JsonElement item, JsonElement pod, MeshWorkload workload)
    {
        Dictionary<string, string> labels = pod.Labels();
        MeshRole role = GetRole(pod, labels);
        JsonElement client = FindClientContainer(pod, role);
        string? servers = FindServerAddress(client);
        bool isComponentJob = role == MeshRole.Component && workload.Kind == "Job";
        if (servers is null || isComponentJob)
        {
            return null;
        }

        var status = ContainerStatus.Read(pod, client.Text("name"));
        string[] arguments = [.. client.Texts("args")];
        Dictionary<string, string> login = ReadLoginMetadata(client, arguments);
        string? gateway = login.GetValueOrDefault("gateway");
        bool namesPod = login.ContainsKey("pod");
        string? authMethod = null;
        if (namesPod || gateway is not null)
        {
            authMethod = FindOption(arguments, "-login-auth-method")
                ?? FindVariable(client, "CONSUL_LOGIN_AUTH_METHOD");
        }

        bool hasPodEnded = pod.Text("status", "phase") is "Succeeded" or "Failed";
        bool hasJobEnded = workload.Kind == "Job" && status.End is { Code: 0 };
        string? caPem = pod.Items("spec", "initContainers")
            .Select(static container => FindVariable(container, "CONSUL_CACERT_PEM"))
            .OfType<string>()
            .FirstOrDefault();
        JsonElement caVolume = pod.Items("spec", "volumes")
            .FirstOrDefault(static volume => volume.Text("name") == "consul-ca-cert");
        JsonElement ready = pod.Condition("Ready");
        return new MeshPod(new NamedPod(item.Namespace(), item.Name(), item.Uid()), workload, role, servers)
        {
            Labels = labels,
            AuthMethod = authMethod,
            LoginDatacenter = FindOption(arguments, "-login-datacenter")
                ?? FindVariable(client, "CONSUL_LOGIN_DATACENTER"),
            Gateway = gateway,
            Component = NamedPod.FromComponent(login.GetValueOrDefault("component")),
            HasNamelessToken = namesPod && login["pod"].EndsWith('/'),
            Service = pod.TextOrNull("metadata", "annotations", "consul.hashicorp.com/kubernetes-service"),
            Started = status.RunningSince,
            Restarts = status.Restarts,
            IsReady = status.IsReady,
            UnreadySince = ready.Text("status") == "True" ? null : ready.Time("lastTransitionTime") ?? item.Created(),
            Containers = role == MeshRole.ApiGateway ? [.. PodProblemReader.ParseContainers(pod)] : [],
            LacksNode = pod.Condition("PodScheduled").Text("status") == "False" || pod.IsOnLostNode(),
            IsTerminating = item.IsDeleting() || hasPodEnded || hasJobEnded,
            InjectorSettings = role == MeshRole.Injector ? ReadInjectorSettings(pod) : null,
            CAKeys = GetPublicKeys(caPem),
            CASecret = caVolume.TextOrNull("secret", "secretName"),
        };
    }

    private static JsonElement FindClientContainer(JsonElement pod, MeshRole role)
    {
        IEnumerable<JsonElement> containers = pod.Items("spec", "containers");
        if (role != MeshRole.Sidecar)
        {
            return containers.FirstOrDefault(static container => FindServerAddress(container) is not null);
        }

        return containers
            .Concat(pod.Items("spec", "initContainers"))
            .FirstOrDefault(static container =>
                container.Text("name").StartsWith("consul-dataplane", StringComparison.Ordinal)
            );
    }

    private string[]? GetPublicKeys(string? pem)
    {
        if (pem is null)
        {
            return null;
        }

        if (!publicKeysByPem.TryGetValue(pem, out string[]? publicKeys))
        {
            publicKeys = ParseTrust(pem, string.Empty)?.Keys.ToArray();
            publicKeysByPem[pem] = publicKeys;
        }

        return publicKeys;
    }

    // Returns what the process writes into the description of its token. Variables in the values are not expanded.
    private static Dictionary<string, string> ReadLoginMetadata(JsonElement container, string[] arguments)
    {
        string?[] sources =
        [
            FindVariable(container, "CONSUL_LOGIN_META"),
            FindVariable(container, "DP_CREDENTIAL_LOGIN_META1"),
            FindVariable(container, "DP_CREDENTIAL_LOGIN_META2"),
            FindOption(arguments, "-login-meta"),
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

    private static MeshRole GetRole(JsonElement pod, Dictionary<string, string> labels) =>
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
    /// <summary>Returns what creates a Pod, or else the Pod itself.</summary>
    public static MeshWorkload GetWorkload(JsonElement pod)
    {
        JsonElement owner = pod.Owners().FirstOrDefault(static reference => reference.Is("controller"));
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

    private static string? FindServerAddress(JsonElement container) =>
        FindOption(container.Texts("args"), "-addresses") ?? FindVariable(container, "CONSUL_ADDRESSES");

    private static string? FindVariable(JsonElement container, string name) =>
        container
            .Items("env")
            .FirstOrDefault(variable => variable.Find("name") is { } variableName && variableName.ValueEquals(name))
            .TextOrNull("value");

    private static string? FindOption(IEnumerable<string> arguments, string name)
    {
        string prefix = $"{name}=";
        bool followsName = false;
        foreach (string argument in arguments)
        {
            if (followsName)
            {
                return argument;
            }

            if (argument.StartsWith(prefix, StringComparison.Ordinal))
            {
                return argument[prefix.Length..];
            }

            followsName = argument == name;
        }

        return null;
    }

    [GeneratedRegex("""-(?<list>allow|deny)-k8s-namespace[= ]"?(?<name>[\w*-]+)""", RegexOptions.CultureInvariant)]
    private static partial Regex NamespaceOption();
}
