using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class ResizeScenario(ITestOutputHelper output) : MeasuredScenario(output)
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Set_grows_and_shrinks_between_one_and_five_servers_without_losing_writes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "size");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        string firstId = shell.Servers()["consul-0"].Text("NodeId");
        Measure(ns, "resize 1, 3", 1, () => Resize(shell, ns, 3, volumes: 3));
        foreach (int leader in Leaders(ns, shell, 3))
        {
            Dictionary<string, PSObject> before = shell.Servers();
            Measure(ns, $"resize 3, 5, 3, leader at {leader}", 3, () =>
            {
                Resize(shell, ns, 5, volumes: 5);

                // The command that created the set accepts its new size, and no other.
                string create = $"New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi {ShortTimers} -Replicas";
                shell.Ok($"{create} 5");
                Assert.Equal("PetSetExists", shell.Run($"{create} 3").ErrorId);
                Resize(shell, ns, 3, volumes: 3, "-VolumePolicy Delete");
            });
            Measure(ns, "resize 3, 1, 3", 3, () =>
            {
                Resize(shell, ns, 1, volumes: 3);
                Resize(shell, ns, 3, volumes: 3);
            });

            // A server that returns on its own volume is the same member.
            Assert.All(shell.Servers(), server =>
                Assert.Equal(before[server.Key].Text("NodeId"), server.Value.Text("NodeId"))
            );
        }

        Assert.Equal(firstId, shell.Servers()["consul-0"].Text("NodeId"));

        // Empty servers elect a leader as soon as there are three of them, not one or five.
        ns.LoseVolumes("consul-0", "consul-1", "consul-2");
        shell.Ok("Wait-ConsulPetSet consul @kube -For Leader -TimeoutSeconds 300");
        Assert.Empty(ns.Api.Keys("consul-0", string.Empty));
    }

    private static void Resize(Shell shell, TestNamespace ns, int size, int volumes, string parameters = "")
    {
        Assert.Equal(
            $"{size}",
            shell.One($"Resize-ConsulPetSet consul {size} {parameters} @kube -PassThru").Text("Voters")
        );

        // On a busy machine, Autopilot can report a healthy voter as unhealthy for a moment.
        PSObject set = shell.WaitUntilStable();
        Assert.Equal(
            ("Healthy", $"{size}", $"{size}", $"{size}"),
            (set.Text("Status"), set.Text("Ready"), set.Text("Voters"), set.Text("HealthyVoters"))
        );
        string[] servers = [.. Enumerable.Range(0, size).Select(static ordinal => $"consul-{ordinal}")];
        Assert.Equal(
            servers.Select(static server => $"{server} Alive"),
            shell
                .Ok("Get-ConsulMember @kube -PetSet consul")
                .Output.Select(static member => $"{member.Text("Name")} {member.Text("Status")}")
        );
        Assert.Equal(
            servers,
            shell.Ok("Get-ConsulRaftPeer @kube -PetSet consul").Output.Select(static peer => peer.Text("Name")).Order()
        );
        Assert.Equal($"{(size / 2) + 1}", shell.One("Get-ConsulAutopilot consul @kube").Text("MinQuorum"));
        Assert.Equal(volumes, ns.Api.Names("persistentvolumeclaims").Length);
        Assert.False(ns.HasOperation());
    }
}
