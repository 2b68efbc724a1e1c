using System.Management.Automation;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Steps and questions that many scenarios share. Those without a parameter for the set are about the set "consul".
/// </summary>
public static class ScenarioSteps
{
    /// <summary>
    /// Parameters of <see cref="Bootstrap"/> for servers that leave and become stable sooner than by default. Without
    /// the WAN pool, a server leaves in half the time. Then it returns before Autopilot promotes new servers again,
    /// which happens every 10 seconds.
    /// </summary>
    public const string ShortTimers = $"-ServerConfig @{{ ports = @{{ serf_wan = -1 }}; {Timers} }}";

    /// <summary>The same for servers that do not leave when they are killed, as if their node was lost.</summary>
    public const string ShortTimersWithoutLeaving =
        $"-ServerConfig @{{ leave_on_terminate = $false; ports = @{{ serf_wan = -1 }}; {Timers} }}";

    /// <summary>The same for servers with the WAN pool, for scenarios that are about members and keys.</summary>
    public const string ShortTimersWithWan = $"-ServerConfig @{{ {Timers} }}";

    /// <summary>
    /// Replaces the start guard with a script that only starts Consul. The module sees a guard that has not worked.
    /// For a set that has no guard, use <see cref="BootstrapWithoutGuard"/>.
    /// </summary>
    public const string BrokenStartGuardParameter =
        """-Annotation @{ 'consulpets.io/start-guard' = "#!/bin/sh`nexec /bin/consul `"`$@`"" }""";

    // The election timers keep their defaults. With shorter ones, a busy machine causes elections.
    private const string Timers =
        "performance = @{ leave_drain_time = '100ms' }; autopilot = @{ server_stabilization_time = '1s'; "
        + "last_contact_threshold = '2s' }";

    /// <summary>Creates a set and waits until it is healthy.</summary>
    public static PSObject Bootstrap(this Shell shell, string name, string parameters = "")
    {
        PSObject set = shell.One(
            $"New-ConsulPetSet {name} @kube -Image $image -StorageSize 1Gi -Wait -TimeoutSeconds 300 {parameters}"
        );
        SetMode.Connect(shell, name);
        return set;
    }

    /// <summary>
    /// Creates a set that has no start guard, like one from version 0.6. An update that replaces all Pods adds the
    /// guard again, unless it has -StartGuard:$false.
    /// </summary>
    public static void BootstrapWithoutGuard(this TestNamespace ns, Shell shell, string parameters)
    {
        shell.Bootstrap("consul", parameters);
        shell.Ok("Update-ConsulPetSet consul @kube -StartGuard:$false");
        ns.AssertNoGuard();
    }

    public static void AssertNoGuard(this TestNamespace ns) =>
        Assert.All(UserData.CurrentServers(ns), server =>
            Assert.DoesNotContain("start-guard", ns.Api.Get("pods", server).GetRawText(), StringComparison.Ordinal)
        );

    /// <summary>Runs a script that must return one object and no error.</summary>
    public static PSObject One(this Shell shell, string script) => Assert.Single(shell.Ok(script).Output);

    /// <summary>Runs a script that must return no object and no error.</summary>
    public static void None(this Shell shell, string script) => Assert.Empty(shell.Ok(script).Output);

    /// <summary>The output of Get-ConsulPet, by name.</summary>
    public static Dictionary<string, PSObject> Servers(this Shell shell, string set = "consul") =>
        shell.Ok($"Get-ConsulPet @kube -PetSet {set}").Output.ToDictionary(static server => server.Text("Name"));

    public static string Leader(this Shell shell) => shell.One("Get-ConsulPetSet consul @kube").Text("Leader");

    /// <summary>The follower with the highest ordinal, which a rollout replaces first.</summary>
    public static string LastFollower(this Shell shell) =>
        shell
            .Servers()
            .Values.Where(static server => server.Text("RaftRole") != "Leader")
            .Max(static server => server.Text("Name"))!;

    public static PSObject WaitUntilStable(this Shell shell) =>
        shell.One("Wait-ConsulPetSet consul @kube -For Stable -TimeoutSeconds 300");

    /// <summary>
    /// Waits until the diagnosis suggests a repair. At first, the survivors still report their previous leader.
    /// </summary>
    public static void WaitUntilRepairIsSuggested(this Shell shell, string set = "consul") =>
        Wait.Until(
            () =>
                shell.Ok($"Test-ConsulPetSet {set} @kube | Where-Object Fix -like 'Repair-ConsulQuorum*'").Output.Count
                > 0,
            () => shell.Show($"Test-ConsulPetSet {set} @kube")
        );

    /// <summary>Restarts a server until another one leads. Before Consul 1.15, only an election decides that.</summary>
    public static void MakeFollower(this Shell shell, string server)
    {
        for (int election = 0; shell.WaitUntilStable().Text("Leader") == server; election++)
        {
            Assert.True(election < 10, $"{server} wins each election");
            shell.Ok($"Restart-ConsulPet {server} @kube -Wait");
        }
    }

