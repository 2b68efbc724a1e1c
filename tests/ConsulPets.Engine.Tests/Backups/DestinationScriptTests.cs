using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using ConsulPets.Backups;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Engine.Tests.Backups;

/// <summary>Runs the script with the real rclone. The destination is a local folder.</summary>
[Trait(Tier.Trait, Tier.CI)]
public sealed class DestinationScriptTests : IDisposable
{
    private const string Key = "not-for-logs";

    private static readonly string? Rclone = Environment
        .GetEnvironmentVariable("CONSULPETS_TEST_S3")
        ?.Split(Path.PathSeparator)[^1];

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-upload-").FullName;
    private int day;

    private string Result => File.ReadAllLines($"{folder}/result")[^1];

    private string UploadedDays =>
        string.Concat(
            BackupReport
                .Parse(File.ReadAllText($"{folder}/result"), "consul")!
                .UploadedNames!.Select(static name => name[^14])
        );

    private string[] Objects =>
        [.. Directory.GetFiles($"{folder}/bucket", "*", SearchOption.AllDirectories).OrderBy(Path.GetFileName)];

    public void Dispose() => Directory.Delete(folder, recursive: true);

    // A run is the Raft index and a digit for each server. The result is the days that remain.
    [RcloneTheory]
    [InlineData("5:1 6:1 6:1", "3")]
    [InlineData("5:123 6:234 7:45", "3")]
    [InlineData("90:1 5:1 6:1", "1 3")]
    [InlineData("5:12 90:34 91:34", "1 3")]
    public void Last_backup_of_each_series_is_kept(string runs, string days)
    {
        foreach (string[] run in runs.Split(' ').Select(static run => run.Split(':')))
        {
            AddBackup(run[0], run[1]);
            Assert.Equal((0, "done"), (Run("upload").Code, Result));
        }

        Assert.Equal(days, string.Join(' ', Objects.Select(static path => path[^14])));
    }

    // The uploads of the second and the third day do not run.
    [RcloneTheory]
    [InlineData("5:1 6:1 7:1 8:1", 1)]
    [InlineData("5:1 6:1 2:1 3:1", 2)]
    public void Missed_uploads_are_made_up_in_their_series(string runs, int series)
    {
        foreach (string[] run in runs.Split(' ').Select(static run => run.Split(':')))
        {
            AddBackup(run[0], run[1]);
            Assert.True(day is 2 or 3 || Run("upload", setup: "KEEP_REMOTE=9").Code == 0);
        }

        Assert.Equal("1234", UploadedDays);
        Assert.Equal((4, series), (Objects.Length, Objects.DistinctBy(Path.GetDirectoryName).Count()));
    }

    [RcloneTheory]
    [InlineData("")]
    [InlineData("20260101-0a1b2c3d 5 11111111-1111-1111-1111-111111111111|\n")]
    public void First_upload_of_this_version_leaves_older_backups_and_continues_the_series(string state)
    {
        AddBackup("4");
        AddBackup("6");
        Run(
            "upload",
            setup: $"KEEP_REMOTE=9; printf '{state}' >{folder}/.upload-$(echo $DESTINATION | md5sum | cut -c 1-8)"
        );
        Assert.Equal("2", UploadedDays);
        Assert.Equal(state.Length > 0, Assert.Single(Objects).Contains("0a1b2c3d", StringComparison.Ordinal));
    }

    [RcloneTheory]
    [InlineData("store:consul")]
    public void Upload_that_has_vanished_fails_both_attempts_of_the_next_run(string destination)
    {
        AddBackup();
        Run("upload", destination);
        Directory.Delete($"{folder}/bucket", recursive: true);
        AddBackup();
        Assert.Equal(1, Run("upload", destination).Code);
        Assert.StartsWith(
            "failed: The previous upload consul-20260101T030000Z.snap is no longer in",
            Result,
            StringComparison.Ordinal
        );
        Assert.Equal("2", UploadedDays);
        Assert.Equal(1, Run("upload", destination).Code);
        AddBackup();
        Assert.Equal(0, Run("upload", destination).Code);
    }

    [RcloneTheory]
    [InlineData("safe:", "", 0)]
    [InlineData("short:", "", 0)]
    [InlineData("safe:", "RCLONE_CONFIG_SAFE_TYPE=alias", 1)]
    [InlineData("safe:", "RCLONE_CONFIG_SAFE_NO_DATA_ENCRYPTION=true", 1)]
    [InlineData("safe:", "RCLONE_CONFIG_SAFE_NO_DATA_ENCRYPTION= RCLONE_CRYPT_NO_DATA_ENCRYPTION=true", 1)]
    [InlineData("short:", "RCLONE_CONFIG_SHORT_REMOTE=store:", 1)]
    public void Nothing_is_uploaded_if_the_Secret_no_longer_encrypts(string destination, string change, int code)
    {
        const string Remotes =
            "export ENCRYPTED=true RCLONE_CONFIG_SAFE_TYPE=crypt RCLONE_CONFIG_SAFE_REMOTE=store: "
            + "RCLONE_CONFIG_SAFE_PASSWORD=$(rclone obscure x) RCLONE_CONFIG_SHORT_TYPE=alias "
            + "RCLONE_CONFIG_SHORT_REMOTE=safe:";
        AddBackup();
        Assert.Equal(
            (code, code == 0),
            (Run("upload", destination, $"{Remotes} {change}").Code, Directory.Exists($"{folder}/bucket"))
        );
    }

