using System.Diagnostics;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Engine.Tests.Backups;

public sealed class BackupScriptTests : IDisposable
{
    // A snapshot is a file with its index. Its term and the last digit of its server's ID can follow, after slashes.
    private const string Commands = """
        consul() {
          case "$1 $2" in
            "snapshot inspect") printf ' ID  1-2-3\n Index  %s\n Term  %s\n\n Index  9  1KB\n' $(echo "$(cat "$3")/1" | tr / ' ' | cut -d ' ' -f 1,2) ;;
            "snapshot save")
              if [ -e full ] && ls *.untested.snap; then echo "write $3: no space left on device"; return 1; fi
              echo "$NEXT" >"$3" ;;
            "catalog nodes") echo 127.0.0.1 ;;
          esac
        }
        gzip() { echo "\"Configuration\" 00000000-0000-0000-0000-00000000000$(echo "$(cat "$2")/1/1" | cut -d / -f 3)"; }
        sleep() { :; }

        """;

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("consulpets-backup-");

    public void Dispose() => folder.Delete(recursive: true);

    [LinuxTheory]
    [InlineData("80 90 100", "100 3", 1)]
    [InlineData("90 100 1 2", "100 2 3", 2)]
    [InlineData("1 1 2", "2 3", 2)]
    public void Last_backup_from_before_a_loss_of_all_data_is_kept(string before, string after, int keep)
    {
        foreach ((int number, string index) in before.Split(' ').Index())
        {
            Write($"consul-2026010{number}T030000Z.snap", index);
        }

        Assert.Equal(after, Run(keep));
    }

    [LinuxTheory]
    [InlineData("3/2/2")]
    [InlineData("200/1/2")]
    [InlineData("200/2/2")]
    public void Backup_from_before_a_loss_stays_when_the_index_has_caught_up(string firstAfterLoss)
    {
        Write("consul-20260101T030000Z.snap", "100/2/1");
        Run(keep: 1, firstAfterLoss);
        folder.GetFiles("*.snap").MaxBy(static file => file.Name)!.MoveTo($"{folder}/consul-20260102T030000Z.snap");
        Write("consul-20260103T030000Z.snap", "500/3/2");

        Assert.Equal("100/2/1 600/3/2", Run(keep: 1, "600/3/2"));
        Assert.Contains("before a loss: 20260101T030000Z.snap", File.ReadLines($"{folder}/log"));
    }

    [LinuxFact]
    public void Backup_that_cannot_be_read_stays_and_is_no_loss()
    {
        Write("consul-20260101T030000Z.snap", "damaged");

        Assert.Equal("damaged 3", Run(keep: 1));
        Assert.Empty(folder.GetFiles("*.keep"));
    }

    [LinuxFact]
    public void Servers_that_were_replaced_one_at_a_time_are_no_loss()
    {
        Write("consul-20260101T030000Z.snap", "100/2/1");
        Assert.Equal("200/3/2", Run(keep: 1, "200/3/2"));
    }

    [LinuxTheory]
    [InlineData("2", "3")]
    [InlineData("90", "90 3")]
    public void Untested_backup_is_kept_if_the_servers_have_lost_all_data_since_then(string before, string after)
    {
        Write("consul-20260101T030000Z.untested.snap", before);
        Assert.Equal(after, Run(keep: 1));
    }

    [LinuxFact]
    public void Interrupted_test_does_not_prevent_backups_on_a_full_volume()
    {
        Write("full", string.Empty);
        Write("consul-20260101T030000Z.untested.snap", "1");
        Assert.Equal("3", Run(keep: 1));
    }

    private void Write(string name, string index) => File.WriteAllText(Path.Combine(folder.FullName, name), index);

    // Returns the indexes of the backups, oldest first.
    private string Run(int keep, string next = "3")
    {
        using var reader = new StreamReader(typeof(BackupManifest).Assembly.GetManifestResourceStream("backup.sh")!);
        string script = reader
            .ReadToEnd()
            .Replace("/backups", folder.FullName, StringComparison.Ordinal)
            .Replace("/dev/termination-log", $"{folder.FullName}/log", StringComparison.Ordinal)
            .Replace("/tmp/server", $"{folder.FullName}/server", StringComparison.Ordinal);
        var start = new ProcessStartInfo("sh", ["-c", Commands + script]) { RedirectStandardError = true };
        start.Environment["SET"] = "consul";
        start.Environment["NEXT"] = next;
        start.Environment["KEEP"] = $"{keep}";
        using Process process = Process.Start(start)!;
        string errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors);
        return string.Join(
            ' ',
            folder
                .GetFiles("*.snap")
                .OrderBy(static file => file.Name)
                .Select(static file => File.ReadAllText(file.FullName).Trim())
        );
    }
}
