using System.Management.Automation;
using System.Security.Cryptography;

namespace ConsulPets.Cluster.Tests;

public sealed class DestinationScenario
{
    private const string Run = "Enable-ConsulBackup consul @kube -RunNow";
    private const string Servers = $"-Replicas 1 {ShortTimers}";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Only_old_backups_of_the_same_volume_and_data_are_deleted(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "series");
        using Shell shell = Start(ns, store);
        const string First =
            $"{Run} -StorageSize 1Gi -Destination safe:consul -DestinationSecret backups -KeepRemote 1";
        shell.Ok(First);
        List<string> kept = [shell.One(Run).Text("Name")];
        Assert.Equal(kept, Uploaded(store, "safe:consul"));

        // An empty volume.
        shell.Ok("Disable-ConsulBackup consul @kube -PurgeVolumes");
        kept.Add(shell.One(First).Text("Name"));
        Assert.Equal(kept, Uploaded(store, "safe:consul"));

        // Empty servers.
        ns.LoseVolumes("consul-0");
        shell.WaitUntilStable();
        kept.Add(shell.One(Run).Text("Name"));
        Assert.Equal(kept, Uploaded(store, "safe:consul"));

        // A new set with the same name and the old volume of backups. Its index is higher than that of the last backup.
        shell.Ok("Remove-ConsulPetSet consul @kube -PurgeVolumes -Wait");
        shell.Bootstrap("consul", Servers);
        Array.ForEach([.. Enumerable.Range(0, 100)], number => ns.Api.PutKey("consul-0", $"new/{number}"));
        kept.Add(shell.One(Run).Text("Name"));
        ShellResult list = shell.Ok("Get-ConsulBackup @kube -Destination safe:consul");
        Assert.Equal(kept, list.Output.Select(static backup => backup.Text("Name")).Reverse());
        Assert.Contains("4 series", Assert.Single(list.Warnings), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Uploads_work_without_the_right_to_delete_and_lose_nothing_if_they_are_cut_off(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "upload");
        using Shell shell = Start(ns, store);
        ns.Api.PutKey("consul-0", "large", Convert.ToBase64String(RandomNumberGenerator.GetBytes(200_000)));
        ns.Api.CreateAccount("uploader");
        ShellResult first = shell.Ok(
            $"{Run} -StorageSize 1Gi -Destination s3:backups/locked -DestinationSecret backups -KeepRemote 1 "
                + "-ServiceAccount uploader -AllowUnencrypted"
        );
        Assert.Contains("cannot delete", Assert.Single(first.Warnings), StringComparison.Ordinal);
        string[] uploaded = [first.Output[0].Text("Name"), shell.One(Run).Text("Name")];
        Assert.Equal(uploaded, Uploaded(store, "s3:backups/locked"));

        store.DisconnectAfterBytes = 50_000;
        ShellResult failed = shell.Run(Run);
        Assert.Equal("BackupRunFailed", failed.ErrorId);
        Assert.Contains(
            "Cannot write to s3:backups/locked",
            failed.Errors[0].Exception.Message,
            StringComparison.Ordinal
        );
        Assert.Equal("Failed", Check(shell));
        Assert.Equal(uploaded, Uploaded(store, "s3:backups/locked"));

        // The Job tries twice.
        Assert.Equal(4, shell.Ok("Get-ConsulBackup consul @kube | Where-Object IsTested").Output.Count);

        // The CronJob is then the same as one that never had a destination.
        shell.Ok($"{Run} -Destination ''");
        Assert.Equal("Passed", Check(shell));
        string spec = ns.Api.Get("cronjobs", "consul-backup").At("spec").GetRawText();
        shell.Ok("Disable-ConsulBackup consul @kube -PurgeVolumes; Enable-ConsulBackup consul @kube -StorageSize 1Gi");
        Assert.Equal(ns.Api.Get("cronjobs", "consul-backup").At("spec").GetRawText(), spec);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsS3 = true)]
    public void Uploaded_backups_work_like_stored_ones_unless_they_are_damaged(ClusterKind cluster)
    {
        using var store = new ObjectStore();
        using var ns = new TestNamespace(cluster, "remote");
        using Shell shell = Start(ns, store);
        ns.Api.PutKey("consul-0", "story", "saved");
        shell.Ok($"{Run} -StorageSize 1Gi -Destination safe:consul -DestinationSecret backups");
        PSObject backup = shell.One("Get-ConsulBackup consul @kube -Destination safe:consul");
        shell.Set("backup", backup);
        Assert.Equal("True", shell.One("$backup | Test-ConsulSnapshot").Text("IsValid"));
        Assert.Equal("saved", shell.One("$backup | Get-ConsulSnapshotKey -Key story").Text("Value"));
        ns.Api.PutKey("consul-0", "story", "changed");
        shell.Ok($"$backup | Restore-ConsulSnapshot -PreviousPath '{ns.Folder}'");
        Assert.Equal("saved", ns.Consul("consul-0", "kv", "get", "story"));

        store.CreateSecret(ns, "wrong", otherPassword: ObjectStore.NewSecret());
        ShellResult hidden = shell.Ok("Get-ConsulBackup @kube -Destination safe:consul -DestinationSecret wrong");
        Assert.Empty(hidden.Output);
        Assert.Contains("wrong password", Assert.Single(hidden.Warnings), StringComparison.Ordinal);
        Assert.Equal(
            "DestinationNotUsable",
            shell.Run("Get-ConsulBackup @kube -Destination s3:missing -DestinationSecret backups").ErrorId
        );
        Assert.Equal(
            "DestinationNotUsable",
            shell.Run("Get-ConsulBackup @kube -Destination safe:consul -UploadImage localhost/none:1").ErrorId
        );

        // First the snapshot is damaged, then its encrypted form, and then the object is gone.
        string path = $"safe:consul/{backup.Text("Series")}/{backup.Text("Name")}";
        store.Damage(path);
        AssertNotSaved("SnapshotInvalid", "Use an older one");
        store.Rclone("delete", "--include=*.yaml", "safe:consul");
        store.Damage($"s3:backups/{store.Rclone("lsf", "--recursive", "--files-only", "s3:backups")}");
        AssertNotSaved("DestinationNotUsable", "Use an older one");
        store.Rclone("deletefile", path);
        AssertNotSaved("DestinationNotUsable", "does not exist");

        void AssertNotSaved(string errorId, string text)
        {
            string file = Path.Combine(ns.Folder, "damaged.snap");
            ShellResult result = shell.Run($"$backup | Save-ConsulSnapshot -Path '{file}'");
            Assert.Contains(
                text,
                $"{result.Errors[0].Exception.Message} {result.Errors[0].ErrorDetails?.RecommendedAction}",
                StringComparison.Ordinal
            );
            Assert.Equal((errorId, false), (result.ErrorId, File.Exists(file)));
        }
    }

    internal static Shell Start(TestNamespace ns, ObjectStore store)
    {
        store.Start(ns);
        store.CreateSecret(ns, "backups");
        Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", Servers);
        return shell;
    }

    private static string Check(Shell shell) =>
        shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Backups").Text("Result");

    // The oldest is first.
    private static IEnumerable<string> Uploaded(ObjectStore store, string destination) =>
        store
            .Rclone("lsf", "--recursive", "--files-only", "--include=*.snap", destination)
            .Split('\n')
            .Select(static path => path.Split('/')[^1])
            .Order();
}
