using System.Globalization;
using ConsulPets.Engine.Backups;

namespace ConsulPets.Engine.Tests.Backups;

public class CronScheduleTests
{
    private static readonly DateTimeOffset Thursday = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("0 3 * * *", null, "01-02 03:00")]
    [InlineData("@hourly", null, "01-01 13:00")]
    [InlineData("0 3 20 * MON", null, "01-05 03:00")]
    [InlineData("0 3 * * *", "Europe/Berlin", "01-02 02:00")]
    [InlineData("0 3 * * *", "Nowhere/Town", null)]
    [InlineData("@every 1h", null, null)]
    public void Next_run_is_that_of_Kubernetes(string schedule, string? zone, string? expected) =>
        Assert.Equal(
            expected,
            CronSchedule
                .FindNextRun(schedule, zone, Thursday)
                ?.UtcDateTime.ToString("MM-dd HH:mm", CultureInfo.InvariantCulture)
        );

    [Theory]
    [InlineData("0 3 * * *", "UTC", 20.0)]
    [InlineData("0 3 * * *", null, 24.0)]
    [InlineData("0 * * * *", null, 1.0)]
    [InlineData("@every 1h", null, null)]
    public void Run_is_due_when_it_is_due_in_each_possible_time_zone(string schedule, string? zone, double? hours)
    {
        var lastRun = new DateTimeOffset(2026, 1, 1, 7, 0, 0, TimeSpan.Zero);

        Assert.Equal(hours, (CronSchedule.FindDueTime(schedule, zone, lastRun) - lastRun)?.TotalHours);
    }
}
