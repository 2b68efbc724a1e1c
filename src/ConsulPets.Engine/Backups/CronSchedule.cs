using Cronos;

namespace ConsulPets.Engine.Backups;

internal static class CronSchedule
{
    /// <summary>
    /// Returns when a CronJob runs next. Null for a schedule or a time zone that is not known here, such as <c>@every
    /// 1h</c>.
    /// </summary>
    /// <param name="timeZone">Null for that of the controllers, which is assumed to be UTC.</param>
    public static DateTimeOffset? Next(string schedule, string? timeZone, DateTimeOffset now)
    {
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(timeZone ?? "UTC", out TimeZoneInfo? zone))
        {
            return null;
        }

        // If a schedule has days of the month and of the week, Kubernetes needs one of them to match, and Cronos both.
        string[] alternatives = schedule.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            is [var minute, var hour, not ("*" or "?") and var day, var month, not ("*" or "?") and var weekday]
            ? [$"{minute} {hour} {day} {month} *", $"{minute} {hour} * {month} {weekday}"]
            : [schedule];
        return alternatives.Min(text =>
            CronExpression.TryParse(text, out CronExpression? cron) ? cron.GetNextOccurrence(now, zone) : null
        );
    }
}