    /// <summary>The Pods that do not exist anymore, or have other unique IDs.</summary>
    public static IEnumerable<string> ReplacedPods(this TestNamespace ns, Dictionary<string, string> uids)
    {
        Dictionary<string, string> currentUids = ns.Api.PodUids();
        return uids.Keys.Where(pod => currentUids.GetValueOrDefault(pod) != uids[pod]);
    }

    /// <summary>Kills Consul in Pods of the test cluster, and waits until their next containers respond.</summary>
    public static void Crash(this TestNamespace ns, params string[] servers)
    {
        Assert.Equal(ClusterKind.Real, ns.Kind);
        Dictionary<string, int> previousRestarts = servers.ToDictionary(static server => server, ns.Restarts);
        Parallel.ForEach(servers, server =>
            ns.Api.Run(server, "sh", "-c", "(sleep 1; kill -KILL $(pidof consul)) > /dev/null 2>&1 &")
        );
        Wait.Until(
            () =>
                servers.All(server =>
                    ns.Restarts(server) > previousRestarts[server]
                    && ns.Api.Leader(server, TimeSpan.FromSeconds(2)) is { Length: > 0 }
                ),
            "the servers do not start again"
        );
    }

    /// <summary>
    /// The ID and the specified image of each server's container. A new image shows before the container stops.
    /// </summary>
    public static string[] ServerContainers(this TestNamespace ns) =>
        [
            .. from pod in ns.Api.List("pods")
            where Regex.IsMatch(ClusterApi.NameOf(pod), "^consul-[0-9]+$")
            select $"{pod.At("status.containerStatuses")[0].At("containerID")} "
                + $"{pod.At("spec.containers")[0].At("image")}",
        ];

    public static int Restarts(this TestNamespace ns, string server) =>
        ns.Api.Get("pods", server).At("status.containerStatuses")[0].At("restartCount").GetInt32();

    /// <summary>What the start guard has reported. Empty if it has not run.</summary>
    public static string ReadStartGuardReport(this TestNamespace ns, string server)
    {
        JsonElement headers = ns.Api.GetConsul(server, "agent/self").At("DebugConfig.HTTPResponseHeaders");
        return headers.TryGetProperty("X-Consulpets-Start", out JsonElement report)
            ? report.GetString()!
            : string.Empty;
    }

    public static string MemoryLimitParameter(string memory) =>
        $"-Resources @{{ requests = @{{ cpu = '100m'; memory = '64Mi' }}; limits = @{{ memory = '{memory}' }} }}";

    /// <summary>Counts the steps of one kind that a command with -Verbose has written.</summary>
    public static int CountWrites(this ShellResult result, string step) =>
        result.Verbose.Count(line => line.Contains($"written: {step}", StringComparison.Ordinal));

    /// <summary>
    /// Kills servers, deletes their volumes, and waits until Kubernetes has created their Pods again.
    /// </summary>
    public static void LoseVolumes(this TestNamespace ns, params string[] servers)
    {
        Dictionary<string, string> previousUids = ns.Api.PodUids();
        Array.ForEach(servers, server => ns.Api.Delete("persistentvolumeclaims", ns.ReadClaimName(server)));
        ns.Api.KillPods(servers);
        Wait.Until(
            () =>
            {
                Dictionary<string, string> currentUids = ns.Api.PodUids();
                return servers.All(server =>
                    currentUids.TryGetValue(server, out string? uid) && uid != previousUids[server]
                );
            },
            "the Pods are not created again"
        );
    }

    private static string ReadClaimName(this TestNamespace ns, string server) =>
        ns
            .Api.Get("pods", server)
            .At("spec.volumes")
            .EnumerateArray()
            .Where(static volume => volume.TryGetProperty("persistentVolumeClaim", out _))
            .Select(static volume => volume.At("persistentVolumeClaim.claimName").GetString()!)
            .Single();

    /// <summary>Whether the set has the annotation of an unfinished operation.</summary>
    public static bool HasOperation(this TestNamespace ns) =>
        ns.Api.Get("statefulsets", "consul")
            .GetProperty("metadata")
            .TryGetProperty("annotations", out JsonElement annotations)
        && annotations.TryGetProperty("consulpets.io/operation", out _);

    /// <summary>
    /// Asserts that a rollout left nothing behind, and that the servers are the same members as before.
    /// </summary>
    public static void AssertOperationDone(this TestNamespace ns, Shell shell, Dictionary<string, PSObject> before)
    {
        Assert.All(shell.Servers(), server =>
            Assert.Equal(before[server.Key].Text("NodeId"), server.Value.Text("NodeId"))
        );
        Assert.False(ns.HasOperation());
        Assert.Equal(
            0,
            ns.Api.Get("statefulsets", "consul").At("spec.updateStrategy.rollingUpdate.partition").GetInt32()
        );
    }

