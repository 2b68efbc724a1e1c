using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class LostVolumesScenario
{
    private static readonly string[] Survivors = ["consul-0", "consul-1"];
    private static readonly string[] Empty = ["consul-2", "consul-3", "consul-4"];

    // Empty servers that can start a cluster elect its leader within 10 seconds after they have found each other.
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(25);

    /// <summary>
    /// Servers that lost their volumes must join those that still have data, and never start a second cluster beside
    /// them.
    /// </summary>
    [SandboxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public void Three_empty_servers_start_no_second_cluster_beside_two_survivors()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "split");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        if (Tier.IsAll)
        {
            // An undo would bring back the ConfigMap that the servers read before the update. The resize must change it
            // too.
            shell.Ok("Update-ConsulPetSet consul @kube -ServerConfig @{ log_level = 'debug' }");
        }

        shell.Ok("Resize-ConsulPetSet consul 5 @kube");
        Assert.All(ns.ConfigMaps(), map =>
            Assert.Contains(
                "\"bootstrap_expect\": 5",
                ns.Api.Get("configmaps", map).GetProperty("data").GetProperty("server.json").GetString()!,
                StringComparison.Ordinal
            )
        );

        string[] keys = [.. Enumerable.Range(10, 20).Select(static number => $"split/{number}")];
        Assert.All(keys, key => ns.Api.PutKey("consul-0", key));
        Wait.Until(
            () => Survivors.All(server => StaleKeys(ns, server).SequenceEqual(keys)),
            "the survivors do not have all keys"
        );

        // To the others, a server without network is down. It keeps running, so its data can be read without a leader.
        ns.Api.DisconnectPods(Survivors);
        ns.LoseVolumes(Empty);
        Wait.Until(
            () => Empty.All(server => Alive(ns, server) == Empty.Length),
            "the empty servers do not find each other"
        );
        AssertNoLeader(ns, "the empty servers started a second cluster");

        // The survivors look for the others at their previous addresses.
        ns.Api.ConnectPods(Survivors);
        ns.Api.PutConsul(
            Survivors[0],
            $"agent/join/{ns.Api.Get("pods", Empty[0]).At("status.podIP").GetString()}",
            string.Empty
        );
        Wait.Until(
            () => Empty.All(server => Alive(ns, server) == Empty.Length + Survivors.Length),
            "the survivors do not return"
        );
        AssertNoLeader(ns, "the empty servers elected a leader beside the survivors");
        Assert.All(Survivors, server => Assert.Equal(keys, StaleKeys(ns, server)));
    }

    [SandboxFact]
    public void Server_that_restarts_without_a_leader_accepts_only_the_recovery_token()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "recovery");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Acl {ShortTimers}");
        JsonElement tokens = JsonDocument
            .Parse(ns.Api.Secret("consul-server-secrets", "secrets.json"))
            .RootElement.At("acl.tokens");
        ns.Api.DisconnectPods("consul-0");
        ns.Api.KillContainer("consul-0");

        int Ask(string token) => ns.Api.ConsulStatus("consul-0", "agent/self", tokens.GetProperty(token).GetString()!);
        Wait.Until(() => Ask("agent_master") == 200, "the recovery token is refused");
        Assert.Equal(403, Ask("master"));
    }

    private static void AssertNoLeader(TestNamespace ns, string failure) =>
        Assert.False(
            Wait.IsTrueWithin(ElectionTime, () =>
                Empty.Any(server => ns.Api.Leader(server, TimeSpan.FromSeconds(2)) is not null)
            ),
            failure
        );

    private static IEnumerable<string?> StaleKeys(TestNamespace ns, string server) =>
        ns.Api.GetConsul(server, "kv/split/?keys&stale").EnumerateArray().Select(static key => key.GetString());

    private static int Alive(TestNamespace ns, string server)
    {
        try
        {
            return ns
                .Api.GetConsul(server, "agent/members")
                .EnumerateArray()
                .Count(static member => member.GetProperty("Status").GetInt32() == 1);
        }
        catch (InvalidOperationException)
        {
            // The server is still starting.
            return 0;
        }
    }
}
