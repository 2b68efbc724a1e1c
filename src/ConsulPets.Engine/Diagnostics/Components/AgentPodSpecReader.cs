using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads what the specification of a Pod says about the users of its client agent.</summary>
internal static partial class AgentPodSpecReader
{
    // HTTP, HTTPS, gRPC with and without TLS, and DNS. Each agent needs the gossip port, whomever it serves.
    private static readonly int[] ClientPorts = [8500, 8501, 8502, 8503, 8600];

    private static readonly int[] GossipPorts = [8301, 8302];

    // Log shippers and collectors of metrics have ports and probes, but are not the reason for a Pod.
    private static readonly string[] HelperImages =
    [
        "alloy",
        "exporter",
        "filebeat",
        "fluent",
        "fluentd",
        "opentelemetry",
        "promtail",
        "telegraf",
        "vector",
    ];

    public static AgentPodSpec Read(JsonElement pod, JsonElement agent, IEnumerable<JsonElement> services)
    {
        string agentName = agent.Text("name");
        JsonElement[] containers =
        [
            .. pod.Items("spec", "containers").Where(item => item.Text("name") == agentName || !IsHelper(item)),
        ];
        string mainName = pod.TextOrNull("metadata", "annotations", "kubectl.kubernetes.io/default-container")
            ?? containers[0].Text("name");
        JsonElement[] ports = [.. agent.Items("ports").Where(IsClientPort)];
        bool offersApi = ports.Length > 0 || OpenAddressPattern().IsMatch(ComponentDetector.GetSettings(agent));
        JsonElement[] ownServices = [.. services.Where(service => NetworkFacts.Selects(service, pod.Labels()))];
        bool hasAddressForAllPorts =
            pod.Is("spec", "hostNetwork") || ownServices.Any(static service => !service.Items("spec", "ports").Any());
        bool hasServicePort = ownServices
            .SelectMany(static service => service.Items("spec", "ports"))
            .Any(port => LeadsClientsToAgent(port, pod, agentName));

        // On the host's network, Kubernetes turns each port into a host port, so that says nothing about the agent.
        return new AgentPodSpec(
            IsMain: mainName == agentName,
            OffersApi: offersApi,
            OffersHostPort: !pod.Is("spec", "hostNetwork") && ports.Any(static port => port.Count("hostPort") > 0),
            HasApplication: containers.Any(item => item.Text("name") != agentName && IsApplication(item))
        )
        {
            HasService = hasServicePort,
            HasAddress = offersApi && hasAddressForAllPorts,
        };
    }

    private static bool LeadsClientsToAgent(JsonElement servicePort, JsonElement pod, string agentName)
    {
        JsonElement target = servicePort.Find("targetPort") ?? servicePort.GetProperty("port");
        bool isNamed = target.ValueKind == JsonValueKind.String;
        foreach (JsonElement container in pod.Items("spec", "containers"))
        {
            foreach (JsonElement port in container.Items("ports"))
            {
                int number = port.Count("containerPort");
                if (isNamed ? port.Text("name") == target.GetString() : number == target.GetInt32())
                {
                    return container.Text("name") == agentName && !GossipPorts.Contains(number);
                }
            }
        }

        // A container can listen on a port that it does not declare.
        return !isNamed && ClientPorts.Contains(target.GetInt32());
    }

    private static bool IsClientPort(JsonElement port) => ClientPorts.Contains(port.Count("containerPort"));

    private static bool IsHelper(JsonElement container)
    {
        string[] words = container.Text("image").Split('/')[^1].Split(':', '@')[0].Split('-', '_');
        return Sidecars.IsProxy(container) || words.Intersect(HelperImages).Any();
    }

    private static bool IsApplication(JsonElement container)
    {
        JsonElement[] ports = [.. container.Items("ports")];
        bool servesRequests =
            ports.Length == 0
                ? container.Find("readinessProbe") is not null
                : ports.Any(static port => !port.Text("name").Contains("metrics", StringComparison.Ordinal));
        return servesRequests || AgentAddressPattern().IsMatch(ComponentDetector.GetSettings(container));
    }

    [GeneratedRegex("""(\s-client|client_addr)[\s=:"'\\]+(?![\s=:"'\\]|127\.)""", RegexOptions.CultureInvariant)]
    private static partial Regex OpenAddressPattern();

    [GeneratedRegex(@"CONSUL_HTTP_ADDR|(localhost|127\.0\.0\.1):(850[0-3]|8600)", RegexOptions.CultureInvariant)]
    private static partial Regex AgentAddressPattern();
}
