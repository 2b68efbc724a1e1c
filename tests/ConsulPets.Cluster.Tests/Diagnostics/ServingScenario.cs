using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>All servers vote, but applications fail. The first finding must be the cause.</summary>
public sealed class ServingScenario
{
    private const string OtherToken = "11111111-2222-3333-4444-555555555555";

    // hashicorp/consul#3997
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.15")]
    public void Failed_snapshot_is_a_warning_until_a_later_one_succeeds(ClusterKind cluster)
    {
        const string Folder = "/consul/data/missing";
        using var ns = new TestNamespace(cluster, "nosnapshot");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1");
        var kubectl = new Kubectl(ns);
        kubectl.Run($"set env statefulset/consul TMPDIR={Folder}");
        kubectl.Run("rollout status statefulset/consul");
        shell.WaitUntilStable();
        string save = $"Save-ConsulSnapshot consul '{ns.Folder}' @kube";

        Assert.NotEmpty(shell.Run(save).Errors);
        Assert.Matches($"snapshot has failed.*{Folder}", shell.WaitForCheck("Serving", "Warning").Text("Detail"));

        // Consul also logs its part of the failed request as complete, which the check must tell from a later success.
        DateTimeOffset failure = DateTimeOffset.UtcNow;
        ns.Api.Run("consul-0", "mkdir", Folder);
        Wait.Until(() => DateTimeOffset.UtcNow - failure > TimeSpan.FromSeconds(3), "the failure does not age");
        shell.Ok(save);
        shell.WaitForCheck("Serving", "Passed");
    }

    // hashicorp/consul-k8s#1030, hashicorp/consul#7996
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Missing_Service_wrong_port_and_connection_limit_are_found(ClusterKind cluster)
    {
        using var set = new BrokenSet(
            TestCluster.Get(cluster),
            "serving",
            "-Replicas 1 -ServerConfig @{ limits = @{ http_max_conns_per_client = 30 } }"
        );
        set.Ns.Api.Delete("services", "consul");
        set.Shell.Ok(set.WaitForFirstCheck("Serving", "The Service 'consul' does not exist").Text("Fix"));
        Assert.Contains("consul", set.Ns.Api.Names("services"));

        set.Ns.Api.Patch(
            "services",
            "consul-client",
            """{"spec":{"ports":[{"name":"http","port":8500,"targetPort":8080}]}}"""
        );
        set.WaitForFirstCheck("Serving", "Set 'targetPort' to 8500");
        set.Ns.Api.Patch(
            "services",
            "consul-client",
            """{"spec":{"ports":[{"name":"http","port":8500,"targetPort":8500}]}}"""
        );

        Start(
            set,
            "curl -s -Z --parallel-immediate --parallel-max 40 "
                + "\"http://$POD_IP:8500/v1/kv/w[1-40]?index=999999&wait=100s\""
        );
        set.Shell.Ok(
            set.WaitForFirstCheck("Serving", $"The Pod '{set.Ns.Name}/consul-0' holds 30 connections").Text("Fix")
        );
        set.Shell.WaitForCheck("Serving", "Passed");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Client_Service_that_is_pinned_to_one_Pod_is_found_and_exported(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "pinned", ShortTimers);
        set.Ns.Api.Patch(
            "services",
            "consul-client",
            """{"spec":{"selector":{"statefulset.kubernetes.io/pod-name":"consul-1"}}}"""
        );

        PSObject finding = set
            .Shell.Ok("Test-ConsulPetSet consul @kube")
            .Output.Single(static check => check.Text("Name") == "Serving");
        string export = string.Join('\n', set.Shell.Ok("Export-ConsulPetSet consul @kube").Output);

        Assert.Multiple(
            () => Assert.Contains("selects only consul-1", finding.Text("Detail"), StringComparison.Ordinal),
            () => Assert.Contains("name: consul-client", export, StringComparison.Ordinal)
        );
        set.Shell.Fix(finding);
        set.Shell.WaitForCheck("Serving", "Passed");
    }

    // hashicorp/consul#5472
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Unknown_agent_token_is_found_although_the_catalog_is_complete(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "agent-token", $"-Secure {ShortTimers}");
        set.Shell.WaitForCheck("AgentTokens", "Passed");
        Array.ForEach(set.Servers, server =>
            set.Ns.Api.PutConsul(server, "agent/token/agent", $$"""{"Token":"{{OtherToken}}"}""")
        );

        set.Shell.Fix(set.WaitForFirstCheck("AgentTokens", "agent token of consul-0, consul-1, consul-2"));

        set.Shell.Ok("Assert-ConsulPetSet consul @kube");
    }

    // hashicorp/consul-k8s#658
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Server_at_its_CPU_limit_is_found(ClusterKind cluster)
    {
        const string Small = "@{ cpu = '100m'; memory = '200Mi' }";
        using var set = new BrokenSet(
            TestCluster.Get(cluster),
            "cpu",
            $"-Replicas 1 -Resources @{{ requests = {Small}; limits = {Small} }}"
        );
        set.Shell.WaitForCheck("Serving", "Passed");
        Start(set, "sh -c 'while :; do :; done'", seconds: 240);

        PSObject finding = set.WaitForFirstCheck("Serving", "consul-0 reaches the CPU limit of 100m");
        set.Shell.Ok(finding.Text("Fix"));

        Assert.Equal("1", $"{set.Ns.Api.Get("pods", "consul-0").At("spec.containers")[0].At("resources.limits.cpu")}");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Rate_limits_that_refuse_each_read_or_write_are_found(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "rates", "-Replicas 1");
        const string Update =
            "Update-ConsulPetSet consul @kube -Force -ServerConfig @{ limits = @{ request_limits = @{ "
            + "mode = 'enforcing'; ";

        set.Shell.Ok($"{Update} write_rate = 0 }} }} }}");
        set.WaitForFirstCheck("Serving", "refuses each write");

        set.Shell.Ok($"{Update} write_rate = 1000; read_rate = 0 }} }} }}");
        set.WaitForFirstCheck("Serving", "status 429");
    }

    // hashicorp/vault-k8s#434. Without its CA, a server of Consul 1.8.7 does not stay the leader.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Mesh_CA_that_cannot_start_is_found(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "mesh-ca", parameters: null);
        set.Apply(With(""" "connect":{"enabled":true,"ca_config":{"private_key":"not a key"}} """));

        set.WaitForFirstCheck("MeshCA", "The leader logs");
    }

    // hashicorp/consul#10138
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Primary_datacenter_that_was_never_reached_is_found_without_a_token(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "primary", parameters: null);
        set.Apply(
            With(
                $$""" "primary_datacenter":"east","acl":{"enabled":true,"default_policy":"deny","tokens":{"replication":"{{OtherToken}}"} } """
            )
        );

        set.WaitForFirstCheck("Wan", "primary datacenter east");
    }

    private static PlainSet With(string settings) =>
        new() { Variables = $"{{ name: CONSUL_LOCAL_CONFIG, value: '{{{settings}}}' }}" };

    // The command ends with its container at the latest.
    private static void Start(BrokenSet set, string command, int seconds = 100) =>
        set.Ns.Api.Run(
            "consul-0",
            "sh",
            "-c",
            FormattableString.Invariant($"timeout {seconds} {command} > /dev/null 2>&1 &")
        );
}
