using System.Text.Json;

namespace ConsulPets.Cluster.Tests.Diagnostics;

public sealed class DeepGateScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void New_secure_set_passes_and_the_gate_fails_if_a_check_cannot_run(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "deep", $"-Secure -Replicas 1 {ShortTimers}");
        using Shell reader = set.Ns.ReaderShell();

        set.AssertApplications("Passed: .*consul-client:8501.*NXDOMAIN.*New-ConsulToken -For Dns");

        Assert.Matches(
            "did not pass: .*Applications",
            reader.Run("Assert-ConsulPetSet consul @kube -Deep -Except Consul").Errors[0].Exception.Message
        );
        Assert.Matches(
            "did not pass: .*ColdStart",
            reader.Run("Assert-ConsulPetSet consul @kube -ColdStart -Except Consul").Errors[0].Exception.Message
        );
        Wait.Until(() => set.Ns.Api.Names("pods") is ["consul-0"], "a Pod of the check is left");
    }
}

public sealed class ApplicationsScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Each_fault_between_an_application_and_the_servers_is_named(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "apps", $"-Tls -Replicas 1 {ShortTimers}");
        ClusterApi api = set.Ns.Api;

        api.Patch("services", "consul-client", """{"spec":{"selector":{"old":"label"}}}""");
        set.AssertApplications("Failed: .*selects no server");

        api.Patch(
            "services",
            "consul-client",
            """{"spec":{"selector":{"old":null},"ports":[{"name":"https","port":8501,"targetPort":8500}]}}"""
        );
        set.AssertApplications("Failed: .*leads to port 8500");

        api.Delete("services", "consul-client");
        set.Shell.Ok(set.AssertApplications("Failed: .*does not exist").Text("Fix"));
        set.AssertApplications("Passed: .*consul-client:8501. DNS answers");

        JsonElement published = api.Get("configmaps", "consul-ca").At("data");
        api.Patch("configmaps", "consul-ca", """{"data":{"ca.crt":null}}""");
        set.AssertApplications("Failed: .*'consul-ca' is missing");
        api.Patch("configmaps", "consul-ca", $$"""{"data":{{published}}}""");

        string policy = Path.Combine(set.Ns.Folder, "policy.yaml");
        File.WriteAllText(
            policy,
            "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: { name: deny }\nspec: { podSelector: {} }"
        );
        new Kubectl(set.Ns).Run($"create --filename={policy}");
        set.Ns.RunIptables("consul-0", "-I INPUT -p udp --dport 8600 -j DROP");
        set.AssertApplications("Unknown: A DNS query.*NetworkPolicy 'deny'");
    }
}
