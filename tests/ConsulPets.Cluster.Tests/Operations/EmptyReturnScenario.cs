using ConsulPets.Cluster.Tests.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A start script empties the volume (hashicorp/consul#4549), or the Pod cannot start without its pull Secret
/// (hashicorp/consul-k8s#959).
/// </summary>
public sealed class EmptyReturnScenario
{
    // The module cannot tell from the template what this deletes, as with a script inside the image.
    private const string Hidden = "cd /consul/data; [ ! -e armed ] || rm -rf ./*";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Rollout_stops_at_the_first_server_that_returns_empty(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "emptied", parameters: null);
        set.Apply(new PlainSet { Container = $"command: {Command(Hidden)}" });
        set.WaitAndWriteKey();
        Array.ForEach(set.Servers, server => set.Ns.Api.Run(server, "touch", "/consul/data/armed"));
        Dictionary<string, string> pods = set.Ns.Api.PodUids();

        Assert.Equal("ServerReturnedEmpty", set.Shell.Run("Restart-ConsulPetSet consul @kube").ErrorId);
        Assert.Single(set.Ns.ReplacedPods(pods));

        Array.ForEach(set.Servers, server => set.Ns.Api.Run(server, "rm", "-f", "/consul/data/armed"));
        Assert.Empty(set.Shell.Ok("Restart-ConsulPetSet consul @kube -Force").Warnings);
        set.AssertHealthy();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Forced_rollout_completes_and_then_names_the_servers_that_returned_empty(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "emptied-all", parameters: null);
        set.Apply(new PlainSet { Container = $"command: {Command(Hidden)}" });
        set.WaitAndWriteKey();
        Array.ForEach(set.Servers, server => set.Ns.Api.Run(server, "touch", "/consul/data/armed"));
        Dictionary<string, string> pods = set.Ns.Api.PodUids();

        ShellResult result = set.Shell.Run("Restart-ConsulPetSet consul @kube -Force -WarningAction Stop");

        Assert.Matches("without their data.*consul-0.*consul-1.*consul-2", Assert.Single(result.Warnings));
        Assert.Equal(3, set.Ns.ReplacedPods(pods).Count());
        Assert.False(set.Ns.HasOperation());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Only_server_is_not_restarted_with_a_command_that_empties_it(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "emptied-one", "-Replicas 1");
        Patch(set, "containers/0/command", Command("rm -rf /consul/data/*"));
        set.Shell.Ok("Wait-ConsulPetSet consul @kube -For Updated");
        set.Shell.AcceptData(set.WaitForFirstCheck("Data", "The servers lost all data"));
        set.Ns.Api.PutKey("consul-0", "kept");
        set.WaitForFirstCheck("Volumes", "The command of the container 'consul' empties the data folder");

        Assert.Equal("DataWouldBeLost", set.Shell.Run("Restart-ConsulPetSet consul @kube").ErrorId);
        Assert.False(set.Ns.HasOperation());
        Assert.Single(set.Ns.Api.Keys("consul-0", "kept"));

        Assert.Equal("ServerReturnedEmpty", set.Shell.Run("Restart-ConsulPetSet consul @kube -Force").ErrorId);
        set.Shell.Ok("Restart-ConsulPetSet consul @kube -Force");
        set.Ns.Api.PutKey("consul-0", "kept");
        set.Shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Single(set.Ns.Api.Keys("consul-0", "kept"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Missing_pull_Secret_is_named(ClusterKind cluster)
    {
        const string Missing = "he pull Secret 'mirror-login' does not exist in this namespace";
        using var set = new BrokenSet(TestCluster.Get(cluster), "pull", "-Replicas 1");
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"""
        );
        Patch(set, "imagePullSecrets", """[{"name":"mirror-login"}]""");
        Patch(set, "containers/0/image", "\"localhost/mirror/consul:1\"");
        set.Ns.Api.Delete("pods", "consul-0");

        set.WaitForFirstCheck("Image", Missing);
        Assert.Matches(
            Missing,
            $"{set.Shell.One("Test-ConsulPetSet consul @kube -ColdStart | Where-Object Name -eq ColdStart")}"
        );
    }

    private static string Command(string first) =>
        $"""["sh", "-c", "{first}; exec consul \"$@\" -data-dir=/consul/data -config-dir=/consul/config", "--"]""";

    private static void Patch(BrokenSet set, string field, string value) =>
        new Kubectl(set.Ns).Run([
            "patch",
            "statefulset",
            "consul",
            "--type=json",
            $$"""--patch=[{"op":"add","path":"/spec/template/spec/{{field}}","value":{{value}}}]""",
        ]);
}
