using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>
/// The properties ("facts") of a healthy set, read without the module. A command may change only the facts that it
/// declares in <see cref="StormCommand.Claims"/>.
/// </summary>
internal static class SetFacts
{
    public const string Image = "image";
    public const string Setting = "kv_max_value_size";
    public const string ReloadedSetting = "node_meta";
    public const string UnreadSetting = "upgrade_version_tag in the ConfigMap";
    public const string Memory = "memory";
    public const string Annotation = "annotation";
    public const string Size = "voters";
    public const string MaxTrailingLogs = "MaxTrailingLogs";
    public const string GossipKey = "gossip key";
    public const string CA = "CA";
    public const string Certificate = "certificate";
    public const string Key = "the key 'storm'";

    /// <summary>The claim of a value that differs from the previous one.</summary>
    public const string ChangedValue = "(another)";

    public const string AnyValue = "(any)";

    /// <summary>The facts that an undo can change. A set that is created again keeps only the first two.</summary>
    public static readonly string[] TemplateFacts =
    [
        Image,
        Setting,
        ReloadedSetting,
        UnreadSetting,
        Memory,
        Annotation,
    ];

    // These describe the set. All others belong to an unfinished command.
    private static readonly string[] PermanentAnnotations =
    [
        "authority",
        "ca-config-map",
        "image",
        "data-identity",
        "incomplete-revisions",
        "guard-removed",
        "protection",
        "token-secret",
        "upgrade-snapshot",
    ];

    public static string VolumeOf(string server) => $"volume of {server}";

    /// <summary>The only fact that a fault may change too.</summary>
    public static string ContainerOf(string server) => $"container of {server}";

    /// <param name="mirroredImage">The image that a mirror gives to Pods. It counts as that of the template.</param>
    public static Dictionary<string, string> Read(TestNamespace ns, string? mirroredImage = null)
    {
        JsonElement template = ns.Api.Get("statefulsets", "consul").At("spec.template");
        JsonElement[] pods = [.. ns.Api.List("pods").Where(static pod => StormFaults.IsServer(ClusterApi.NameOf(pod)))];
        JsonElement[] agents = [.. pods.Select(pod => ns.Api.GetConsul(ClusterApi.NameOf(pod), "agent/self"))];
        JsonElement autopilot = ns.Api.GetConsul("consul-0", "operator/autopilot/configuration");
        int voters = ns
            .Api.GetConsul("consul-0", "operator/raft/configuration")
            .At("Servers")
            .EnumerateArray()
            .Count(static peer => peer.At("Voter").GetBoolean());
        string[] secrets = ns.Api.Names("secrets");
        Dictionary<string, string> facts = new()
        {
            [Image] = JoinDistinct(
                pods.Select(pod => ImageOf(ImageOf(pod).GetString() == mirroredImage ? template : pod))
            ),
            [Setting] = JoinDistinct(agents.Select(static agent => agent.At("DebugConfig.KVMaxValueSize"))),
            [ReloadedSetting] = JoinDistinct(agents.Select(static agent => GetEntryOrDefault(agent, "Meta", "storm"))),
            [UnreadSetting] = $"{GetEntryOrDefault(ReadConfiguration(ns), "autopilot", "upgrade_version_tag")}",
            [Memory] = JoinDistinct(
                pods.Select(static pod => pod.At("status.containerStatuses")[0].At("resources.requests.memory"))
            ),
            [Annotation] = JoinDistinct(
                pods.Select(static pod => GetEntryOrDefault(pod.At("metadata"), "annotations", "storm"))
            ),
            [Size] = $"{voters}",
            [GossipKey] = secrets.Contains("consul-server-secrets") ? Hash(ns.GossipKey("consul")) : string.Empty,
            [CA] = secrets.Contains("consul-ca") ? Hash(ns.Api.Secret("consul-ca", "ca.key")) : string.Empty,
            [Certificate] = secrets.Contains("consul-ca")
                ? Hash(ns.Api.Secret("consul-server-secrets", "tls.crt"))
                : string.Empty,
            ["number of gossip keys"] =
                $"{(secrets.Contains("consul-server-secrets") ? ns.Api.GetConsul("consul-0", "operator/keyring")[0].At("Keys").GetPropertyCount() : 1)}",
            [Key] = Encoding.UTF8.GetString(
                ns.Api.GetConsul("consul-0", "kv/storm?consistent")[0].At("Value").GetBytesFromBase64()
            ),
            ["MinQuorum is the majority"] = $"{autopilot.At("MinQuorum").GetInt32() == (voters / 2) + 1}",
            ["update strategy"] = ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy").GetRawText(),
        };
        foreach (
            string setting in (string[])
                [MaxTrailingLogs, "CleanupDeadServers", "LastContactThreshold", "ServerStabilizationTime"]
        )
        {
            facts[setting] = $"{autopilot.At(setting)}";
        }

        foreach (string server in (string[])["consul-0", "consul-1", "consul-2"])
        {
            facts[VolumeOf(server)] = $"{ns.Api.Get("persistentvolumeclaims", $"data-{server}").At("metadata.uid")}";
            facts[ContainerOf(server)] = JoinDistinct(
                pods.Where(pod => ClusterApi.NameOf(pod) == server)
                    .Select(static pod => pod.At("status.containerStatuses")[0].At("containerID"))
            );
        }

        return facts;
    }

