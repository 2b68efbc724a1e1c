using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// The Pod that uses Services as an application would. It has no token and no key, and it only reads.
/// </summary>
internal static class ApplicationPod
{
    private const string Folder = "/consul/applications";

    /// <summary>Returns a random name, because a check takes no Lease and can run twice at the same time.</summary>
    public static string CreateName(ObservedWorkload workload, string purpose) =>
        $"{workload.Name}-{purpose}-{RandomNumberGenerator.GetHexString(5, lowercase: true)}";

    public static JsonObject Build(PetSetObservation set, JsonElement template, IReadOnlyList<ClientEndpoint> ports)
    {
        ObservedWorkload workload = set.Workload;
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        IEnumerable<string> arguments = ports.Select(
            (port, index) =>
                FormattableString.Invariant(
                    $"{index} {ToScriptArguments(port.Kind)} {port.Service.Name}.{workload.Namespace}.svc {port.Number}"
                )
        );
        JsonObject pod = HelperPod.BuildForCommand(
            CreateName(workload, "app"),
            workload.Namespace,
            HelperPod.CreateOwnerReference(workload),
            template,
            server,
            ["sh", "-c", ShellScript.ReadWithoutComments("applications.sh"), "sh", .. arguments],
            (HelperPod.CreateEmptyVolume("applications"), HelperPod.CreateMount("applications", Folder))
        );
        CredentialReference? ca = workload.Credentials.CACertificate;
        JsonNode container = pod["spec"]!["containers"]![0]!;
        container["env"] = new JsonArray(
            HelperPod.CreateVariable("QUESTION", ClientEndpoints.GetDnsQueryName(set)),
            HelperPod.CreateVariable("ACLS", $"{ClientEndpoints.HasAcls(set)}"),
            HelperPod.CreateVariable("TRUST", ca is null ? "-k" : $"--cacert {Folder}/ca.crt"),
            ca is null ? HelperPod.CreateVariable("CA", string.Empty) : CreateVariableFromKey("CA", ca)
        );
        return pod;
    }

    /// <summary>Makes a Pod meet the Pod Security Standard "restricted", even if servers do not, and runs it.</summary>
    /// <param name="template">The Pod or the template whose user and groups the namespace accepts.</param>
    public static async Task<TemporaryPodResult> RunAsync(EvidenceStore store, JsonObject pod, JsonElement template)
    {
        string namespaceName = (string)pod["metadata"]!["namespace"]!;
        bool hasAssignedUser = await UserRange.IsAssignedAsync(store.Cluster, namespaceName, store.StopToken);
        JsonElement mainContainer = ConsulContainer.Find(template.GetProperty("spec"));
        pod["spec"]!["containers"]![0]!["securityContext"] = new JsonObject
        {
            ["allowPrivilegeEscalation"] = false,
            ["readOnlyRootFilesystem"] = true,
            ["capabilities"] = new JsonObject { ["drop"] = new JsonArray("ALL") },
        };
        JsonObject context = template
            .Find("spec", "securityContext")
            ?.Copy("runAsGroup", "fsGroup", "supplementalGroups")
            ?? [];
        long? runAsUser = mainContainer.Number("securityContext", "runAsUser")
            ?? template.Number("spec", "securityContext", "runAsUser");
        if (runAsUser is { } user && user > 0)
        {
            context["runAsUser"] = user;
        }
        else if (!hasAssignedUser)
        {
            context["runAsUser"] = 100;
        }

        context["runAsNonRoot"] = true;
        context["seccompProfile"] = new JsonObject { ["type"] = "RuntimeDefault" };
        pod["spec"]!["securityContext"] = context;
        return await new TemporaryPod(store.Cluster).RunAsync(pod, store.StopToken);
    }

    /// <summary>Lets a Pod resolve names as another Pod or a template does.</summary>
    public static void CopyDnsSettings(JsonObject pod, JsonElement spec)
    {
        foreach ((string field, JsonNode? value) in spec.Copy("dnsPolicy", "dnsConfig", "hostAliases"))
        {
            pod["spec"]![field] = value!.DeepClone();
        }

        // On the host's network, this policy means the DNS server of the node.
        if (spec.Is("hostNetwork") && spec.Text("dnsPolicy") == "ClusterFirst")
        {
            pod["spec"]!["dnsPolicy"] = "Default";
        }
    }