    [RcloneTheory]
    [InlineData("store:plain", "store:safe")]
    public void Backups_from_the_time_with_another_destination_are_not_made_up(string first, string second)
    {
        foreach (string destination in (string[])[first, second, first])
        {
            AddBackup();
            Run("upload", destination, "KEEP_REMOTE=9");
        }

        Assert.Equal("13", UploadedDays);
    }

    [RcloneTheory]
    [InlineData("KEEP_REMOTE=9")]
    public void Object_with_other_content_fails_one_run_and_holds_up_no_other_backup(string setup)
    {
        AddBackup();
        Run("upload", setup: setup);
        Array.ForEach(["6", "7", "8"], index => AddBackup(index));
        File.WriteAllText(Objects[0].Replace("0101T", "0103T", StringComparison.Ordinal), "half");
        Assert.Equal((1, "124"), (Run("upload", setup: setup).Code, UploadedDays));
        AddBackup("9");
        Assert.Equal((0, "1245"), (Run("upload", setup: setup).Code, UploadedDays));
    }

    [RcloneTheory]
    [InlineData("KEEP_REMOTE=9")]
    public void Deleted_series_no_longer_counts_as_uploaded(string setup)
    {
        foreach (string index in (string[])["90", "5"])
        {
            AddBackup(index);
            Run("upload", setup: setup);
        }

        Directory.Delete(Path.GetDirectoryName(Objects[0])!, recursive: true);
        AddBackup();
        Assert.Equal((0, "23"), (Run("upload", setup: setup).Code, UploadedDays));
    }

    [RcloneTheory]
    [InlineData("kind: StatefulSet")]
    public void Manifest_is_stored_and_deleted_with_its_backup(string manifest)
    {
        File.WriteAllText($"{folder}/manifest.yaml", manifest);
        AddBackup();
        Run("upload");
        AddBackup();
        Run("upload");
        Assert.Equal(
            ["consul-20260102T030000Z.snap", "consul-20260102T030000Z.yaml"],
            Objects.Select(Path.GetFileName)
        );
        Assert.Equal(manifest, File.ReadAllText(Objects[1]));
    }

    [RcloneTheory]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public void Cloud_identity_gets_time_to_appear(string usesIdentity, int pauses)
    {
        string late = $$"""
            export RCLONE_CONFIG_GCS_ENV_AUTH={{usesIdentity}}
            sleep() { echo pause; unset -f rclone; }
            rclone() { return 1; }
            """;
        Assert.Equal(
            pauses,
            Run("write shop/check", setup: late.ReplaceLineEndings("\n"))
                .Output.Split('\n')
                .Count(static line => line == "pause")
        );
    }

    [RcloneTheory]
    [InlineData("store:")]
    [InlineData("store:consul")]
    public void Object_is_listed_and_read_and_a_missing_one_is_an_error(string destination)
    {
        AddBackup();
        Run("upload", destination);
        string name = Run("list", destination).Output.Split(' ')[0];
        Assert.Matches(@"^shop/\d{8}-[0-9a-f]{8}/consul-20260101T030000Z\.snap$", name);
        File.WriteAllText(Objects[0], "content");
        Assert.Equal((0, "content"), Run($"read {name}", destination));

        // Object stores have no folders, so rclone takes a missing object for an empty folder.
        Directory.CreateDirectory($"{Objects[0]}.gone");
        Assert.Equal(1, Run($"read {name}.gone", destination).Code);
        Assert.EndsWith("it does not exist", Result, StringComparison.Ordinal);
        Assert.Equal(1, Run("read none", destination).Code);
        Assert.EndsWith("it does not exist", Result, StringComparison.Ordinal);
    }

    [RcloneTheory]
    [InlineData("other content")]
    [InlineData("")]
    public void Existing_object_is_compared_and_never_replaced(string content)
    {
        AddBackup();
        Run("upload");
        File.WriteAllText(Objects[0], content);
        Assert.Equal(1, Run("upload").Code);
        Assert.EndsWith("its content differs", Result, StringComparison.Ordinal);
        Assert.Equal(content, File.ReadAllText(Assert.Single(Objects)));
    }

    [RcloneTheory]
    [InlineData("upload")]
    [InlineData("write shop/check")]
    [InlineData("list")]
    [InlineData("read none")]
    public void Error_has_a_reason_and_no_credentials(string task)
    {
        AddBackup();
        (int code, string output) = Run(task, "broken:");
        Assert.Equal(1, code);
        Assert.Matches(@"^failed: Cannot .*backend called ""\*""", Result);
        Assert.DoesNotContain(Key, output, StringComparison.Ordinal);
    }

