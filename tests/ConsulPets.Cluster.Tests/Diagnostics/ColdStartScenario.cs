using System.Management.Automation;
using System.Security.Cryptography;

namespace ConsulPets.Cluster.Tests.Diagnostics;

// Each scenario has a healthy set with a fault from a public report. -ColdStart warns, the deletion of all Pods proves
// it right, and the advice cures the set.

public sealed class OrderedStartScenario
{
    // hashicorp/consul-k8s#4443. The file stands for a probe that was added after the first start.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void First_Pod_waits_for_servers_that_start_after_it(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "ordered", parameters: null);
        var manifest = new PlainSet
        {
            Policy = "OrderedReady",
            Container =
                """readinessProbe: { periodSeconds: 2, timeoutSeconds: 20, exec: { command: [sh, -c, "[ ! -e /consul/data/strict ] || consul operator raft list-peers"] } }""",
        };
        set.Apply(manifest);
        set.WaitAndWriteKey();
        Array.ForEach(set.Servers, server => set.Ns.Api.Run(server, "touch", "/consul/data/strict"));
        set.AssertColdStart("OrderedReady");
        Assert.Equal("PetSetCheckFailed", set.Shell.Run("Assert-ConsulPetSet consul @kube -ColdStart").ErrorId);

        set.Ns.Api.KillPods(set.Servers);

        Assert.Contains(
            "podManagementPolicy: Parallel",
            set.WaitForCause("OrderedStart", "ordered-ready-deadlock").Text("Detail"),
            StringComparison.Ordinal
        );
        set.AssertFails("Wait-ConsulPetSet consul -TimeoutSeconds 3600", "WaitTimedOut", "OrderedReady");
        set.Replace(manifest with { Policy = "Parallel" });
        set.RunSuggestedFixes();
        set.AssertColdStart(null);
    }
}

public sealed class JoinNameScenario
{
    // hashicorp/consul-k8s#2354
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Name_for_another_cluster_domain_is_reported_and_a_repair_connects_the_servers(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "domain", parameters: null);
        set.Apply(new() { Arguments = "-retry-join=consul.$(NS).svc.other.invalid", Container = string.Empty });

        PSObject finding = set.WaitForCause("JoinFails", "join-name-does-not-resolve");

        Assert.Matches($"other.invalid' .* does not resolve.* consul.{set.Ns.Name}.svc", finding.Text("Detail"));
        set.Shell.Ok(finding.Text("Fix"));
        set.WaitAndWriteKey();
        set.AssertColdStart("does not resolve");
        if (Tier.IsAll)
        {
            set.Ns.Api.KillPods(set.Servers);
            set.WaitForCause("JoinFails", "join-name-after-a-cold-start");
            set.RunSuggestedFixes();
        }
    }
}

public sealed class OwnNameScenario
{
    // The Consul template of meta-soul/MetaSpore.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Servers_that_joined_only_themselves_are_connected(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "itself", parameters: null);
        string names = string.Join(
            ", ",
            set.Servers.Select(static server => $"-retry-join={server}.consul.$(NS).svc.cluster.local")
        );
        set.Apply(
            new()
            {
                Service = "type: ClusterIP",
                Arguments = names,
                Container = string.Empty,
            }
        );

        PSObject finding = set.WaitForCause("JoinFails", "joined-only-itself");

        Assert.Contains("clusterIP: None", finding.Text("Detail"), StringComparison.Ordinal);
        set.Shell.Ok(finding.Text("Fix"));
        set.WaitAndWriteKey();
        set.AssertColdStart("is not headless");
    }
}

public sealed class HiddenPodsScenario
{
    // bitnami/charts#7063
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Service_that_hides_unready_Pods_is_named_and_a_repair_connects_the_servers(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "hidden", ShortTimersWithoutLeaving);
        set.AssertColdStart(null);
        set.Ns.Api.Patch("services", "consul", """{"spec":{"publishNotReadyAddresses":false}}""");
        set.AssertColdStart("publishNotReadyAddresses");

        set.Ns.Api.KillPods(set.Servers);

        Assert.Matches(
            "Service 'consul'.*publishNotReadyAddresses",
            set.WaitForCause("JoinFails", "service-hides-unready-pods").Text("Detail")
        );
        Assert.All(set.Servers, server =>
            Assert.DoesNotContain("Keyring is empty", set.Ns.Api.Log(server), StringComparison.Ordinal)
        );
        set.RunSuggestedFixes();
    }
}

