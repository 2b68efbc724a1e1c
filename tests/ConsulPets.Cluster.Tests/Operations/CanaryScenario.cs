namespace ConsulPets.Cluster.Tests;

public sealed class CanaryScenario
{
    [Scenario(ClusterKind.Sandbox)]
    public void Repeated_canary_changes_one_server_in_an_update_and_in_a_rollback(ClusterKind cluster)
    {
        const string Update = "Update-ConsulPetSet consul @kube -Image $other -SkipSnapshot";
        using var ns = new TestNamespace(cluster, "canary");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);

        RunTwice($"{Update} -Canary", updated: 1);
        Assert.Contains(
            "paused after consul-",
            shell.One("Get-ConsulPetSet consul @kube").Text("Message"),
            StringComparison.Ordinal
        );
        RunTwice("Undo-ConsulPetSet consul @kube -Canary", updated: 0);
        shell.Ok("Undo-ConsulPetSet consul @kube");
        Assert.Equal((0, false), (Updated(), ns.HasOperation()));

        shell.Ok(Update);
        RunTwice("Undo-ConsulPetSet consul @kube -Canary", updated: 2);
        data.AssertOnEveryServer();

        void RunTwice(string command, int updated)
        {
            shell.Ok(command);
            Assert.Equal(updated, Updated());
            Assert.Contains("Nothing to do", shell.Show(command), StringComparison.Ordinal);
            Assert.Equal(updated, Updated());
        }

        int Updated() => shell.Servers().Values.Count(server => server.Text("Image") == ns.Cluster.OtherConsulImage);
    }
}
