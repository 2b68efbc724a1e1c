using System.Management.Automation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>Situations from public bug reports in which a server cannot reach its node or its volume.</summary>
public sealed class StrandedServerScenario
{
    // hashicorp/consul#11083. The deletion stands for the eviction.
    [Scenario(ClusterKind.Sandbox)]
    public void Stopped_node_comes_first(ClusterKind cluster)
    {
        // Only a sandbox can stop a node.
        using var set = new BrokenSet(TestCluster.NewSandbox(), cluster == ClusterKind.Real ? "node-again" : "node");
        string server = set.Shell.LastFollower();
        string node = set.Shell.Servers()[server].Text("Node");
        set.Ns.Api.StopNode(node);
        set.Ns.Api.Delete("pods", server);

        PSObject finding = set.WaitForCause("NodeNotReady", "node-stopped", asAdmin: true);

        Assert.Matches($"^{server} runs on the node {node}, .*out-of-service", finding.Text("Detail"));
        set.AssertFails("Wait-ConsulPetSet consul -TimeoutSeconds 40", "WaitTimedOut", $"node {node}");
        set.Ns.Api.StartNode(node);
        set.AssertHealthy();
    }

    // rancher/rke2#3913
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Volume_on_a_deleted_node_is_replaced(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "affinity");
        set.Ns.Api.Patch(
            "persistentvolumes",
            set.Ns.Api.Get("persistentvolumeclaims", "data-consul-2").At("spec.volumeName").GetString()!,
            """
            {"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[
              {"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"In","values":["gone"]}]}]}}}}
            """
        );
        set.Ns.Api.Delete("pods", "consul-2");

        PSObject finding = set.WaitForCause("VolumeOnOtherNode", "volume-on-deleted-node", until: static found =>
            found.Text("Fix").Length > 0
        );

        Assert.Contains(
            "A restart does not fix this",
            string.Concat(set.Shell.Run("Restart-ConsulPetSet consul @kube -WhatIf").Warnings),
            StringComparison.Ordinal
        );
        Assert.StartsWith("Reset-ConsulPet consul-2 ", finding.Text("Fix"), StringComparison.Ordinal);
        set.Shell.Ok(finding.Text("Fix"));
        set.AssertHealthy();
    }

    // hashicorp/consul-k8s#2475
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void Creation_on_volumes_of_root_ends_with_the_error_of_Consul(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "readonly", null);
        string[] folders =
        [
            .. set.Servers.Select(server => Directory.CreateDirectory(Path.Combine(set.Ns.Folder, server)).FullName),
        ];
        foreach ((string server, string folder) in set.Servers.Zip(folders))
        {
            set.Ns.Api.Create(
                $$"""
                apiVersion: v1
                kind: PersistentVolume
                metadata:
                  name: {{set.Ns.Name}}-{{server}}
                  ownerReferences: [{ apiVersion: v1, kind: Namespace, name: {{set.Ns.Name}}, uid: {{set.Ns.Api.Get("namespaces", set.Ns.Name).At(
                    "metadata.uid"
                )}} }]
                spec:
                  accessModes: [ReadWriteOnce]
                  capacity: { storage: 1Gi }
                  storageClassName: standard
                  hostPath: { path: {{folder}} }
                  claimRef: { namespace: {{set.Ns.Name}}, name: data-{{server}} }
                """
            );
        }

        set.AssertFails(
            "New-ConsulPetSet consul -Image $image -StorageSize 1Gi -Wait -TimeoutSeconds 3600",
            "WaitTimedOut",
            "permission denied"
        );
        set.WaitForCause("VolumeNotWritable", "volume-not-writable");

        Array.ForEach(folders, static folder => File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111));
        set.Create(string.Empty);
        set.AssertHealthy();
        set.Shell.Ok("Remove-ConsulPetSet consul @kube -Wait");
    }
}

