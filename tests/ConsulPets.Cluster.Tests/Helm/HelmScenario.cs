using System.Management.Automation;
using System.Net;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Servers that HashiCorp's Helm chart installed with TLS, ACLs, and gossip encryption, without an import.
/// </summary>
public sealed class HelmScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Sandbox, NeedsHelm = true)]
    public void Keys_of_a_Helm_release_are_rotated_and_its_next_upgrade_keeps_them(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "helm");
        using Shell shell = ns.OperatorShell();
        var release = new HelmRelease(ns, isSecured: true);
        release.Install(shell);
        AssertReaderNeedsCredentials(ns);
        shell.AssertApiWorks();

        Dictionary<string, string> uids = ns.Api.PodUids();
        string generation = Generation(ns);
        string gossipKey = ns.Api.Secret("consul-gossip-encryption-key", "key");
        string issuer = Issuer(shell);
        using var writer = new SteadyWriter(ns, HelmRelease.Servers);
        shell.Ok("Update-ConsulGossipKey consul-server @kube");
        Assert.Equal("CAHasClients", shell.Run("Update-ConsulCA consul-server @kube").ErrorId);
        List<string> killed =
        [
            .. KilledProcess.RunToEnd(ns, "Update-ConsulCA consul-server -TrustOnly", "Trust"),
            .. KilledProcess.RunToEnd(ns, "Update-ConsulCA consul-server", "Complete"),
        ];
        output.WriteLine($"killed after {string.Join(", ", killed)}");
        Assert.Equal(
            [
                "Save",
                "Trust",
                "Reload",
                "Promote",
                "CertificateIssue",
                "CertificateReload",
                "CertificateFinish",
                "Drop",
                "Complete",
            ],
            killed.Distinct()
        );
        output.WriteLine($"{writer.AssertNothingLost()} writes, longest gap {writer.LongestGap.TotalSeconds:0.0} s");

        string newKey = ns.Api.Secret("consul-gossip-encryption-key", "key");
        Assert.NotEqual(gossipKey, newKey);
        Assert.NotEqual(issuer, Issuer(shell));
        release.Upgrade();
        Assert.Equal(generation, Generation(ns));
        Assert.Equal(uids, ns.Api.PodUids());

        // A restarted server has the certificate of the upgrade, and the new gossip key.
        shell.Ok("Restart-ConsulPet consul-server-2 @kube -Wait");
        Assert.Equal(3, shell.Ok("Get-ConsulRaftPeer -PetSet consul-server @kube").Output.Count);
        Assert.Equal(newKey, ns.Api.Secret("consul-gossip-encryption-key", "key"));
        ShellResult refused = shell.Run(
            "Update-ConsulPetSet consul-server @kube -ServerConfig @{ log_level = 'DEBUG' }"
        );
        Assert.Equal("ServerConfigNotManaged", refused.ErrorId);
        Assert.Contains(
            "extraConfig: |\n    {\n      \"performance\"",
            refused.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    private static void AssertReaderNeedsCredentials(TestNamespace ns)
    {
        using Shell reader = ns.ReaderShell();
        const string Connect = "Connect-ConsulPetSet consul-server @kube -Via PortForward -Token $token";
        ShellResult denied = reader.Run("Get-ConsulRaftPeer -PetSet consul-server @kube");
        Assert.Equal("ConsulPermissionDenied", denied.ErrorId);
        Assert.Contains("'consul-bootstrap-acl-token'", $"{denied.Errors[0]}", StringComparison.Ordinal);
        reader.Set("token", new NetworkCredential(string.Empty, ns.Api.ConsulToken(HelmRelease.Set)).SecurePassword);
        Assert.Equal(3, reader.Ok("Get-ConsulRaftPeer -PetSet consul-server @kube -Token $token").Output.Count);

        denied = reader.Run(Connect);
        Assert.Equal("KubernetesForbidden", denied.ErrorId);
        Assert.Contains("-CACertificate", denied.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        string file = Path.Combine(ns.Folder, "ca.pem");
        File.WriteAllText(file, ns.Api.Secret("consul-ca-cert", "tls.crt"));
        reader.Ok($"{Connect} -CACertificate '{file}'");
        Assert.Equal(3, reader.Ok("Get-ConsulMember").Output.Count);
        Wait.Until(
            () => reader.One("Test-ConsulPetSet -Quiet").BaseObject is true,
            () => reader.Show("Test-ConsulPetSet")
        );
    }

    private static string Issuer(Shell shell) =>
        Assert.Single(
            shell
                .Ok("Get-ConsulServerCertificate consul-server @kube")
                .Output.Select(static found => found.Text("Issuer"))
                .Distinct()
        );

    private static string Generation(TestNamespace ns) =>
        ns.Api.Get("statefulsets", HelmRelease.Set).At("metadata.generation").GetRawText();
}