    /// <summary>Returns the words of the line that starts with an index. Empty if a script has printed none.</summary>
    public static string[] FindLine(string output, int index) =>
        output
            .Split('\n')
            .Select(static line => line.TrimEnd().Split(' '))
            .FirstOrDefault(words => words[0] == index.ToString(CultureInfo.InvariantCulture), []);

    /// <summary>Returns the result for each Service port. Null if the output of the Pod lacks one.</summary>
    public static IReadOnlyList<EndpointResult>? ParseResults(string output, IReadOnlyList<ClientEndpoint> ports)
    {
        var results = new List<EndpointResult>();
        foreach (ClientEndpoint port in ports)
        {
            // A line has the index of the port, the result of checking the certificate's name, and the response.
            string[] words = FindLine(output, results.Count);
            if (words.Length < 3)
            {
                return null;
            }

            (EndpointOutcome outcome, string text) =
                port.Kind == EndpointKind.Dns ? ParseDnsResult(words[2..]) : ParseCurlResult(words[2..]);
            results.Add(new EndpointResult(port, outcome, text) { LacksName = words[1] == "other" });
        }

        return results;
    }

    private static string ToScriptArguments(EndpointKind kind) =>
        kind switch
        {
            EndpointKind.Http => "api http",
            EndpointKind.Https => "api https",
            _ => "dns udp",
        };

    // Kubernetes reads the certificate, so it is not in the Pod's specification, and a missing one does not keep the
    // Pod from starting.
    private static JsonObject CreateVariableFromKey(string variable, CredentialReference source) =>
        new()
        {
            ["name"] = variable,
            ["valueFrom"] = new JsonObject
            {
                [source.Kind == KubernetesResource.Secrets.Kind ? "secretKeyRef" : "configMapKeyRef"] = new JsonObject
                {
                    ["name"] = source.Name,
                    ["key"] = source.Key,
                    ["optional"] = true,
                },
            },
        };

    private static (EndpointOutcome, string) ParseDnsResult(string[] words) =>
        words switch
        {
            ["answered"] => (EndpointOutcome.Answered, string.Empty),
            ["unasked"] => (EndpointOutcome.NotAsked, string.Empty),
            ["unresolved"] => (EndpointOutcome.NotResolved, string.Empty),
            ["nxdomain"] => (EndpointOutcome.NotFound, string.Empty),
            ["error", var code] => (EndpointOutcome.Rejected, code),
            _ => (EndpointOutcome.NotConnected, string.Empty),
        };

    // The exit code, the verification result, the HTTP status, the seconds until the connection was open, and the first
    // line of the body or the error.
    private static (EndpointOutcome, string) ParseCurlResult(string[] words)
    {
        string text = string.Join(' ', words.Skip(4));
        string error = text.Split(") ", 2)[^1];
        return words switch
        {
            // ACLs can deny the read of a Pod without a token, which shows that Consul is there.
            ["0", _, "403", ..] => (EndpointOutcome.Answered, string.Empty),
            ["0", _, "200", ..] when text.StartsWith('[') => (EndpointOutcome.Answered, string.Empty),
            ["0", _, "429", ..] => (EndpointOutcome.Throttled, DescribeStatus()),
            ["0", _, _, ..] => (EndpointOutcome.Rejected, DescribeStatus()),
            ["6", ..] => (EndpointOutcome.NotResolved, string.Empty),
            ["7", ..] => (EndpointOutcome.NotConnected, "connection refused"),
            ["28", _, _, var seconds, ..] when !seconds.AsSpan().ContainsAnyInRange('1', '9') => (
                EndpointOutcome.NotConnected,
                "timeout"
            ),
            ["77", ..] => (EndpointOutcome.NoCA, string.Empty),
            ["60", ..] => (EndpointOutcome.NotTrusted, error),
            _ => (EndpointOutcome.Broken, error),
        };

        string DescribeStatus() => $"status {words[2]}, {text}".TrimEnd(' ', ',');
    }
}