public sealed class BlockedPortScenario
{
    // openservicemesh/osm#4531
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Blocked_Raft_port_is_named_and_nothing_advises_waiting(ClusterKind cluster)
    {
        const string Rule = "INPUT -p tcp --dport 8300 ! -i lo -j REJECT --reject-with tcp-reset";
        using var set = new BrokenSet(TestCluster.Get(cluster), "port");
        Array.ForEach(set.Servers, server => set.Ns.RunIptables(server, $"-A {Rule}"));

        Wait.Until(() => set.Shell.Leader().Length == 0, "the leader stays");
        set.AssertFails("Wait-ConsulPetSet consul -TimeoutSeconds 3600", "WaitTimedOut", "port 8300");
        set.WaitForCause("RaftPortBlocked", "raft-port-blocked");

        set.AssertFails("Repair-ConsulQuorum consul", "NoConsulLeader", "port 8300");
        set.AssertFails("Restart-ConsulPetSet consul", "NoConsulLeader", "port 8300");
        Array.ForEach(set.Servers, server => set.Ns.RunIptables(server, $"-D {Rule}"));
        set.AssertHealthy();
    }
}

public sealed class RenewedCertificateScenario
{
    // hashicorp/consul-helm#1046
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Renewed_certificate_is_loaded_by_the_fix_and_before_a_restart(ClusterKind cluster)
    {
        using var set = new BrokenSet(TestCluster.Get(cluster), "renewed", $"{ShortTimers} -Secure");
        LetExpire(set);
        Assert.Equal("CertificateExpired", set.Shell.Run("Restart-ConsulPetSet consul @kube").ErrorId);
        Store(set, TimeSpan.FromDays(90));
        PSObject first = set.Shell.Ok("Test-ConsulPetSet consul @kube").Output[0];
        Assert.Contains("The Secret has a newer certificate", first.Text("Detail"), StringComparison.Ordinal);
        set.Shell.Ok("Restart-ConsulPetSet consul @kube");
        set.AssertHealthy();

        // Kubernetes restarts a server without asking.
        LetExpire(set);
        Store(set, TimeSpan.FromDays(90));
        Dictionary<string, string> before = set.Ns.Api.PodUids();
        set.Ns.Api.Delete("pods", set.Shell.LastFollower());
        Wait.Until(() => set.Ns.ReplacedPods(before).Any(), "the server does not stop");
        set.Shell.Ok(set.WaitForCause("CertificateExpired", "certificate-not-loaded").Text("Fix"));
        set.AssertHealthy();
    }

    // The kubelet needs up to 90 seconds to update the files.
    private static void LetExpire(BrokenSet set)
    {
        var validity = TimeSpan.FromSeconds(120);
        Store(set, validity);
        DateTimeOffset expiry = DateTimeOffset.UtcNow + validity;
        set.Shell.Ok("Update-ConsulServerCertificate consul @kube");
        Wait.Until(() => DateTimeOffset.UtcNow > expiry, "the certificate does not expire");
        Assert.Equal(string.Empty, set.Shell.WaitForCheck("Certificates", "Failed").Text("Fix"));
    }

    // Writes the Secret as cert-manager does.
    private static void Store(BrokenSet set, TimeSpan validity)
    {
        using var ca = X509Certificate2.CreateFromPem(
            set.Ns.Api.Secret("consul-ca", "ca.crt"),
            set.Ns.Api.Secret("consul-ca", "ca.key")
        );
        using var used = X509Certificate2.CreateFromPem(set.Ns.Api.Secret("consul-server-secrets", "tls.crt"));
        var request = new CertificateRequest(used.SubjectName, used.PublicKey, HashAlgorithmName.SHA256);
        used.Extensions.ToList().ForEach(request.CertificateExtensions.Add);
        using X509Certificate2 issued = request.Create(
            ca,
            used.NotBefore,
            DateTimeOffset.UtcNow + validity,
            RandomNumberGenerator.GetBytes(8)
        );
        string encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(issued.ExportCertificatePem()));
        set.Ns.Api.Patch(
            "secrets",
            "consul-server-secrets",
            $$$"""{"metadata":{"annotations":{"cert-manager.io/certificate-name":"consul"}},"data":{"tls.crt":"{{{encoded}}}"}}"""
        );
    }
}
