using Cronos;

namespace ConsulPets.Engine.Backups;

internal static class CronSchedule
{
    /// <summary>
    /// Returns when a CronJob runs next. Null for a schedule or a time zone that is not known here, such as <c>@every
    /// 1h</c>.
    /// </summary>
    /// <param name="timeZone">Null for that of the controllers, which is assumed to be UTC.</param>
    public static DateTimeOffset? FindNextRun(string schedule, string? timeZone, DateTimeOffset now)
    {
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(timeZone ?? "UTC", out TimeZoneInfo? zone))
        {
            return null;
        }

        return SplitDayFields(schedule)
            .Min(text =>
                CronExpression.TryParse(text, out CronExpression? cron) ? cron.GetNextOccurrence(now, zone) : null
            );
    }

    /// <summary>
    /// Returns by when a CronJob must have started its next run. Null for a schedule or a time zone that is not known.
    /// </summary>
    /// <param name="timeZone">Null for that of the controllers, which can be any.</param>
    public static DateTimeOffset? FindDueTime(string schedule, string? timeZone, DateTimeOffset after)
    {
        if (timeZone is not null)
        {
            return FindNextRun(schedule, timeZone, after);
        }

        // Time zones reach from UTC-12 to UTC+14, in steps of a quarter of an hour.
        return Enumerable
            .Range(-12 * 4, (26 * 4) + 1)
            .Select(static quarters => TimeSpan.FromMinutes(15 * quarters))
            .Max(offset => FindNextRun(schedule, null, after + offset) - offset);
    }

    // If a schedule has days of the month and of the week, Kubernetes needs one of them to match, and Cronos both.
    private static string[] SplitDayFields(string schedule)
    {
        string[] fields = schedule.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields is not [var minute, var hour, var day, var month, var weekday])
        {
            return [schedule];
        }

        if (day is "*" or "?" || weekday is "*" or "?")
        {
            return [schedule];
        }

        return [$"{minute} {hour} {day} {month} *", $"{minute} {hour} * {month} {weekday}"];
    }
}
