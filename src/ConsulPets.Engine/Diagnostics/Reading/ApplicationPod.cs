using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// The Pod that uses Services as an application would. It has no token and no key, and it only reads.
/// </summary>
internal static class ApplicationPod
{
    private const string Folder = "/consul/applications";

    /// <param name="hasAssignedUser">Whether the cluster assigns a user to each Pod.</param>
    public static JsonObject Build(
        PetSetObservation set,
        string name,
        JsonElement template,
        IReadOnlyList<Entrance> ports,
        bool hasAssignedUser
    )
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
            name,
            workload.Namespace,
            HelperPod.CreateOwnerReference(workload),
            template,
            server,
            ["sh", "-c", ShellScript.Command("applications.sh"), "sh", .. arguments],
            (HelperPod.CreateEmptyVolume("applications"), HelperPod.CreateMount("applications", Folder))
        );
        CredentialReference? ca = workload.Credentials.CACertificate;
        JsonNode container = pod["spec"]!["containers"]![0]!;
        container["env"] = new JsonArray(
            HelperPod.CreateVariable("QUESTION", Entrances.Question(set)),
            HelperPod.CreateVariable("ACLS", $"{Entrances.HasAcls(set)}"),
            HelperPod.CreateVariable("TRUST", ca is null ? "-k" : $"--cacert {Folder}/ca.crt"),
            ca is null ? HelperPod.CreateVariable("CA", string.Empty) : CreateVariableFromKey("CA", ca)
        );

        // The Pod meets the Pod Security Standard "restricted", also if the servers do not.
        container["securityContext"] = new JsonObject
        {
            ["allowPrivilegeEscalation"] = false,
            ["readOnlyRootFilesystem"] = true,
            ["capabilities"] = new JsonObject { ["drop"] = new JsonArray("ALL") },
        };
        JsonObject context = template
            .Find("spec", "securityContext")
            ?.Copy("runAsGroup", "fsGroup", "supplementalGroups")
            ?? [];
        long? runAsUser = server.Number("securityContext", "runAsUser")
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
        return pod;
    }

    /// <summary>Returns the result for each Service port. Null if the output of the Pod lacks one.</summary>
    public static IReadOnlyList<EntranceResult>? Results(string output, IReadOnlyList<Entrance> ports)
    {
        ILookup<string, string[]> lines = output
            .Split('\n')
            .Select(static line => line.TrimEnd().Split(' '))
            .ToLookup(static words => words[0]);
        var results = new List<EntranceResult>();
        foreach (Entrance port in ports)
        {
            // A line has the index of the port, the result of checking the certificate's name, and the response.
            string index = results.Count.ToString(CultureInfo.InvariantCulture);
            string[]? words = lines[index].FirstOrDefault();
            if (words is null || words.Length < 3)
            {
                return null;
            }

            (EntranceOutcome outcome, string text) =
                port.Kind == EntranceKind.Dns ? ParseDnsResult(words[2..]) : ParseCurlResult(words[2..]);
            results.Add(new EntranceResult(port, outcome, text) { LacksName = words[1] == "other" });
        }

        return results;
    }

    private static string ToScriptArguments(EntranceKind kind) =>
        kind switch
        {
            EntranceKind.Http => "api http",
            EntranceKind.Https => "api https",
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

    private static (EntranceOutcome, string) ParseDnsResult(string[] words) =>
        words switch
        {
            ["answered"] => (EntranceOutcome.Answered, string.Empty),
            ["unasked"] => (EntranceOutcome.NotAsked, string.Empty),
            ["unresolved"] => (EntranceOutcome.NotResolved, string.Empty),
            ["nxdomain"] => (EntranceOutcome.NotFound, string.Empty),
            ["error", var code] => (EntranceOutcome.Rejected, code),
            _ => (EntranceOutcome.NotConnected, string.Empty),
        };

    // The exit code, the verification result, the HTTP status, the seconds until the connection was open, and the first
    // line of the body or the error.
    private static (EntranceOutcome, string) ParseCurlResult(string[] words)
    {
        string text = string.Join(' ', words.Skip(4));
        string error = text.Split(") ", 2)[^1];
        return words switch
        {
            // ACLs can deny the read of a Pod without a token, which shows that Consul is there.
            ["0", _, "403", ..] => (EntranceOutcome.Answered, string.Empty),
            ["0", _, "200", ..] when text.StartsWith('[') => (EntranceOutcome.Answered, string.Empty),
            ["0", _, "429", ..] => (EntranceOutcome.Throttled, DescribeStatus()),
            ["0", _, _, ..] => (EntranceOutcome.Rejected, DescribeStatus()),
            ["6", ..] => (EntranceOutcome.NotResolved, string.Empty),
            ["7", ..] => (EntranceOutcome.NotConnected, "connection refused"),
            ["28", _, _, var seconds, ..] when !seconds.AsSpan().ContainsAnyInRange('1', '9') => (
                EntranceOutcome.NotConnected,
                "timeout"
            ),
            ["77", ..] => (EntranceOutcome.NoCA, string.Empty),
            ["60", ..] => (EntranceOutcome.NotTrusted, error),
            _ => (EntranceOutcome.Broken, error),
        };

        string DescribeStatus() => $"status {words[2]}, {text}".TrimEnd(' ', ',');
    }
}
