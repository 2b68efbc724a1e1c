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
/// <param name="live">The StatefulSet or DaemonSet.</param>
internal sealed class ColdStartTrial(ClusterConnection cluster, PetSetObservation set, JsonElement live)
{
    // A lookup can fail for a moment. If the name in $CONTROL fails too, a NetworkPolicy can keep only this Pod from
    // DNS.
    private const string Lookup = """
        command -v getent > /dev/null || exit
        for name; do getent hosts "$name" > /dev/null || { sleep 1; getent hosts "$name" > /dev/null; } || echo "$name"; done > /dev/termination-log
        [ ! -s /dev/termination-log ] || [ -z "$CONTROL" ] || getent hosts "$CONTROL" > /dev/null
        """;

    private readonly ObservedWorkload workload = set.Workload;
    private readonly JsonElement template = live.Template();

    // The check takes no Lease, so its Pods need names of their own.
    private readonly string name = $"{set.Workload.Name}-cold-{RandomNumberGenerator.GetHexString(5, lowercase: true)}";

    public async Task<StartTrial> RunAsync(ObservedStart start, CancellationToken cancellationToken)
    {
        var admission = new ReturnReader(cluster, new OperationRequest { Kind = OperationKind.Restart }, null);
        if (await admission.PodRefusalAsync(set, live, cancellationToken) is { } refusal)
        {
            return new() { Refusal = refusal };
        }

        cluster.OnWaiting?.Invoke("trying a new Pod");
        var images = new ImageChecker(cluster);
        string[] others =
        [
            .. template
                .Items("spec", "initContainers")
                .Concat(template.Items("spec", "containers"))
                .Select(static one => one.Text("image"))
                .Except([workload.Image]),
        ];
        Task<ImageCheck> consul = images.RunAsync(
            ImageCheckPod.Build(workload, name, template, workload.Image, null, null),
            cancellationToken
        );
        Task<string?[]> problems = Task.WhenAll(
            others.Select(
                (image, index) =>
                    images.PullProblemAsync(workload, $"{name}-{index}", template, image, cancellationToken)
            )
        );
        Task<string[]?> unresolved = UnresolvedAsync(
            [.. JoinRules.Next(set, start).Select(address => JoinName.Of(address, workload)?.Host).OfType<string>()],
            cancellationToken
        );
        await Task.WhenAll(consul, problems, unresolved);
        if (await consul is { Version: null, IsConclusive: false } skipped)
        {
            cluster.OnDetail?.Invoke($"{workload.FullName}: cannot try a new Pod: {skipped.Problem}");
        }

        return new StartTrial
        {
            Consul = await consul,
            IsStartKnown = ImageChecker.IsStartKnown(workload),
            MissingImages =
            [
                .. others
                    .Zip(await problems)
                    .Where(static one => one.Second is not null)
                    .Select(static one => one.First),
            ],
            Unresolved = await unresolved,
        };
    }

    private async Task<string[]?> UnresolvedAsync(string[] names, CancellationToken cancellationToken)
    {
        if (names.Length == 0)
        {
            return [];
        }

        JsonElement spec = template.GetProperty("spec");
        string[] command = ["sh", "-c", Lookup.ReplaceLineEndings("\n"), "sh", .. names];
        JsonObject pod = HelperPod.ForCommand(
            $"{name}-dns",
            workload.Namespace,
            HelperPod.Owner(workload),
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

        bool asksCluster = (string?)pod["spec"]!["dnsPolicy"] is not ("Default" or "None");
        pod["spec"]!["containers"]![0]!["env"] = new JsonArray(
            HelperPod.Variable("CONTROL", asksCluster ? "kubernetes.default.svc" : string.Empty)
        );
        ShortPodResult? result = await cluster.TryAsync(
            $"{workload.FullName}: cannot look up the names in retry_join",
            () => new ShortPod(cluster).RunAsync(Sidecars.Refuse(pod), cancellationToken),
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
