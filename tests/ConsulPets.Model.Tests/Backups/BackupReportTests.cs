using ConsulPets.Backups;

namespace ConsulPets.Model.Tests.Backups;

public class BackupReportTests
{
    private const string Stored = """
        20261217T030000Z.snap 1000
        20261218T030000Z.snap     2000
        20261219T030000Z.untested.snap 3000

        """;

    [Fact]
    public void Backups_are_listed_with_the_newest_first()
    {
        BackupReport report = BackupReport.Parse($"{Stored}done\n", "my-consul")!;
        Assert.Null(report.Problem);
        Assert.Equal(
            [
                ("my-consul-20261219T030000Z.untested.snap", 3000, false),
                ("my-consul-20261218T030000Z.snap", 2000, true),
                ("my-consul-20261217T030000Z.snap", 1000, true),
            ],
            report.Backups.Select(static backup => (backup.Name, backup.Size, backup.IsTested))
        );
        Assert.Equal(new DateTime(2026, 12, 19, 3, 0, 0, DateTimeKind.Utc), report.Backups[0].Time.ToUniversalTime());
    }

    [Fact]
    public void Last_backup_before_a_loss_is_marked()
    {
        BackupReport report = BackupReport.Parse($"{Stored}before a loss: 20261217T030000Z.snap\ndone", "consul")!;
        Assert.Equal([false, false, true], report.Backups.Select(static backup => backup.IsLastBeforeLoss));
    }

    [Fact]
    public void Failed_run_reports_the_reason_and_the_stored_backups()
    {
        BackupReport report = BackupReport.Parse($"{Stored}failed: Cannot save a snapshot: status 500 ", "consul")!;
        Assert.Equal(("Cannot save a snapshot: status 500", 3), (report.Problem, report.Backups.Count));
    }

    [Theory]
    [InlineData("")]
    [InlineData("failed to create containerd task: no such file")]
    public void Message_of_Kubernetes_is_not_a_report(string message) =>
        Assert.Null(BackupReport.Parse(message, "consul"));

    // The runs are newest first. One of version 0.4 has no list.
    [Theory]
    [InlineData("uploaded: 20261218T030000Z.snap\ndone", "False True False")]
    [InlineData("uploaded:\nfailed: Cannot write", "False False False")]
    [InlineData("failed: Cannot save|uploaded: 20261217T030000Z.snap\ndone", "False False True")]
    [InlineData("20261218T030000Z.snap 1\ndone", "False True ")]
    public void Runs_say_which_backups_are_uploaded(string runs, string expected)
    {
        BackupReport[] reports = [.. runs.Split('|').Select(static run => BackupReport.Parse(run, "consul")!)];
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                BackupReport
                    .Parse($"{Stored}done", "consul")!
                    .Backups.Select(backup => BackupReport.IsUploaded(backup, reports))
            )
        );
    }
}
