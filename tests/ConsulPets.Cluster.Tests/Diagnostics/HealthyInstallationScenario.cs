using System.Management.Automation;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests.Diagnostics;

/// <summary>Installations that use each part that a check judges. StatusChangeTests replays their responses.</summary>
public sealed class HealthyInstallationScenario(ITestOutputHelper output)
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsChart = true, NeedsConsul = "1.22")]
    public void Chart_with_gateways_and_agents_has_no_finding(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "healthy");
        using var chart = new ChartMesh(ns, output);
        chart.Install("--set=client.enabled=true");
        new Kubectl(ns).Run("rollout status daemonset");

        new FindingSteps(ns, chart.Shell, output).WaitForCure("Test-ConsulPetSet consul-server -Deep");

        ApiRecorder.Record(
            ns,
            "consul-server",
            "chart",
            "Test-ConsulPetSet consul-server",
            "Test-ConsulPetSet consul-server -Deep",
            "Test-ConsulService web",
            "Test-ConsulService api -From web",
            "Test-ConsulService *",
            "Get-ConsulService",
            "Get-ConsulService web -Instance"
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsul = "1.15")]
    public void Secondary_datacenter_with_a_peering_and_backups_has_no_finding(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "healthy");
        using Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary
            {
                ["*-Consul*:KubeConfig"] = ns.KubeConfig,
                ["New-ConsulPetSet:Image"] = ns.Cluster.ConsulImage,
            }
        );
        Dictionary<string, string> runbook = RunbookScenario.NamedBlocks("federation.md");
        shell.Ok(runbook["primary"]);
        shell.Ok(runbook["secondary"]);
        shell.Ok("New-ConsulPetSet peer -Datacenter peer -Insecure -Replicas 1 -Wait");

        // A server gets its certificate for peers some seconds after the first election.
        string address = $"https://{ns.Api.Get("pods", "peer-0").At("status.podIP")}:8503";
        string handshake =
            $"curl -sk --max-time 3 --output /dev/null --write-out '%{{time_appconnect}}' {address} || true";
        Wait.Until(
            () => ns.Api.Run("peer-0", "sh", "-c", handshake).Trim() != "0.000000",
            "the peer has no certificate"
        );
        shell.Ok(
            """
            $token = Invoke-ConsulApi peering/token peer -Method Post -Body @{ PeerName = 'west' }
            $peering = @{ PeerName = 'peer'; PeeringToken = $token.PeeringToken }
            Invoke-ConsulApi peering/establish west -Method Post -Body $peering
            Enable-ConsulBackup west -Schedule '* * * * *' -StorageSize 1Gi
            """
        );
        Wait.Until(
            () => new Kubectl(ns).Run("get cronjob west-backup -o jsonpath={.status.lastSuccessfulTime}").Length > 0,
            "no scheduled backup succeeds"
        );
        shell.Ok($"Enable-ConsulBackup west -Schedule '0 {DateTime.UtcNow.AddHours(12).Hour} * * *'");

        new FindingSteps(ns, shell, output).WaitForCure("Test-ConsulPetSet west");
        foreach (string check in (string[])["Wan", "Peerings", "Backups"])
        {
            shell.WaitForCheck(check, "Passed", "west");
        }

        ApiRecorder.Record(ns, "west", "secured", "Test-ConsulPetSet west", "Test-ConsulPetSet west -Deep");
    }
}
