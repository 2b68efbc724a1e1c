using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class RestoreScenario
{
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    [Scenario(ClusterKind.Real)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Set_that_lost_all_volumes_gets_its_keys_tokens_and_services_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "restore");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var data = new UserData(ns);
        string[] keys = [.. Enumerable.Range(10, 20).Select(static number => $"app/{number}")];
        Assert.All(keys, key => ns.Api.PutKey("consul-0", key));
        ns.Api.PutConsul(
            "consul-0",
            "acl/policy",
            """{"Name":"app","Rules":"key_prefix \"app/\" { policy = \"read\" }"}"""
        );
        string token = ns.Api.PutConsul("consul-0", "acl/token", """{"Policies":[{"Name":"app"}]}""");
        string client = JsonDocument.Parse(token).RootElement.GetProperty("SecretID").GetString()!;
        ns.Api.PutConsul(
            "consul-0",
            "catalog/register",
            """{"Node":"db","Address":"10.0.0.9","Service":{"Service":"postgres","Port":5432}}"""
        );

        shell.Set("folder", ns.Folder);
        shell.Set("saved", shell.One("Save-ConsulSnapshot consul $folder @kube"));
        Assert.Equal("True", shell.One("$saved | Test-ConsulSnapshot").Text("IsValid"));
        ns.LoseVolumes(Servers);
        shell.WaitUntilStable();
        Assert.Equal(404, ns.Api.ConsulStatus("consul-0", "kv/app/10", ns.Api.ConsulToken("consul")!));

        Assert.Equal("0", shell.One("$saved | Restore-ConsulSnapshot -PreviousPath $folder -PassThru").Text("Keys"));
        Assert.Equal(keys, ns.Api.Keys("consul-1", "app/"));
        Assert.Equal(200, ns.Api.ConsulStatus("consul-2", "kv/app/10", client));
        Assert.Equal(
            5432,
            ns.Api.GetConsul("consul-0", "catalog/service/postgres")[0].GetProperty("ServicePort").GetInt32()
        );

        // Otherwise, DNS returns the addresses of the lost servers.
        Dictionary<string, string> nodes = ns
            .Api.GetConsul("consul-0", "catalog/nodes")
            .EnumerateArray()
            .ToDictionary(
                static node => node.GetProperty("Node").GetString()!,
                static node => node.GetProperty("ID").GetString()!
            );
        Assert.All(shell.Servers(), server => Assert.Equal(server.Value.Text("NodeId"), nodes[server.Key]));
        Assert.NotEqual(
            "Warning",
            shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq AgentTokens").Text("Result")
        );
        Assert.Equal(Servers, ns.Api.Names("pods").Order());
        data.AssertOnEveryServer();
        Assert.DoesNotContain(
            "consulpets.io/restore",
            ns.Api.Get("statefulsets", "consul").GetRawText(),
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Real)]
    public void Killed_restore_is_finished_by_the_next_run_and_never_repeated(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killed");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure -Replicas 1 {ShortTimers}");
        var data = new UserData(ns);
        ns.Api.PutKey("consul-0", "app/old");
        ns.Api.PutConsul("consul-0", "acl/token", """{"Policies":[{"Name":"global-management"}]}""");
        string file = shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube").Text("Path");
        ns.Api.PutKey("consul-0", "app/new");
        string command = $"Restore-ConsulSnapshot '{file}' -PetSet consul -PreviousPath '{ns.Folder}/first.snap'";

        Assert.Equal("Record consul", KilledProcess.Run(ns, command, ["Test", "Save"]));
        Assert.Equal("SnapshotNotRestored", shell.Run($"{command} @kube").ErrorId);
        Assert.Equal(["app/new", "app/old"], ns.Api.Keys("consul-0", "app/"));

        command = command.Replace("first", "second", StringComparison.Ordinal);
        Assert.Equal("Restore consul", KilledProcess.Run(ns, command, ["Test", "Save", "Record"]));
        shell.Ok($"{command} @kube");
        Assert.DoesNotContain("Remove-ConsulToken", shell.Host.Screen, StringComparison.Ordinal);
        Assert.Equal(["app/old"], ns.Api.Keys("consul-0", "app/"));
        data.AssertOnEveryServer();
        Assert.DoesNotContain(
            "consulpets.io/restore",
            ns.Api.Get("statefulsets", "consul").GetRawText(),
            StringComparison.Ordinal
        );
    }

    [Scenario(ClusterKind.Sandbox, NeedsHelm = true)]
    public void Snapshot_of_another_installation_keeps_the_token_in_the_Secret(ClusterKind cluster)
    {
        using var old = new TestNamespace(cluster, "old");
        using Shell source = old.OperatorShell();
        source.Bootstrap("consul", $"-Acl -Replicas 1 {ShortTimers}");
        string file = source.One($"Save-ConsulSnapshot consul '{old.Folder}' @kube").Text("Path");
        using var ns = new TestNamespace(cluster, "new");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        string command =
            $"Restore-ConsulSnapshot '{file}' consul-server @kube -SkipTest -PreviousPath "
            + $"'{ns.Folder}' -TimeoutSeconds 60";

        string result = shell.Show(command);

        Assert.Matches(@"Restored [\s\S]*brought back 1 management token", result);
        Assert.Equal(200, ns.Api.ConsulStatus("consul-server-0", "acl/tokens", ns.Api.ConsulToken(HelmRelease.Set)!));
    }
}