    /// <summary>
    /// Returns the facts that the commands do not explain. One that did not report success can have taken effect or
    /// not.
    /// </summary>
    public static IEnumerable<string> FindUnexplainedFacts(
        IReadOnlyDictionary<string, string> before,
        IReadOnlyDictionary<string, string> after,
        IReadOnlyList<(StormCommand Command, bool IsConfirmed)> commands
    )
    {
        foreach ((string fact, string value) in after)
        {
            var claims = commands.SelectMany(
                run => run.Command.Claims.Where(claim => claim.Fact == fact),
                static (run, claim) => (claim.Value, run.IsConfirmed)
            );
            bool isSame = value == before[fact];
            bool isRestart = !isSame && fact.StartsWith(ContainerOf(string.Empty), StringComparison.Ordinal);
            bool isClaimed = claims.Any(claim =>
                claim.Value == value || claim.Value == AnyValue || (claim.Value == ChangedValue && !isSame)
            );
            bool mayStaySame = !claims.Any(static claim => claim.IsConfirmed);
            bool isExplained = isRestart || isClaimed || (isSame && mayStaySame);
            bool differsBetweenServers = value.Contains(" and ", StringComparison.Ordinal);
            if (differsBetweenServers || !isExplained)
            {
                yield return $"{fact} was {before[fact]}, and is {value}";
            }
        }
    }

    /// <summary>Returns the annotations of unfinished commands.</summary>
    public static IEnumerable<string> ListLeftoverAnnotations(TestNamespace ns) =>
        from item in ns.Api.List("statefulsets").Concat(ns.Api.List("secrets")).Concat(ns.Api.List("configmaps"))
        where item.At("metadata").TryGetProperty("annotations", out _)
        from annotation in item.At("metadata.annotations").EnumerateObject()
        where annotation.Name.Split('/') is ["consulpets.io", var name] && !PermanentAnnotations.Contains(name)
        select $"{annotation.Name} of {ClusterApi.NameOf(item)}";

    /// <summary>Returns the Pods that belong neither to a server nor to a backup.</summary>
    public static IEnumerable<string> HelperPods(TestNamespace ns) =>
        from pod in ns.Api.List("pods")
        where ClusterApi.NameOf(pod) != Witness.DefaultName
        where
            !StormFaults.IsServer(ClusterApi.NameOf(pod))
            && !pod.At("metadata.labels").TryGetProperty("job-name", out _)
        select ClusterApi.NameOf(pod);

    private static JsonElement ImageOf(JsonElement pod) => pod.At("spec.containers")[0].At("image");

    private static JsonElement ReadConfiguration(TestNamespace ns)
    {
        string map = $"{ns.Api.Get("statefulsets", "consul").At("spec.template.spec.volumes")[0].At("configMap.name")}";
        return JsonElement.Parse($"{ns.Api.Get("configmaps", map).At("data").GetProperty("server.json")}");
    }

    private static JsonElement GetEntryOrDefault(JsonElement owner, string map, string name) =>
        owner.TryGetProperty(map, out JsonElement entries) && entries.TryGetProperty(name, out JsonElement value)
            ? value
            : default;

    private static string JoinDistinct(IEnumerable<JsonElement> values) =>
        string.Join(" and ", values.Select(static value => $"{value}").Distinct());

    private static string Hash(string secret) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(secret)))[..8];
}