    /// <summary>The ConfigMaps with a server configuration.</summary>
    public static string[] ConfigMaps(this TestNamespace ns) =>
        [.. ns.Api.Names("configmaps").Where(static map => map.StartsWith("consul-server", StringComparison.Ordinal))];

    /// <summary>The ConfigMap that a server mounts.</summary>
    public static string ConfigMapOf(this TestNamespace ns, string server) =>
        ns
            .Api.Get("pods", server)
            .At("spec.volumes")
            .EnumerateArray()
            .Where(static volume => volume.TryGetProperty("configMap", out _))
            .Select(static volume => volume.At("configMap.name").GetString()!)
            .First(static map => map.StartsWith("consul", StringComparison.Ordinal));

    /// <summary>The gossip key of a set.</summary>
    public static string GossipKey(this TestNamespace ns, string set) =>
        JsonDocument
            .Parse(ns.Api.Secret($"{set}-server-secrets", "secrets.json"))
            .RootElement.GetProperty("encrypt")
            .GetString()!;

    /// <summary>
    /// Runs the consul command in a Pod, with the token of its set. It tries again until there is a leader and ACLs
    /// have started.
    /// </summary>
    public static string Consul(this TestNamespace ns, string pod, params string[] arguments)
    {
        string[] command = ns.Api.ConsulToken(pod[..pod.LastIndexOf('-')]) is { } token
            ? ["env", $"CONSUL_HTTP_TOKEN={token}", "consul", .. arguments]
            : ["consul", .. arguments];
        string output = string.Empty;
        Wait.Until(
            () =>
            {
                try
                {
                    output = ns.Api.Run(pod, command);
                    return true;
                }
                catch (InvalidOperationException exception)
                    when (Regex.IsMatch(exception.Message, "No cluster leader|leader not found|legacy mode"))
                {
                    return false;
                }
            },
            "there is no leader"
        );
        return output;
    }

    /// <summary>Returns the rules of an ACL policy in about_ConsulPets_Connections.md, by its name.</summary>
    public static string DocumentedPolicy(string name) =>
        Document.ReadBlock("docs/about_ConsulPets_Connections.md", name);

    /// <summary>Creates an ACL token with its own policy, and returns its secret.</summary>
    public static string CreateAclToken(this TestNamespace ns, string name, string rules)
    {
        string secret = Guid.NewGuid().ToString();
        ns.Consul("consul-0", "acl", "policy", "create", "-name", name, "-rules", rules);
        ns.Consul("consul-0", "acl", "token", "create", "-policy-name", name, "-secret", secret);

        // A follower rejects a token until it has applied the entry.
        string[] servers =
        [
            .. ns.Api.Names("pods").Where(static pod => pod.TrimEnd("0123456789".ToCharArray()) == "consul-"),
        ];
        Wait.Until(
            () => servers.All(server => ns.Api.ConsulStatus(server, "acl/token/self?stale", secret) == 200),
            "a server does not know the new token"
        );
        return secret;
    }

    /// <summary>
    /// Waits for the slower WAN pool. A member that is removed earlier can remain there, where Consul before 1.11
    /// cannot remove it.
    /// </summary>
    public static void WaitForWanFailure(this TestNamespace ns, string lostServer, IEnumerable<string> servers)
    {
        const int Alive = 1;
        const int Leaving = 2;
        Wait.Until(
            () =>
                !servers
                    .SelectMany(server => ns.Api.GetConsul(server, "agent/members?wan=1").EnumerateArray())
                    .Any(member =>
                        member.At("Name").GetString() == $"{lostServer}.dc1"
                        && member.At("Status").GetInt32() is Alive or Leaving
                    ),
            $"the WAN pool does not notice the failure of {lostServer}"
        );
    }

    /// <summary>A manifest of the folder Fixtures, with the cluster's Consul image and other values in it.</summary>
    public static string Fixture(this TestNamespace ns, string file, params (string Placeholder, string Value)[] values)
    {
        string manifest = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Fixtures", file));
        manifest = manifest.Replace("CONSUL_IMAGE", ns.Cluster.ConsulImage, StringComparison.Ordinal);
        foreach ((string placeholder, string value) in values)
        {
            manifest = manifest.Replace(placeholder, value, StringComparison.Ordinal);
        }

        return manifest;
    }

    /// <summary>A property as text, which is empty for null.</summary>
    public static string Text(this PSObject item, string property) =>
        item.Properties[property].Value?.ToString() ?? string.Empty;

    /// <summary>A value inside JSON, by the names of its fields, separated by dots.</summary>
    public static JsonElement At(this JsonElement json, string path) =>
        path.Split('.').Aggregate(json, static (value, field) => value.GetProperty(field));
}
