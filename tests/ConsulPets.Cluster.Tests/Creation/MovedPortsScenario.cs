namespace ConsulPets.Cluster.Tests;

public sealed class MovedPortsScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Service_answers_DNS_queries_on_the_port_of_the_settings(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ports");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap(
            "consul",
            "-WarningAction Stop -ServerConfig @{ bind_addr = '0.0.0.0'; ports = @{ dns = 8653; serf_wan = 8303 } }"
        );
        AssertWorks();
        Wait.Until(
            () =>
                ns.Api.GetConsul("consul-0", "agent/members?wan=1")
                    .EnumerateArray()
                    .Count(static member => member.At("Port").GetInt32() == 8303) == 3,
            "the servers do not form the WAN pool"
        );

        shell.Ok("Update-ConsulPetSet consul @kube -WarningAction Stop -ServerConfig @{ ports = @{ dns = 8654 } }");
        AssertWorks();

        void AssertWorks()
        {
            string service = ns.Api.Get("services", "consul-client").At("spec.clusterIP").GetString()!;
            string address = shell.Servers()["consul-1"].Text("PodIP");
            Wait.Until(
                () =>
                    ns
                        .Api.Run("consul-0", "sh", "-c", $"nslookup consul-1.node.consul {service} 2>&1; true")
                        .Contains(address, StringComparison.Ordinal),
                "the Service does not answer"
            );
            shell.None("Compare-ConsulPetSet consul @kube");
        }
    }
}
