using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Follows "No valid token" in docs/runbooks/no-leader.md.</summary>
public sealed class RecoveryTokenScenario
{
    private const string Survivor = "consul-server-0";
    private static readonly string[] EmptyServers = HelmRelease.Servers[1..];

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Repair_with_a_recovery_token_keeps_the_data_if_empty_servers_start_first(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "recovery");
        using Shell shell = ns.OperatorShell();
        var kubectl = new Kubectl(ns);
        var helm = new Helm(ns, Helm.Programs[0]);
        new HelmRelease(ns, isSecured: true).Install(shell);
        var data = new UserData(ns, HelmRelease.Set);
        ns.LoseVolumes(EmptyServers);
        Array.ForEach(EmptyServers, server => WaitForLog(kubectl, "disabling bootstrap mode", server));

        // A survivor that is stopping is still in gossip, but cannot say that it has data. After a minute of retries,
        // an empty server bootstraps anyway (hashicorp/consul, agent/consul/server_serf.go, maybeBootstrap).
        ns.RunIptables(Survivor, "-A INPUT -p tcp --dport 8300 -j REJECT --reject-with tcp-reset");

        // The name of agent_recovery before Consul 1.11, which later versions accept too.
        string settings = $$$$"""{"acl":{"tokens":{"agent_master":"{{{{Guid.NewGuid()}}}}"}}}""";
        kubectl.Run($"create secret generic recovery --from-literal=recovery.json={settings}");
        Dictionary<string, string> uids = ns.Api.PodUids();
        string upgrade = $"upgrade consul {HelmRelease.Chart} --reuse-values";
        helm.Run($"{upgrade} --set server.extraVolumes[0].name=recovery,server.bootstrapExpect=99");
        kubectl.Run($"delete pod {string.Join(' ', EmptyServers)} --ignore-not-found");

        // Kubernetes 1.37 replaces all unready Pods at once, so that no empty server meets the old survivor.
        Wait.Until(
            () =>
                ns.ReplacedPods(uids).Contains(Survivor)
                || EmptyServers.Any(server =>
                    HasLogged(kubectl, "conflicting expect value|attempting bootstrap", server)
                ),
            "no empty server meets the survivor"
        );
        Assert.DoesNotContain(EmptyServers, server => HasLogged(kubectl, "attempting bootstrap", server));
        kubectl.Run($"delete pod {Survivor}");
        shell.WaitUntilRepairIsSuggested(HelmRelease.Set);

        shell.Ok($"Repair-ConsulQuorum consul-server @kube -Path '{ns.Folder}'");
        using Shell adminShell = TestRelease.CreateShell(ns, Helm.Programs[0]);
        adminShell.Ok($"{TestRelease.Update} -Set @{{ 'server.bootstrapExpect' = 0 }}", ("chart", HelmRelease.Chart));

        data.AssertOnEveryServer(HelmRelease.Set);
        Assert.Equal(
            "bootstrap_expect is 3.",
            shell.One("Test-ConsulPetSet consul-server @kube | Where-Object Name -eq BootstrapExpect").Text("Detail")
        );
    }

    private static void WaitForLog(Kubectl kubectl, string pattern, params string[] servers) =>
        Wait.Until(
            () => servers.Any(server => HasLogged(kubectl, pattern, server)),
            $"no log of {string.Join(", ", servers)} matches '{pattern}'"
        );

    private static bool HasLogged(Kubectl kubectl, string pattern, string server)
    {
        string phase = kubectl.Run($"get pod {server} --ignore-not-found --output jsonpath={{.status.phase}}");
        return phase == "Running" && Regex.IsMatch(kubectl.Run($"logs {server} --container consul"), pattern);
    }
}
