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
internal sealed class ColdStartProbe(EvidenceStore store, PetSetObservation set, JsonElement workloadJson)
{
    // A lookup can fail for a moment. If the name in $CONTROL fails too, a NetworkPolicy can keep only this Pod from
    // DNS. $SERVICE is the name that the finding would propose. Only nslookup shows whether the name server answers.
    private const string LookupScript = $"""
        command -v getent > /dev/null || exit
        {LookupFunction}
        for name; do lookup "$name" || (sleep 1; lookup "$name") || echo "$name"; done > /dev/termination-log
        [ -s /dev/termination-log ] || exit 0
        [ -z "$CONTROL" ] || lookup "$CONTROL" || exit
        [ -n "$SERVICE" ] && ! lookup "$SERVICE" || exit 0
        echo "$SERVICE" >> /dev/termination-log
        [ -z "$CONTROL" ] && nslookup "$SERVICE" 2>&1 | grep -q 'no servers could be reached' || exit 0
        grep '^{NameServerPrefix}' /etc/resolv.conf >> /dev/termination-log
        """;

    private const string NameServerPrefix = "nameserver ";

    // Unlike Consul's resolver, musl skips the search path if a name has as many dots as ndots.
    private const string LookupFunction = """
        lookup() {
          getent hosts "$1" > /dev/null && return
          for domain in $(sed -n 's/^search //p' /etc/resolv.conf); do
            getent hosts "$1.${domain%.}." > /dev/null && return
          done
          return 1
        }
        """;

    private readonly ClusterConnection cluster = store.Cluster;
    private readonly ImageChecker imageChecker = new(store.Cluster);
    private readonly ObservedWorkload workload = set.Workload;
    private readonly JsonElement template = workloadJson.Template();
    private readonly string podName = ApplicationPod.CreateName(set.Workload, "cold");

    public async Task<StartDryRun> RunAsync(ObservedStart start)
    {
        var restart = new OperationRequest { Kind = OperationKind.Restart };
        var admission = new StartPrerequisiteReader(cluster, restart, null);
        if (await admission.CheckNewPodAsync(set, workloadJson, store.StopToken) is { } refusal)
        {
            return new() { Refusal = refusal };
        }

        cluster.OnWaiting?.Invoke("trying a new Pod");
        IEnumerable<string> images = template.AllContainers().Select(static container => container.Text("image"));
        string[] otherImages = [.. images.Except([workload.Image])];
        JsonObject consulPod = ImageCheckPod.Build(workload, podName, template, workload.Image, null, null);
        Task<ImageCheck> consulCheck = imageChecker.RunAsync(consulPod, store.StopToken);
        Task<string?[]> pullChecks = Task.WhenAll(otherImages.Select(FindPullProblemAsync));
        string[] joinHosts =
        [
            .. JoinRules
                .GetAddressesForNewPod(set, start)
                .Select(address => JoinName.Parse(address, workload)?.Host)
                .OfType<string>(),
        ];
        Task<string[]?> lookups = LookUpAsync(joinHosts);
        Task<EarlierStart[]?> earlierStarts = TryEarlierStartsAsync();
        await Task.WhenAll(consulCheck, pullChecks, lookups, earlierStarts);
        if (await consulCheck is { Version: null, IsConclusive: false } skippedCheck)
        {
            cluster.OnVerbose?.Invoke($"{workload.FullName}: cannot try a new Pod: {skippedCheck.Problem}");
        }

        string?[] pullProblems = await pullChecks;
        string[]? failures = await lookups;
        string[] nameServers =
        [
            .. (failures ?? []).Where(IsNameServer).Select(static line => line[NameServerPrefix.Length..]),
        ];
        return new StartDryRun
        {
            Consul = await consulCheck,
            EarlierStarts = await earlierStarts,
            IsStartKnown = ImageChecker.IsStartKnown(workload),
            MissingImages = [.. otherImages.Where((_, index) => pullProblems[index] is not null)],
            UnresolvedNames = failures?.Where(static line => !IsNameServer(line)).ToArray(),
            SilentNameServers = nameServers.Length > 0 ? string.Join(" or ", nameServers) : null,
        };

        static bool IsNameServer(string line) => line.StartsWith(NameServerPrefix, StringComparison.Ordinal);
    }

    private Task<string?> FindPullProblemAsync(string image, int index) =>
        imageChecker.FindPullProblemAsync(workload, $"{podName}-{index}", template, image, store.StopToken);

    private async Task<EarlierStart[]?> TryEarlierStartsAsync()
    {
        bool hasHeldServers = EarlierStart.ListHeldServers(workload).Count > 0;
        if (!hasHeldServers && EarlierStart.Find(set, completedImage: null).Count == 0)
        {
            return [];
        }

        IReadOnlyList<JsonElement>? revisions = await store.ReadOptionalAsync(timeoutToken =>
            new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(workload, timeoutToken)
        );
        if (revisions is null)
        {
            return null;
        }

        JsonElement completedSpec = FindTemplate(workload.CompletedRevision).GetProperty("spec");
        string completedImage = ConsulContainer.Find(completedSpec).Text("image");
        return await Task.WhenAll(EarlierStart.Find(set, completedImage).Select(TryAsync));

        async Task<EarlierStart> TryAsync(EarlierStart start, int index)
        {
            // That node has the image, even if the registry no longer has it.
            string? node = set.Pods.FirstOrDefault(pod => pod.Ready && pod.Image == start.Image)?.Node;
            string name = $"{podName}-old-{index}";
            JsonObject pod = ImageCheckPod.Build(workload, name, FindTemplate(start.Revision), start.Image, node, null);
            return start with { Consul = await imageChecker.RunAsync(pod, store.StopToken) };
        }

        // Without the revision, the newest template is the best guess at the files that a server mounts.
        JsonElement FindTemplate(string? podRevision) =>
            revisions
                .Where(revision => TemplatePreparer.ParseRevision(revision).PodRevision == podRevision)
                .Select(static revision => revision.GetProperty("data").Template())
                .FirstOrDefault(template);
    }

    // Returns the lines of the script. Null if it did not run to its end.
    private async Task<string[]?> LookUpAsync(string[] names)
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
        ApplicationPod.CopyDnsSettings(pod, spec);
        bool usesClusterDns = (string?)pod["spec"]!["dnsPolicy"] is not ("Default" or "None");
        pod["spec"]!["containers"]![0]!["env"] = new JsonArray(
            HelperPod.CreateVariable("CONTROL", usesClusterDns ? "kubernetes.default.svc" : string.Empty),
            HelperPod.CreateVariable("SERVICE", JoinRules.GetServiceHost(workload) ?? string.Empty)
        );
        TemporaryPodResult? result = await cluster.TryAsync(
            $"{workload.FullName}: cannot look up the names in retry_join",
            () => new TemporaryPod(cluster).RunAsync(Sidecars.DisableInjection(pod), store.StopToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        if (result is { ExitCode: not 0 })
        {
            cluster.OnVerbose?.Invoke(
                $"{workload.FullName}: cannot look up the names in retry_join with getent. {result.Output}"
            );
        }

        return result is { ExitCode: 0 } ? result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries) : null;
    }
}