    [RcloneTheory]
    [InlineData("consul-29990101T030000Z.snap")]
    [InlineData("consul-old-20260101T030000Z.snap")]
    public void File_with_a_later_name_does_not_displace_the_backup_of_the_run(string other)
    {
        AddBackup();
        File.Copy($"{folder}/consul-20260101T030000Z.snap", $"{folder}/{other}");
        Run("upload");
        Assert.Equal("consul-20260101T030000Z.snap", Path.GetFileName(Assert.Single(Objects)));
    }

    [RcloneTheory]
    [InlineData(":none,key=hidden:bucket")]
    public void Error_does_not_repeat_a_connection_string(string remote)
    {
        string setup =
            $"export RCLONE_CONFIG_SAFE_TYPE=crypt RCLONE_CONFIG_SAFE_REMOTE='{remote}' "
            + "RCLONE_CONFIG_SAFE_PASSWORD=$(rclone obscure x)";
        Assert.Equal(1, Run("list", "safe:", setup).Code);
        Assert.Contains("failed to make remote \"*\"", Result, StringComparison.Ordinal);
    }

    [LinuxFact]
    public void Error_of_Azure_becomes_one_line_without_the_signature()
    {
        const string Azure = """
            rclone() {
              cat >&2 <<END
            2026/12/26 07:28:16 ERROR : an earlier error
            2026/12/26 07:28:17 ERROR : Attempt 1/1 failed with 1 errors and: PUT http://127.0.0.1/pets/missing/x?sig=secret
            --------------------------------------------------------------------------------
            RESPONSE 404: 404 The specified container does not exist.
            ERROR CODE: ContainerNotFound
            --------------------------------------------------------------------------------
            <?xml version="1.0" encoding="UTF-8" standalone="yes"?>
            <Error>
            </Error>
            --------------------------------------------------------------------------------
            END
              return 1
            }
            """;
        Run("write shop/check", "azure:missing", Azure.ReplaceLineEndings("\n"));
        Assert.Equal(
            "failed: Cannot write to azure:missing: PUT http://127.0.0.1/pets/missing/x RESPONSE 404: "
                + "404 The specified container does not exist. ERROR CODE: ContainerNotFound",
            Result
        );
    }

    private void AddBackup(string index = "5", string servers = "1")
    {
        IEnumerable<string> peers = servers.Select(static digit =>
            $$"""{"Suffrage":0,"ID":"{{new Guid(new string(digit, 32))}}"}"""
        );
        string meta =
            $$"""{"ID":"2-{{index}}-1","Index":{{index}},"Configuration":{"Servers":[{{string.Join(',', peers)}}]},"ConfigurationIndex":1}""";
        using var file = new GZipStream(
            File.Create($"{folder}/consul-2026010{++day}T030000Z.snap"),
            CompressionLevel.Fastest
        );
        file.Write(Encoding.UTF8.GetBytes($"meta.json\0\0\0{meta}\n\0\0state.bin"));
    }

    private (int Code, string Output) Run(string task, string destination = "store:consul", string setup = "")
    {
        string script = ShellScript
            .Read("destination.sh")
            .Replace("/tmp", folder, StringComparison.Ordinal)
            .Replace("/backups", folder, StringComparison.Ordinal)
            .Replace("/manifest/", $"{folder}/", StringComparison.Ordinal)
            .Replace("/dev/termination-log", $"{folder}/result", StringComparison.Ordinal);
        string[] variables =
        [
            $"PATH={Path.GetDirectoryName(Rclone)}:/usr/bin:/bin",
            $"DESTINATION={destination}",
            $"HOSTNAME=consul-backup-{day}-{Guid.NewGuid():n}",
            $"RCLONE_CONFIG_STORE_REMOTE={folder}/bucket",
            .. $"RCLONE_CONFIG_STORE_TYPE=alias RCLONE_CONFIG_BROKEN_TYPE={Key} RCLONE_CONFIG_BROKEN_KEY={Key} SET=consul NAMESPACE=shop KEEP_REMOTE=1".Split(
                ' '
            ),
        ];
        var start = new ProcessStartInfo(
            "env",
            ["-i", .. variables, "sh", "-c", $"exec 2>&1\n{setup}\n{script}", "sh", .. task.Split(' ')]
        )
        {
            RedirectStandardOutput = true,
        };
        using Process process = Process.Start(start)!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output);
    }

    private sealed class RcloneTheoryAttribute : TheoryAttribute
    {
        public RcloneTheoryAttribute() =>
            Skip =
                File.Exists(Rclone) || ResultFiles.IsListing
                    ? null
                    : "needs rclone: export CONSULPETS_TEST_S3=\"$(tests/cluster/object-storage.sh)\"";
    }
}
