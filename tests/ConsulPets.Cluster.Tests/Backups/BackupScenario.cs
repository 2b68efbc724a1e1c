using System.Management.Automation;
using System.Text;

namespace ConsulPets.Cluster.Tests;

public sealed class BackupScenario
{
    // Instead of a snapshot of the set, this consul command saves one that is intact, but that no server can restore.
    private const string NewerConsul = """
        #!/bin/sh
        if [ "$1 $2" = "snapshot save" ]; then exec cp /newer/snapshot.snap "$3"; fi
        exec /bin/consul "$@"
        """;

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Last_backup_from_before_a_loss_stays_after_many_new_writes(ClusterKind cluster)
    {
        const string Backup = "Enable-ConsulBackup consul @kube -Keep 1 -StorageSize 1Gi -RunNow";
        using var ns = new TestNamespace(cluster, "emptied");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        string good = shell.One(Backup).Text("Name");
        ns.Api.Delete("persistentvolumeclaims", "data-consul-0");
        ns.Api.KillPods("consul-0");
        shell.Ok("Wait-ConsulPetSet consul @kube");
        shell.Ok("1..200 | ForEach-Object { Set-ConsulKey heartbeat $_ @kube }");

        shell.Ok(Backup);
        string newest = shell.One(Backup).Text("Name");

        Assert.All([string.Empty, "-FromVolume"], source =>
            Assert.Equal(
                [(newest, "False"), (good, "True")],
                shell
                    .Ok($"Get-ConsulBackup consul @kube {source}")
                    .Output.Select(static backup => (backup.Text("Name"), backup.Text("IsLastBeforeLoss")))
            )
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Tested_backups_of_secured_servers_are_kept_in_the_requested_number(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "backup");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure -Replicas 1 {ShortTimers}");
        Assert.Equal(
            "True",
            shell.One("Enable-ConsulBackup consul @kube -Keep 1 -StorageSize 1Gi -RunNow").Text("IsTested")
        );
        string[] newest = [shell.One("Enable-ConsulBackup consul @kube -RunNow").Text("Name")];
        Assert.Equal(newest, Names(shell));
        Assert.Equal("Passed", Check(shell));

        UseNewerConsul(ns);
        ShellResult failed = shell.Run("Enable-ConsulBackup consul @kube -RunNow");
        Assert.Equal("BackupRunFailed", failed.ErrorId);
        Assert.Contains("Unrecognized msg type", failed.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Equal(newest, Names(shell));
        Assert.Single(shell.Ok("Get-ConsulBackup consul @kube | Where-Object -not IsTested").Output);
        Assert.Equal("Warning", Check(shell));

        // The stored backups survive the set, and the Pods that list them.
        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes -Wait");
        ns.Api.KillPods(ns.Api.Names("pods"));
        Assert.Contains(
            "-FromVolume",
            Assert.Single(shell.Ok("Get-ConsulBackup consul @kube").Warnings),
            StringComparison.Ordinal
        );
        PSObject saved = shell.One(
            "Get-ConsulBackup consul @kube -FromVolume | Where-Object IsTested | "
                + $"Save-ConsulSnapshot -Path '{ns.Folder}'"
        );
        Assert.Equal(("True", newest[0]), (saved.Text("IsValid"), Path.GetFileName(saved.Text("Path"))));
        File.Delete(saved.Text("Path"));
        shell.Ok("Disable-ConsulBackup consul @kube -PurgeVolumes");
        Assert.Empty(ns.Api.Names("cronjobs", "persistentvolumeclaims"));
    }

    private static string[] Names(Shell shell) =>
        [
            .. shell
                .Ok("Get-ConsulBackup consul @kube | Where-Object IsTested")
                .Output.Select(static backup => backup.Text("Name")),
        ];

    private static string Check(Shell shell) =>
        shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Text("Result");

    // In MessagePack: the header { LastIndex: 55 }, the record type 60, and an empty record.
    private static byte[] SnapshotWithUnknownRecord() =>
        CraftedSnapshot.Create([0x81, 0xA9, .. "LastIndex"u8, 55, 60, 0x80]);

    private static void UseNewerConsul(TestNamespace ns)
    {
        string snapshot = Convert.ToBase64String(SnapshotWithUnknownRecord());
        string script = Convert.ToBase64String(Encoding.UTF8.GetBytes(NewerConsul));
        ns.Api.Create(
            $$"""
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: newer }
            binaryData: { snapshot.snap: {{snapshot}}, consul: {{script}} }
            """
        );
        ns.Api.Patch(
            "cronjobs",
            "consul-backup",
            """
            {"spec":{"jobTemplate":{"spec":{"template":{"spec":{
              "volumes":[{"name":"newer","configMap":{"name":"newer","defaultMode":493}}],
              "containers":[{"name":"backup","volumeMounts":[
                {"name":"newer","mountPath":"/newer"},
                {"name":"newer","mountPath":"/usr/local/bin/consul","subPath":"consul"}]}]}}}}}}
            """
        );
    }
}
