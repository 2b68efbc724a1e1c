using System.Text;

namespace ConsulPets.Cluster.Tests;

/// <summary>What the commands say about uploads is true.</summary>
public sealed class UploadReportScenario
{
    private const string Enable = "Enable-ConsulBackup consul @kube -StorageSize 1Gi";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Unencrypted_uploads_start_only_with_the_switch(ClusterKind cluster)
    {
        const string Plain = $"{Enable} -Destination s3:backups/plain -DestinationSecret backups";
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "encrypted");
        using Shell shell = DestinationScenario.Start(ns, store);

        Assert.Equal("BackupNotEncrypted", shell.Run(Plain).ErrorId);
        shell.Ok($"{Enable} -Destination safe:consul -DestinationSecret backups -RunNow");
        Assert.Equal("BackupNotEncrypted", shell.Run(Plain).ErrorId);
        Assert.Matches("'0 3 . . .'.*next run.*to safe:consul with encryption", Check(shell));

        // The Secret changes behind the CronJob.
        SetEntry(ns, "RCLONE_CONFIG_SAFE_TYPE", "alias");
        Assert.Equal("BackupNotEncrypted", shell.Run($"{Enable} -RunNow").ErrorId);

        Assert.Matches("Enabled backups.*without encryption", shell.Show($"{Plain} -AllowUnencrypted"));
        shell.Ok($"{Plain} -Keep 3");
        Assert.Contains("to s3:backups/plain without encryption", Check(shell), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Remote_that_ends_in_the_Pod_is_refused(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "local");
        using Shell shell = DestinationScenario.Start(ns, store);
        SetEntry(ns, "RCLONE_CONFIG_SAFE_REMOTE", "/tmp/production");

        ShellResult result = shell.Run($"{Enable} -Destination safe:consul -DestinationSecret backups");

        Assert.Equal("DestinationNotUsable", result.ErrorId);
        Assert.Contains("another Pod", result.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Empty(ns.Api.Names("cronjobs"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Error_names_the_entry_with_a_line_break(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "entry");
        using Shell shell = DestinationScenario.Start(ns, store);
        const string Entry = "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY";
        SetEntry(ns, Entry, $"{ns.Api.Secret("backups", Entry)}\n");

        Assert.All([Enable, "Get-ConsulBackup @kube"], command =>
            Assert.Contains(
                $"{Entry} ends with a line break",
                shell.Run($"{command} -Destination safe:consul -DestinationSecret backups").Errors[0].Exception.Message,
                StringComparison.Ordinal
            )
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Bucket_with_KMS_gets_each_backup_also_after_a_missed_upload(ClusterKind cluster)
    {
        using var store = new ObjectStore { HasKms = true };
        using var ns = new TestNamespace(cluster, "kms");
        using Shell shell = DestinationScenario.Start(ns, store);
        Assert.Matches(
            "Saved the backup consul-.* uploaded",
            shell.Show($"{Enable} -Destination s3:backups/kms -DestinationSecret backups -AllowUnencrypted -RunNow")
        );

        // The Job tries twice.
        store.DisconnectAfterBytes = 0;
        Assert.Equal("BackupRunFailed", shell.Run($"{Enable} -RunNow").ErrorId);
        Assert.Equal(["False", "False", "True"], Uploaded(shell, string.Empty));
        Assert.Equal(["False", "False", "True"], Uploaded(shell, "-FromVolume"));

        store.DisconnectAfterBytes = long.MaxValue;
        Assert.DoesNotContain("Enabled backups", shell.Show($"{Enable} -RunNow"), StringComparison.Ordinal);
        Assert.Equal(["True", "True", "True", "True"], Uploaded(shell, string.Empty));
        Assert.Equal(["True", "True", "True", "True"], Uploaded(shell, "-Destination s3:backups/kms"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Removal_names_the_copies_that_stay(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "stays");
        using Shell shell = DestinationScenario.Start(ns, store);
        shell.Ok($"{Enable} -Destination safe:consul -DestinationSecret backups");
        const string Remove = "Remove-ConsulPetSet consul @kube -PurgeVolumes";
        const string Stays = "remain.* the volume consul-backup and safe:consul";
        shell.Host.Answer = 2;

        shell.Ok($"{Remove} -Confirm");

        Assert.Matches(Stays, Assert.Single(shell.Host.Questions));
        Assert.Matches($"Removed .*{Stays}", shell.Show(Remove));
        Assert.Matches(
            "Disabled .*remain in safe:consul",
            shell.Show("Disable-ConsulBackup consul @kube -PurgeVolumes")
        );
    }

    private static string[] Uploaded(Shell shell, string parameters) =>
        [
            .. shell
                .Ok($"Get-ConsulBackup consul @kube {parameters}")
                .Output.Select(static backup => backup.Text("IsUploaded")),
        ];

    private static string Check(Shell shell) =>
        shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Text("Detail");

    private static void SetEntry(TestNamespace ns, string entry, string value) =>
        ns.Api.Patch(
            "secrets",
            "backups",
            $$$"""{"data":{"{{{entry}}}":"{{{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}}}"}}"""
        );
}
