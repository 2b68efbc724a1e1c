using System.Management.Automation;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>Applications that register themselves. Each test follows the advice until the service works.</summary>
public sealed class ApplicationFaultScenario(ITestOutputHelper output)
{
    // hashicorp/vault#8852
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Application_needs_an_agent_and_registers_again_after_its_replacement(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "no-agent");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        var steps = new FindingSteps(ns, shell, output);
        var kubectl = new Kubectl(ns);
        string testService = $"Test-ConsulService {ns.Name}";
        steps.Run("New-ConsulPetSet consul -Image $image -Replicas 1 -Wait");
        kubectl.Run("apply -f -", CreateApplication(ns, "127.0.0.1"));

        steps.WaitForFirst(testService, "^Pod: Failed: .*127.0.0.1:8500.*this Pod.*no agent.*Run client agents");

        kubectl.Run("apply -f -", ReadAgentManifests(ns));
        kubectl.Run("apply -f -", CreateApplication(ns, "consul-agent"));
        steps.WaitForCure(testService);
        kubectl.Run("delete pod -l app=consul-agent");

        steps.WaitForFirst(testService, "^Registration: Failed: .*agent consul-agent-.* was replaced.*restart the Pod");

        kubectl.Run($"delete pod -l app={ns.Name}");
        steps.WaitForCure(testService);
    }

    // helm/charts#8917
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Agent_beside_an_application_needs_the_datacenter_of_the_servers(ClusterKind cluster)
    {
        const string Cause = "agent in the Pod .* is not a member. Set its 'datacenter' to 'east'.*wrong datacenter";
        using var ns = new TestNamespace(cluster, "other-dc");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        var steps = new FindingSteps(ns, shell, output);
        var kubectl = new Kubectl(ns);
        string testService = $"Test-ConsulService {ns.Name}";
        steps.Run("New-ConsulPetSet consul -Image $image -Replicas 1 -Datacenter east -Wait");
        kubectl.Run("apply -f -", CreateApplication(ns, "127.0.0.1", agentDatacenter: "dc1"));

        steps.WaitForFirst(testService, $"^Pod: Failed: .*{Cause}");
        steps.WaitForFirst("Test-ConsulPetSet consul", $"^Components: Warning: .*{Cause}");
        Assert.All([testService, "Test-ConsulPetSet consul"], command =>
            Assert.Single(steps.Run(command), static check => Regex.IsMatch($"{check}", "wrong datacenter"))
        );

        kubectl.Run("apply -f -", CreateApplication(ns, "127.0.0.1", agentDatacenter: "east"));
        steps.WaitForCure(testService);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Each_node_needs_its_agent(ClusterKind cluster)
    {
        const string Command = "command: [consul, agent,";
        const string FailingCommand = """
            command: [sh, -c, '[ $(NODE) != node-1 ] && exec "$@"; echo cannot bind; exit 1', sh, consul, agent,
            """;
        using var ns = new TestNamespace(cluster, "one-agent");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        var steps = new FindingSteps(ns, shell, output);
        var kubectl = new Kubectl(ns);
        steps.Run("New-ConsulPetSet consul -Image $image -Replicas 1 -Wait");
        string manifests = ReadAgentManifests(ns)
            .Replace("env: [", "env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }, ");
        kubectl.Run("apply -f -", manifests.Replace(Command, FailingCommand, StringComparison.Ordinal));

        steps.WaitForFirst("Test-ConsulPetSet consul", "^Components: Warning: .*2 of 3 Pods.*cannot bind");

        kubectl.Run("apply -f -", manifests);
        steps.WaitForCure("Test-ConsulPetSet consul");
    }

    // jhipster/generator-jhipster#29899
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Dead_instances_are_deregistered_at_their_own_servers(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ghosts");
        using Shell shell = ns.NewShell(ns.Cluster.AdminKubeConfig);
        var steps = new FindingSteps(ns, shell, output);
        steps.Run("New-ConsulPetSet consul -Image $image -Wait");
        string address = ns.Api.Get("pods", "consul-0").At("status.podIP").ToString();
        string network = address[..address.LastIndexOf('.')];
        var kubectl = new Kubectl(ns);
        kubectl.Run($"run mail --image={ns.Cluster.ConsulImage} --command -- sleep 600");
        kubectl.Run("wait pod mail --for=condition=Ready --timeout 5m");
        Register("consul-0", "mail-live", ns.Api.Get("pods", "mail").At("status.podIP").ToString(), "passing");
        Register("consul-1", "mail-a", $"{network}.253", "critical");
        Register("consul-2", "mail b;c", $"{network}.254", "critical");

        PSObject finding = steps.WaitForFirst(
            "Test-ConsulService mail",
            "^Registration: Warning: .*2 instances.*Only the server.*DeregisterCriticalServiceAfter"
        );

        shell.Paste(finding.Text("Fix"));
        steps.WaitForCure("Test-ConsulService mail");
        Assert.Equal(
            ["mail-live"],
            from server in Enumerable.Range(0, 3)
            from instance in ns.Api.GetConsul($"consul-{server}", "agent/services").EnumerateObject()
            select instance.Name
        );

        void Register(string server, string id, string host, string status) =>
            ns.Api.PutConsul(
                server,
                "agent/service/register",
                $$"""
                { "Name": "mail", "ID": "{{id}}", "Address": "{{host}}", "Port": 25,
                  "Check": { "TTL": "1h", "Status": "{{status}}" } }
                """
            );
    }

    private static string ReadAgentManifests(TestNamespace ns)
    {
        const string Runbook = "connect-applications.md";
        string manifests =
            RunbookScenario.Block(Runbook, "agent Service") + RunbookScenario.Block(Runbook, "open agents");
        return Regex.Replace(manifests, @"\S*hashicorp/consul:\S+", ns.Cluster.ConsulImage);
    }

    // The application needs Consul to start, and registers once. Its service has the name of the namespace,
    // because the command searches all namespaces for its Pods.
    private static string CreateApplication(TestNamespace ns, string host, string? agentDatacenter = null)
    {
        string agent = $$"""
            - { name: agent, image: "{{ns.Cluster.ConsulImage}}", command: [consul, agent, -data-dir=/tmp/data,
                        -retry-join=consul, -datacenter={{agentDatacenter}}, -hcl=disable_update_check=true] }
            """;
        return $$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: { name: vault }
            spec:
              strategy: { type: Recreate }
              selector: { matchLabels: { app: {{ns.Name}} } }
              template:
                metadata: { labels: { app: {{ns.Name}} } }
                spec:
                  terminationGracePeriodSeconds: 1
                  containers:
                    - name: vault
                      image: "{{ns.Cluster.ConsulImage}}"
                      ports: [{ containerPort: 8200 }]
                      readinessProbe: { tcpSocket: { port: 8200 }, periodSeconds: 2 }
                      command:
                        - sh
                        - -c
                        - |
                          export CONSUL_HTTP_ADDR={{host}}:8500
                          for attempt in $(seq 200); do
                            if error=$(consul kv put vault/probe 1 2>&1); then
                              consul services register -name={{ns.Name}} -address=$(hostname -i) -port=8200
                              exec timeout 900 httpd -f -p 8200
                            fi
                            echo "[WARN] storage is not usable: $error"
                            sleep 3
                          done
                    {{(agentDatacenter is null ? null : agent)}}
            """;
    }
}
