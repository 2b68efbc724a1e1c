using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Tries the start of a new Pod, with a dry run and with short-lived Pods that have no data and start no server.
/// </summary>
/// <param name="workloadJson">The StatefulSet or DaemonSet.</param>
internal sealed class ColdStartProbe(ClusterConnection cluster, PetSetObservation set, JsonElement workloadJson)
{
    // A lookup can fail for a moment. If the name in $CONTROL fails too, a NetworkPolicy can keep only this Pod from
    // DNS.
    private const string LookupScript = $"""
        command -v getent > /dev/null || exit
        for name; do {LookupWithRetry} || echo "$name"; done > /dev/termination-log
        [ ! -s /dev/termination-log ] || [ -z "$CONTROL" ] || getent hosts "$CONTROL" > /dev/null
        """;

    private const string LookupWithRetry =
        """getent hosts "$name" > /dev/null || { sleep 1; getent hosts "$name" > /dev/null; }""";

    private readonly ObservedWorkload workload = set.Workload;
    private readonly JsonElement template = workloadJson.Template();

    // The check takes no Lease, so its Pods need names of their own.
    private readonly string podName =
        $"{set.Workload.Name}-cold-{RandomNumberGenerator.GetHexString(5, lowercase: true)}";

    public async Task<StartDryRun> RunAsync(ObservedStart start, CancellationToken cancellationToken)
    {
        var admission = new StartPrerequisiteReader(
            cluster,
            new OperationRequest { Kind = OperationKind.Restart },
            null
        );
        if (await admission.CheckNewPodAsync(set, workloadJson, cancellationToken) is { } refusal)
        {
            return new() { Refusal = refusal };
        }

        cluster.OnWaiting?.Invoke("trying a new Pod");
        var imageChecker = new ImageChecker(cluster);
        string[] otherImages =
        [
            .. template
                .Items("spec", "initContainers")
                .Concat(template.Items("spec", "containers"))
                .Select(static container => container.Text("image"))
                .Except([workload.Image]),
        ];
        Task<ImageCheck> consulCheck = imageChecker.RunAsync(
            ImageCheckPod.Build(workload, podName, template, workload.Image, null, null),
            cancellationToken
        );
        Task<string?[]> pullChecks = Task.WhenAll(
            otherImages.Select(
                (image, index) =>
                    imageChecker.FindPullProblemAsync(
                        workload,
                        $"{podName}-{index}",
                        template,
                        image,
                        cancellationToken
                    )
            )
        );
        string[] joinHosts =
        [
            .. JoinRules
                .GetAddressesForNewPod(set, start)
                .Select(address => JoinName.Parse(address, workload)?.Host)
                .OfType<string>(),
        ];
        Task<string[]?> unresolvedNames = FindUnresolvedNamesAsync(joinHosts, cancellationToken);
        await Task.WhenAll(consulCheck, pullChecks, unresolvedNames);
        if (await consulCheck is { Version: null, IsConclusive: false } skippedCheck)
        {
            cluster.OnDetail?.Invoke($"{workload.FullName}: cannot try a new Pod: {skippedCheck.Problem}");
        }

        string?[] pullProblems = await pullChecks;
        return new StartDryRun
        {
            Consul = await consulCheck,
            IsStartKnown = ImageChecker.IsStartKnown(workload),
            MissingImages = [.. otherImages.Where((_, index) => pullProblems[index] is not null)],
            UnresolvedNames = await unresolvedNames,
        };
    }

    private async Task<string[]?> FindUnresolvedNamesAsync(string[] names, CancellationToken cancellationToken)
    {
        if (names.Length == 0)
        {
            return [];
        }

        JsonElement spec = template.GetProperty("spec");
        string[] command = ["sh", "-c", LookupScript.ReplaceLineEndings("\n"), "sh", .. names];
        JsonObject pod = HelperPod.BuildForCommand(
            $"{podName}-dns",
            workload.Namespace,
            HelperPod.CreateOwnerReference(workload),
            template,
            ConsulContainer.Find(spec),
            command
        );
        foreach ((string field, JsonNode? value) in spec.Copy("dnsPolicy", "dnsConfig", "hostAliases"))
        {
            pod["spec"]![field] = value!.DeepClone();
        }

        // On the host's network, this policy means the DNS server of the node.
        if (workload.HostNetwork && spec.Text("dnsPolicy") == "ClusterFirst")
        {
            pod["spec"]!["dnsPolicy"] = "Default";
        }

        bool usesClusterDns = (string?)pod["spec"]!["dnsPolicy"] is not ("Default" or "None");
        pod["spec"]!["containers"]![0]!["env"] = new JsonArray(
            HelperPod.CreateVariable("CONTROL", usesClusterDns ? "kubernetes.default.svc" : string.Empty)
        );
        TemporaryPodResult? result = await cluster.TryAsync(
            $"{workload.FullName}: cannot look up the names in retry_join",
            () => new TemporaryPod(cluster).RunAsync(Sidecars.DisableInjection(pod), cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        if (result is { ExitCode: not 0 })
        {
            cluster.OnDetail?.Invoke(
                $"{workload.FullName}: cannot look up the names in retry_join with getent. {result.Output}"
            );
        }

        return result is { ExitCode: 0 } ? result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries) : null;
    }
}
