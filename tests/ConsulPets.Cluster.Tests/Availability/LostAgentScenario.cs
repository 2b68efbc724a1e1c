using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Cluster.Tests;

/// <summary>Client agents work again at the end of each command that gives all servers new addresses.</summary>
public sealed class LostAgentScenario
{
    private const string Suspend = "Suspend-ConsulPetSet consul @kube";
    private const string Resume = "Resume-ConsulPetSet consul @kube";
    private const string OneServer = $"-Replicas 1 {ShortTimers}";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_of_a_secured_set_works_after_rotations_and_a_suspension(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "resumed");
        using var elsewhere = new TestNamespace(cluster, "elsewhere");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var data = new UserData(ns);
        var witness = new Witness(ns, new() { Home = elsewhere, GossipPort = 9301 });
        string[] rotations =
        [
            "Update-ConsulGossipKey consul @kube",
            "Update-ConsulCA consul @kube -TrustOnly",
            "Update-ConsulCA consul @kube",
        ];
        foreach (string rotation in rotations)
        {
            shell.Ok(rotation);
            witness.AssertWorks(rotation);
        }

        shell.Ok(Suspend);

        Assert.Empty(RunAndCheck(shell, Resume, witness).Warnings);
        shell.Ok("Assert-ConsulPetSet consul @kube");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_works_after_each_command_that_replaces_the_only_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "only");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        var data = new UserData(ns);
        var witness = new Witness(ns);

        RunAndCheck(shell, "Restart-ConsulPetSet consul @kube -Force", witness);
        RunAndCheck(shell, "Restart-ConsulPet consul-0 @kube -Force", witness);
        RunAndCheck(shell, "Update-ConsulPetSet consul @kube -Annotation @{ changed = 'yes' } -Force", witness);
        RunAndCheck(shell, "Undo-ConsulPetSet consul @kube -Force", witness);
        shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
        shell.Bootstrap("consul", $"{OneServer} -AdoptVolumes");

        witness.AssertWorks("the adoption");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Only_agents_that_are_proven_to_belong_to_the_set_are_joined(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "proven");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("other", OneServer);
        shell.Bootstrap("consul", OneServer);
        var witness = new Witness(
            ns,
            new()
            {
                HostNetwork = true,
                GossipPort = 28301,
                HttpPort = 28500,
                DnsPort = 28600,
            }
        );
        var moved = new Witness(ns, new() { Name = "moved" });
        var stranger = new Witness(ns, new() { Name = "stranger" });
        var gone = new Witness(ns, new() { Name = "deleted" });
        shell.Ok(Suspend);
        gone.Remove();

        // Both keep their names and addresses. The first also keeps its node ID.
        Reconfigure(ns, moved, "/consul/data/agent", new JsonArray("other"));
        Reconfigure(ns, stranger, "/consul/data/empty", []);
        Wait.Until(() => Members(ns, "other-0").Contains(moved.Name), "the agent does not join the other set");

        string warning = Assert.Single(RunAndCheck(shell, Resume, witness).Warnings);

        Assert.Equal(["consul-0", witness.Name], Members(ns, "consul-0"));
        Assert.Equal([moved.Name, "other-0"], Members(ns, "other-0"));
        Assert.Contains(stranger.Name, warning, StringComparison.Ordinal);
        Assert.DoesNotContain(moved.Name, warning, StringComparison.Ordinal);
        Assert.DoesNotContain(gone.Name, warning, StringComparison.Ordinal);
        Assert.EndsWith("Restart these agents.", warning, StringComparison.Ordinal);
        Reconfigure(ns, stranger, "/consul/data/empty", new JsonArray("consul"));
        Wait.Until(() => Members(ns, "consul-0").Contains(stranger.Name), "the restarted agent does not join");
        Wait.Until(
            () => stranger.Get("status/leader").Contains(":8300", StringComparison.Ordinal),
            "the restarted agent sees no leader"
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Resume_without_the_permission_to_run_commands_says_that_agents_can_be_lost(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "unread");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        _ = new Witness(ns);
        string rules = ClusterRoleFile.Operator.Rules.Replace("\"pods/exec\",", null, StringComparison.Ordinal);
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{"rules":{{rules}}}""");
        shell.Ok(Suspend);

        string screen = shell.Show($"{Resume} -WarningAction Stop");

        Assert.Matches("(?s)client agents.*pods/exec", screen);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Unreachable_agent_with_the_name_of_its_node_is_not_regarded_as_gone(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "blocked");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        var witness = new Witness(ns, new() { UsesNodeName = true });
        shell.Ok(Suspend);
        string address = BlockGossip(ns, witness, "tcp");

        Assert.Contains(address, Assert.Single(shell.Ok(Resume).Warnings), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_works_after_a_killed_restart_is_run_again(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "again");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        var witness = new Witness(ns);

        KilledProcess.RunToEnd(ns, "Restart-ConsulPet consul-0 -Force", nameof(OperationStepKind.ReleaseOperation));

        witness.AssertWorks();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_works_after_the_restart_of_an_only_server_that_does_not_leave(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "stays");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimersWithoutLeaving}");
        var witness = new Witness(ns);

        RunAndCheck(shell, "Restart-ConsulPetSet consul @kube -Force", witness);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_works_after_a_repair(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "repaired");
        using Shell shell = ns.OperatorShell();
        using var folder = new SavedData();
        string survivor = shell.Bootstrap("consul", ShortTimersWithoutLeaving).Text("Leader");
        var data = new UserData(ns);
        var witness = new Witness(ns);
        string[] servers = [.. shell.Servers().Keys];
        Array.ForEach([.. servers.Except([survivor])], lost => ns.Api.Delete("persistentvolumeclaims", $"data-{lost}"));

        // With this line, the survivor starts as after a leave, and does not contact the members that it knew.
        ns.Api.Run(survivor, "sh", "-c", "echo leave >> /consul/data/serf/local.snapshot");
        ns.Api.KillPods(servers);
        shell.WaitUntilRepairIsSuggested();

        RunAndCheck(shell, $"Repair-ConsulQuorum consul @kube -Path '{folder.Path}'", witness);
        data.AssertOnEveryServer();
    }

    [SandboxFact]
    public void Agents_of_a_DaemonSet_have_a_leader_after_a_suspension()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "daemons");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", ShortTimers);
        ns.Api.Create(ns.Fixture("client-agents.yaml"));
        int nodes = ns.Api.Names("nodes").Length;
        Wait.Until(() => Members(ns, "consul-0").Length == 3 + nodes, "the agents do not join");
        string[] agents = [.. ns.Api.Names("pods").Except(shell.Servers().Keys)];
        shell.Ok(Suspend);

        Assert.Empty(shell.Ok(Resume).Warnings);

        Assert.All(agents, agent =>
            Assert.True(ns.Api.Leader(agent, TimeSpan.FromSeconds(30)) is not null, ns.Api.Log(agent))
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agents_that_miss_the_gossip_about_a_join_have_a_leader_after_a_suspension(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "missed");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        Witness[] agents = [.. Enumerable.Range(0, 5).Select(index => new Witness(ns, new() { Name = $"a{index}" }))];
        shell.Ok(Suspend);

        // The agents remain members, because their probes fall back to TCP.
        Array.ForEach(agents, agent => BlockGossip(ns, agent, "udp"));

        Assert.Empty(shell.Ok(Resume).Warnings);

        Assert.All(agents, static agent => Assert.Matches(":8300\"", agent.Get("status/leader")));
    }

    // Returns the address of the agent.
    private static string BlockGossip(TestNamespace ns, Witness witness, string protocol)
    {
        string address = ns.Api.Get("pods", witness.Name).At("status.podIP").GetString()!;
        const string Block = """
            nsenter -t "$(pgrep -n -f -- "[-]bind=$0\$")" -n iptables -A INPUT -p "$1" --dport 8301 -j REJECT
            """;
        AdminProgram.Start("sh", ["-ec", Block, address, protocol]);
        return address;
    }

    private static string[] Members(TestNamespace ns, string server) =>
        ns
            .Api.GetConsul(server, "agent/members")
            .EnumerateArray()
            .Where(static member => member.At("Status").GetInt32() == 1)
            .Select(static member => member.At("Name").GetString()!)
            .Order(StringComparer.Ordinal)
            .ToArray();

    // Restarts an agent inside its Pod.
    private static void Reconfigure(TestNamespace ns, Witness agent, string dataFolder, JsonArray servers)
    {
        const string File = "/consul/data/agent.json";
        JsonNode configuration = JsonNode.Parse(ns.Api.Run(agent.Name, "cat", File))!;
        configuration["data_dir"] = dataFolder;
        configuration["retry_join"] = servers;
        ns.Api.Run(agent.Name, "sh", "-c", $"echo \"$0\" > {File}; kill $(pidof consul)", configuration.ToJsonString());
        Wait.Until(() => ns.Restarts(agent.Name) > 0, $"{agent.Name} does not restart");
    }

    // The agent and its earlier registration must be back at once, and not only after the 30 seconds of the witness.
    private static ShellResult RunAndCheck(Shell shell, string command, Witness witness)
    {
        ShellResult result = shell.Ok(command);
        string services = witness.Get("catalog/services");
        Assert.True(services.Contains($"\"{witness.Name}\"", StringComparison.Ordinal), $"After {command}: {services}");
        witness.AssertWorks(command);
        return result;
    }
}
