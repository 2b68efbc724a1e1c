using System.Management.Automation;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class CredentialPluginScenario
{
    [SandboxFact]
    public void Restart_of_five_servers_outlasts_client_certificates_for_one_minute()
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "plugin");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", $"-Replicas 5 {ShortTimers}");
        Dictionary<string, PSObject> before = shell.Servers();
        Write("ca.pem", ns.Cluster.CaCertificate);
        string plugin = Write(
            "plugin",
            $"""
            cd '{ns.Folder}'
            sed -n 's/^ *token:/Authorization: Bearer/p' '{ns.Cluster.AdminKubeConfig}' |
              curl -fsS --noproxy '*' --cacert ca.pem -H @- -X POST -w '\n' \
                '{ns.Cluster.Server}sandbox/credentials?user=system:serviceaccount:{ns.Name}:{TestNamespace.Account}' | tee -a issued
            """
        );
        using Shell renewing = ns.NewShell(
            ns.WriteKubeConfig(
                "renewing",
                $"{{ exec: {{ apiVersion: client.authentication.k8s.io/v1, command: sh, args: ['{plugin}'] }} }}"
            )
        );
        renewing.Ok("Connect-ConsulPetSet consul @kube -Via PortForward");

        // This session keeps the first certificate and its connection.
        var first = JsonElement.Parse(File.ReadLines(Path.Combine(ns.Folder, "issued")).First());
        Write("first.pem", $"{first.At("status.clientCertificateData")}\n{first.At("status.clientKeyData")}");
        using Shell keeping = ns.NewShell(
            ns.WriteKubeConfig("keeping", "{ client-certificate: first.pem, client-key: first.pem }")
        );
        keeping.Run("Get-ConsulPetSet consul @kube");

        // One restart can take less than a minute.
        do
        {
            Dictionary<string, string> uids = ns.Api.PodUids();
            renewing.Ok("Restart-ConsulPetSet consul @kube");
            Assert.Equal(5, ns.ReplacedPods(uids).Count());
        } while (DateTimeOffset.UtcNow <= first.At("status.expirationTimestamp").GetDateTimeOffset());

        Assert.Equal("ClientCertificateExpired", keeping.Run("Get-ConsulPetSet consul @kube").ErrorId);
        ns.AssertOperationDone(renewing, before);

        string Write(string name, string text)
        {
            string path = Path.Combine(ns.Folder, name);
            File.WriteAllText(path, text);
            return path;
        }
    }
}
