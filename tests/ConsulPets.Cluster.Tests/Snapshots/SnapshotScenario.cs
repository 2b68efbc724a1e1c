using System.Management.Automation;
using System.Security.Cryptography;

namespace ConsulPets.Cluster.Tests;

public sealed class SnapshotScenario
{
    // With the keys of a release test, the snapshot has 79 MB.
    private static readonly int Keys = Tier.IsAll ? 210 : 10;

    [Scenario(ClusterKind.Real)]
    public void Snapshot_is_saved_through_each_connection_and_without_a_leader(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "snapshot");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", ShortTimersWithoutLeaving);
        for (int key = 0; key < Keys; key++)
        {
            string value = Convert.ToBase64String(RandomNumberGenerator.GetBytes(375_000));
            ns.Api.PutKey("consul-0", $"snapshot/{key}", value);
        }

        string file = Path.Combine(ns.Folder, "consul.snap");
        foreach (string via in (string[])["ApiProxy", "PortForward"])
        {
            shell.Ok($"Connect-ConsulPetSet consul @kube -Via {via}");
            AssertWhole(shell.One($"Save-ConsulSnapshot consul '{file}' @kube -Force"));
            if (Tier.IsAll)
            {
                string previous = Directory.CreateDirectory(Path.Combine(ns.Folder, via)).FullName;
                shell.Ok($"Restore-ConsulSnapshot '{file}' -PetSet consul @kube -PreviousPath '{previous}'");
                Directory.Delete(previous, recursive: true);
            }

            shell.Ok("Get-ConsulSession | Disconnect-ConsulPetSet");
        }

        // The server that still has its data is the only one that can return it.
        ns.LoseVolumes("consul-0", "consul-1");
        Wait.Until(
            () => ns.Api.Leader("consul-2", TimeSpan.FromSeconds(5)) is null,
            "the last server still knows a leader"
        );
        ShellResult refused = shell.Run($"Save-ConsulSnapshot consul '{file}' @kube -Force");
        Assert.Equal("NoConsulLeader", refused.ErrorId);
        AssertWhole(shell.One($"Save-ConsulSnapshot consul '{file}' @kube -Force -Stale"));
        Assert.Equal([file], Directory.GetFiles(ns.Folder, "*.snap*"));
        File.Delete(file);
    }

    private static void AssertWhole(PSObject saved) =>
        Assert.Equal(("consul", "True", $"{Keys}"), (saved.Text("PetSet"), saved.Text("IsValid"), saved.Text("Keys")));
}