public sealed class LivenessScenario
{
    // hashicorp/consul#6188. One server at a time survives the probe, because it finds a leader at once.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true)]
    public void Probe_that_stops_servers_without_a_leader_is_named_and_the_corrected_template_is_rolled_out(
        ClusterKind cluster
    )
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "liveness", parameters: null);
        var manifest = new PlainSet();
        set.Apply(manifest);
        set.WaitAndWriteKey();
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            """
            {"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null},"template":{"spec":{"containers":[{"name":"consul","livenessProbe":
              {"exec":{"command":["sh","-c","curl -s 127.0.0.1:8500/v1/status/leader | grep -q 8300"]},"periodSeconds":1,"failureThreshold":1}}]}}}}
            """
        );
        set.AssertColdStart("liveness probe needs a leader");

        set.Ns.Api.KillPods(set.Servers);

        set.WaitForCause("Crash", "liveness-needs-leader", until: static found =>
            found.Text("Detail").Contains("liveness probe needs a leader", StringComparison.Ordinal)
        );
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"template":{"spec":{"containers":[{"name":"consul","livenessProbe":null}]}}}}"""
        );
        set.WaitForCause("Crash", "liveness-corrected", until: static found =>
            found.Text("Fix").Contains("-UnhealthyFirst", StringComparison.Ordinal)
        );
        set.RunSuggestedFixes();
    }
}

public sealed class RawGossipKeyScenario
{
    // hashicorp/consul-helm#287
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Key_that_is_encoded_once_too_few_names_its_Secret(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "raw-key", parameters: null);
        string key = Convert.ToBase64String([0xFF, .. RandomNumberGenerator.GetBytes(31)]);
        set.Ns.Api.Create(
            $"apiVersion: v1\nkind: Secret\nmetadata: {{ name: gossip }}\nstringData: {{ key: '{key}' }}"
        );
        set.Apply(
            new()
            {
                Arguments = "-retry-join=consul, -encrypt=$(KEY)",
                Variables = "{ name: KEY, valueFrom: { secretKeyRef: { name: gossip, key: key } } }",
            }
        );
        set.WaitAndWriteKey();
        set.Ns.Api.Patch("secrets", "gossip", $$$"""{"data":{"key":"{{{key}}}"}}""");
        set.AssertColdStart("'key' of the Secret 'gossip' is not a gossip key");

        set.Ns.Api.KillPods(set.Servers);

        Assert.Matches(
            "Secret 'gossip' is not a gossip key.*stringData",
            set.WaitForCause("PodCannotStart", "gossip-key-not-encoded").Text("Detail")
        );
        set.Ns.Api.Patch("secrets", "gossip", $$$"""{"stringData":{"key":"{{{key}}}"}}""");
        set.RunSuggestedFixes();
    }
}

public sealed class BrokenFilesScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Key_of_another_certificate_and_an_unknown_setting_stop_new_Pods(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "files", $"{ShortTimersWithoutLeaving} -Secure");
        set.AssertColdStart(null);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string settings = set
            .Ns.Api.Get("configmaps", "consul-server")
            .At("data")
            .GetProperty("server.json")
            .GetString()!;
        (string Resource, string Name, string Field, string Entry, string Good, string Bad, string Fault)[] faults =
        [
            (
                "secrets",
                "consul-server-secrets",
                "stringData",
                "tls.key",
                set.Ns.Api.Secret("consul-server-secrets", "tls.key"),
                other.ExportECPrivateKeyPem(),
                "is not the private key"
            ),
            (
                "configmaps",
                "consul-server",
                "data",
                "server.json",
                settings,
                $"{{\"log_levl\":1,{settings[1..]}",
                "log_levl"
            ),
        ];
        foreach (
            (string resource, string name, string field, string entry, string good, string bad, string fault) in faults
        )
        {
            Write(bad);
            set.AssertColdStart(fault);

            set.Ns.Api.KillPods(set.Servers);

            set.WaitForCause("Crash", $"changed-{resource}", until: found =>
                found.Text("Detail").Contains(fault, StringComparison.Ordinal)
            );
            set.WaitForBackOff(set.Servers);
            Write(good);
            set.RunSuggestedFixes();

            void Write(string text) =>
                set.Ns.Api.Patch(
                    resource,
                    name,
                    $$$"""{"{{{field}}}":{"{{{entry}}}":{{{System.Text.Json.JsonSerializer.Serialize(text)}}} }}"""
                );
        }
    }
}

public sealed class LostOnRestartScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Data_beside_the_volume_is_lost_and_a_missing_image_does_not_start(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "beside", parameters: null);
        set.Apply(new() { DataMount = "/var/lib/consul" });
        set.WaitAndWriteKey();
        set.AssertColdStart("/consul/data is not on a persistent volume");

        set.Ns.Api.KillPods(set.Servers);

        set.Shell.Ok("Wait-ConsulPetSet consul @kube");
        Assert.Equal(404, set.Ns.Api.ConsulStatus("consul-0", "kv/of-consul", string.Empty));
        set.Ns.Api.Patch(
            "statefulsets",
            "consul",
            $$$$$"""{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null},"template":{"spec":{"containers":[{"name":"consul","image":"{{{{{TestCluster.MissingImage}}}}}"}]}}}}"""
        );
        set.AssertColdStart("cannot use the image");
        set.Ns.Api.KillPods(set.Servers);
        set.WaitForCause("ImageMissing", "image-gone");
    }
}
