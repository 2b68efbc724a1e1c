using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>A server leaves the Services of HashiCorp's chart before it restarts, and Helm keeps working.</summary>
public sealed class ChartServicesScenario
{
    private const string Update = "Update-ConsulPetSet consul-server";

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Server_leaves_before_it_stops_and_Helm_works_after_a_killed_command(ClusterKind cluster) =>
        Parallel.ForEach(Tier.IsAll ? Helm.Programs : Helm.Programs[..1], program => KillAndUpgrade(cluster, program));

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Client_agents_stay_in_the_Service_for_DNS(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "dnsagents");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        AddAgents(ns);
        string[] agents = [.. ns.Api.Names("pods").Except(HelmRelease.Servers).Order()];
        string services = DescribeServices(ns);

        ClientServiceScenario.KillWithServerOutside(ns, $"{Update} -Image $other");

        Wait.Until(() => ReadEndpoints(ns, "consul-dns").SequenceEqual(agents), "DNS does not have only the agents");
        string check = "Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Serving";
        Assert.Matches("interrupted command has left the Service", shell.One(check).Text("Detail"));

        shell.Ok("Undo-ConsulPetSet consul-server @kube");
        Assert.Equal(services, DescribeServices(ns));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Update_continues_in_place_without_the_permission_for_Services(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "nopatch");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        string rules = $"{ns.Api.Get("roles", TestNamespace.Account).At("rules")}"
            .Replace(",\"services\"", string.Empty, StringComparison.Ordinal)
            .Replace("\"namespaces\"", "\"namespaces\",\"services\"", StringComparison.Ordinal);
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{ "rules": {{rules}} }""");
        UpgradeImage(ns, Helm.Programs[0]);
        Dictionary<string, string> uids = ns.Api.PodUids();

        Assert.Matches(@"'consul-dns', 'consul-ui' fail", shell.Show($"{Update} @kube -WhatIf"));
        shell.Ok($"{Update} @kube -Canary");

        Assert.Empty(ns.ReplacedPods(uids));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsRealCluster = true)]
    public void Suggested_patch_restores_both_Services_if_their_server_is_lost(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "pinned");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false).Install(shell);
        ClientServiceScenario.KillWithServerOutside(ns, $"{Update} -Image $other");
        Wait.Until(() => ReadEndpoints(ns, "consul-dns").Length == 1, "DNS has several servers");
        var kubectl = new Kubectl(ns);
        kubectl.Run("create quota full --hard=pods=0");
        kubectl.Run($"delete pod {ReadEndpoints(ns, "consul-dns")[0]}");

        shell.Fix(shell.One("Test-ConsulPetSet consul-server @kube | Where-Object Name -eq Serving"));

        Assert.DoesNotMatch("pod-name", DescribeServices(ns));
    }

    [Scenario(ClusterKind.Real, NeedsHelm = true, NeedsArgoCD = true, NeedsRealCluster = true)]
    public void Argo_CD_synchronizes_after_a_killed_command(ClusterKind cluster)
    {
        KillAndSynchronize(cluster, appliesOnServer: false);
        KillAndSynchronize(cluster, appliesOnServer: true);
    }

    private static void KillAndUpgrade(ClusterKind cluster, string program)
    {
        using var ns = new TestNamespace(cluster, "leave");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: false, program).Install(shell);
        UpgradeImage(ns, program);
        string services = DescribeServices(ns);

        ClientServiceScenario.KillWithServerOutside(ns, $"{Update} -Canary");

        JsonElement pod = ns
            .Api.List("pods")
            .Single(static pod => $"{pod}".Contains("outside-service", StringComparison.Ordinal));
        Assert.Equal(0, pod.At("status.containerStatuses")[0].At("restartCount").GetInt32());
        foreach (string service in (string[])["consul-dns", "consul-ui"])
        {
            Wait.Until(
                () => ReadEndpoints(ns, service) is [var server] && server != ClusterApi.NameOf(pod),
                $"the server stays in {service}"
            );
        }

        Assert.Equal(HelmRelease.Servers, ReadEndpoints(ns, HelmRelease.Set));

        UpgradeImage(ns, program);
        shell.Ok($"{Update} @kube -Canary");
        Assert.Equal(services, DescribeServices(ns));
    }

    private static void KillAndSynchronize(ClusterKind cluster, bool appliesOnServer)
    {
        using var ns = new TestNamespace(cluster, "argochart");
        using Shell shell = ns.OperatorShell();
        using var argo = new ArgoCD(ns);
        argo.Start();
        using var runbook = new GitOpsRunbook(ns, shell, argo.Namespace);
        runbook.Follow(GitOpsStep.Permit);
        File.WriteAllText(runbook.Manifest, new HelmRelease(ns, isSecured: false).Manifest);
        runbook.Commit("  podManagementPolicy:", "  updateStrategy: { type: OnDelete }\n  podManagementPolicy:");

        // With server-side apply, Argo CD takes these defaults for a difference.
        runbook.Commit("- metadata:", "- apiVersion: v1\n      kind: PersistentVolumeClaim\n      metadata:");
        argo.CreateApplication(runbook, appliesOnServer);
        shell.Ok("Wait-ConsulPetSet consul-server");
        string services = DescribeServices(ns);
        runbook.Commit(ns.Cluster.ConsulImage, ns.Cluster.OtherConsulImage);
        argo.WaitUntilSynced(runbook);

        ClientServiceScenario.KillWithServerOutside(ns, Update);
        runbook.Commit("heritage: Helm", "heritage: Git");
        argo.WaitUntilSynced(runbook);
        runbook.Commit("heritage: Git", "heritage: Helm");
        argo.WaitUntilSynced(runbook);
        shell.Ok(Update);

        argo.WaitUntilSynced(runbook);
        Assert.Equal(services, DescribeServices(ns));
    }

    private static void UpgradeImage(TestNamespace ns, string program)
    {
        string values = $"server.updatePartition=99,global.image={ns.Cluster.OtherConsulImage}";
        new Helm(ns, program).Run($"upgrade consul {HelmRelease.Chart} --reuse-values --set {values}");
    }

    private static void AddAgents(TestNamespace ns)
    {
        string manifest = $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata:
              name: consul-client
              labels: &labels { app: consul, chart: consul-helm, release: consul, component: client, hasDNS: "true" }
            spec:
              selector: { matchLabels: *labels }
              template:
                metadata: { labels: *labels }
                spec:
                  terminationGracePeriodSeconds: 0
                  containers:
                    - name: consul
                      image: "{{ns.Cluster.ConsulImage}}"
                      args: [agent, -client=0.0.0.0, -retry-join=consul-server]
                      ports: [{ name: dns-udp, containerPort: 8600, protocol: UDP }]
            """;
        var kubectl = new Kubectl(ns);
        kubectl.Run("create -f -", manifest);
        kubectl.Run("rollout status daemonset consul-client");
    }

    private static string[] ReadEndpoints(TestNamespace ns, string service)
    {
        string names = new Kubectl(ns).Run(
            $"get endpointslices -l kubernetes.io/service-name={service} -o jsonpath={{..targetRef.name}}"
        );
        return [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order()];
    }

    private static string DescribeServices(TestNamespace ns) =>
        new Kubectl(ns).Run("get services -o jsonpath={..selector}{..annotations}{..manager}{..f:selector}");
}
