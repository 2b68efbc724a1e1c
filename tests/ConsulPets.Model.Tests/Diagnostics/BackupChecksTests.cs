using ConsulPets.Backups;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class BackupChecksTests
{
    private const string Check = "Backups";
    private const string Run = "Enable-ConsulBackup consul -RunNow";

    private static readonly ObservedBackups Good = new()
    {
        PetSet = "consul",
        CronJob = "consul-backup",
        Schedule = new BackupSchedule("0 3 * * *", 7),
        Image = CheckInput.Healthy().Observation.Workload.Image,
        LastRun = Given.Now.AddHours(-5),
        Report = new BackupReport([Backup(hours: 5)], null),
    };

    private static readonly ObservedBackups Uploading = Good with
    {
        Schedule = Good.Schedule with { Destination = new("s3:bucket", "backups") },
        LastRun = Given.Now.AddHours(-1),
    };

    private static readonly Dictionary<
        string,
        (ObservedBackups? Backups, CheckResult Result, string Detail, string? Fix)
    > Cases = new()
    {
        ["never enabled"] = (null, CheckResult.Skipped, "not enabled", null),
        ["disabled"] = (
            Good with
            {
                Schedule = Good.Schedule with { IsDisabled = true },
                Report = null,
            },
            CheckResult.Skipped,
            "disabled",
            null
        ),
        ["recent"] = (Good, CheckResult.Passed, "5 hours old", null),
        ["not started"] = (
            Good with
            {
                IdleSince = Given.Now.AddHours(-26),
                DueTime = Given.Now.AddHours(-2),
            },
            CheckResult.Warning,
            "has not started the last backup that was due",
            "kubectl describe cronjob consul-backup --namespace default"
        ),
        ["an hour late after the end of daylight saving time"] = (
            Good with
            {
                IdleSince = Given.Now.AddHours(-25),
                DueTime = Given.Now.AddHours(-1),
            },
            CheckResult.Passed,
            "5 hours old",
            null
        ),
        ["in the cluster"] = (
            Good with
            {
                NextRun = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero),
            },
            CheckResult.Passed,
            "'0 3 * * *', and the next run is at 2026-01-02 03:00 UTC. The backups stay in the cluster.",
            null
        ),
        ["not encrypted"] = (
            Good with
            {
                Schedule = Good.Schedule with { Destination = new("s3:b", "backups") { IsEncrypted = false } },
            },
            CheckResult.Passed,
            "to s3:b without encryption",
            null
        ),
        ["no room for the Pod"] = (
            Good with
            {
                PodRejection = new(new BackupPodRejection("exceeded quota: q", CanFit: false)),
            },
            CheckResult.Warning,
            "rejects their Pod: exceeded quota: q. Fix that quota",
            null
        ),
        ["no room for the Pod of an upload"] = (
            Good with
            {
                PodRejection = new(new BackupPodRejection("exceeded quota: q", CanFit: true)),
                Schedule = Uploading.Schedule,
            },
            CheckResult.Warning,
            "Schedule the backups again",
            Run
        ),
        ["no room, and a run was missed"] = (
            Uploading with
            {
                PodRejection = new(new BackupPodRejection("exceeded quota: q", CanFit: false)),
            },
            CheckResult.Failed,
            "exceeded quota",
            null
        ),
        ["outdated manifest"] = (
            Good with
            {
                HasOutdatedManifest = true,
                Schedule = Uploading.Schedule,
            },
            CheckResult.Passed,
            "The manifest beside the uploads is outdated",
            null
        ),
        ["never run"] = (Good with { LastRun = null, Report = null }, CheckResult.Warning, "no tested backup", Run),
        ["first run in progress"] = (
            Good with
            {
                IsRunning = true,
                LastRun = Given.Now.AddMinutes(-2),
                Report = null,
            },
            CheckResult.Passed,
            "no tested backup",
            null
        ),
        ["run does not start"] = (
            Good with
            {
                IsRunning = true,
                LastRun = Given.Now.AddMinutes(-50),
            },
            CheckResult.Warning,
            "result of the last backup is missing",
            Run
        ),
        ["interrupted"] = (
            Good with
            {
                LastRun = Given.Now.AddHours(-1),
            },
            CheckResult.Warning,
            "is missing. The newest tested backup is 5 hours old",
            Run
        ),
        ["failed"] = (
            Good with
            {
                Report = new BackupReport([Backup(hours: 72)], "no space left"),
            },
            CheckResult.Warning,
            "no space left. The newest tested backup is 3 days",
            "Get-ConsulDiagnostic consul"
        ),
        ["upload failed"] = (
            Uploading with
            {
                Report = new BackupReport([Backup(hours: 5)], "Cannot write to s3:bucket"),
            },
            CheckResult.Failed,
            "Cannot write to s3:bucket. The newest tested backup is 5 hours",
            "Get-ConsulDiagnostic consul"
        ),
        ["upload timed out"] = (
            Uploading with
            {
                LastSuccess = Given.Now.AddHours(-5),
            },
            CheckResult.Failed,
            "The last backup did not finish",
            Run
        ),
        ["upload takes long"] = (Uploading with { IsRunning = true }, CheckResult.Warning, "is missing", Run),
        ["Pod of an upload deleted"] = (
            Uploading with
            {
                LastSuccess = Given.Now.AddMinutes(-55),
            },
            CheckResult.Warning,
            "is missing",
            Run
        ),
        ["never tested"] = (
            Good with
            {
                Report = new BackupReport([Backup(hours: 1) with { IsTested = false }], null),
            },
            CheckResult.Warning,
            "no tested backup",
            Run
        ),
        ["other image"] = (
            Good with
            {
                Image = "hashicorp/consul:0.1",
            },
            CheckResult.Warning,
            "tested with hashicorp/consul:0.1",
            Run
        ),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Newest_tested_backup_decides(string name)
    {
        (ObservedBackups? backups, CheckResult result, string detail, string? fix) = Cases[name];
        ConsulPetSetCheck check = CheckInput
            .Healthy()
            .WithEvidence(around =>
                around.WithResult(
                    SetEvidence.Backups,
                    new Result<IReadOnlyList<ObservedBackups>>(backups is null ? [] : [backups])
                )
            )[Check];
        Assert.Equal((result, fix), (check.Result, check.Fix));
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_permission_does_not_make_a_set_unhealthy()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(static around =>
                around.WithResult(SetEvidence.Backups, new Result<IReadOnlyList<ObservedBackups>>(CheckInput.Forbidden))
            );
        Assert.Equal(CheckResult.Skipped, input[Check].Result);
    }

    private static ConsulBackup Backup(int hours) =>
        new()
        {
            Name = "consul-20261218T030000Z.snap",
            PetSet = "consul",
            Time = Given.Now.AddHours(-hours).LocalDateTime,
            Size = 1000,
            IsTested = true,
        };
}
