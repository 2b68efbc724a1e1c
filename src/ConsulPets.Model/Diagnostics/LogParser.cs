using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Reads Consul's log formats: text before 1.7, text since 1.7, and JSON.</summary>
internal static partial class LogParser
{
    /// <param name="previous">The previous line. Stack traces and long values continue it.</param>
    /// <param name="time">The time that the node recorded. Null to use the time in the line.</param>
    public static ConsulPetLogEntry Parse(ConsulPetLogEntry previous, string line, DateTimeOffset? time)
    {
        line = Controls().Replace(line, string.Empty);
        ConsulPetLogEntry entry = FromJson(previous, line) ?? FromText(previous, line);
        return entry with
        {
            Time = time?.LocalDateTime ?? entry.Time,
            Message = SecretPatterns.Hide(Controls().Replace(entry.Message, string.Empty)),
        };
    }

    public static ConsulLogLevel LevelOf(string name) =>
        name.ToUpperInvariant() switch
        {
            "TRACE" => ConsulLogLevel.Trace,
            "DEBUG" => ConsulLogLevel.Debug,
            "WARN" or "WARNING" => ConsulLogLevel.Warning,
            "ERR" or "ERROR" => ConsulLogLevel.Error,
            _ => ConsulLogLevel.Info,
        };

    /// <summary>Returns the time of a timestamp as in RFC 3339. Null for other text.</summary>
    public static DateTimeOffset? TimeOf(string text) =>
        text.Length > 19
        && text[10] == 'T'
        && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out DateTimeOffset time)
            ? time
            : null;

    private static ConsulPetLogEntry FromText(ConsulPetLogEntry previous, string line)
    {
        if (Text().Match(line) is { Success: true, Groups: var parts })
        {
            return Create(
                previous,
                parts["time"].Value,
                parts["level"].Value,
                parts["component"].Value,
                parts["message"].Value
            );
        }

        // Consul prints its banner, and the reason why it cannot start, with the same arrow. The entry point of the
        // image runs chown and su-exec.
        return Headline().Match(line) is { Success: true } headline
            ? Create(previous, string.Empty, headline.Groups["banner"].Success ? "INFO" : "ERROR", string.Empty, line)
            : previous with
            {
                Message = line,
            };
    }

    private static ConsulPetLogEntry? FromJson(ConsulPetLogEntry previous, string line)
    {
        if (!line.StartsWith('{') || !line.Contains("\"@message\"", StringComparison.Ordinal))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(line);
            JsonElement root = document.RootElement;
            string field(string name) =>
                root.TryGetProperty(name, out JsonElement value) ? value.ToString() : string.Empty;
            string fields = string.Concat(
                root.EnumerateObject()
                    .Where(static item => !item.Name.StartsWith('@'))
                    .Select(static item => $" {item.Name}={item.Value.GetRawText()}")
            );
            return Create(
                previous,
                field("@timestamp"),
                field("@level"),
                field("@module"),
                field("@message") + (fields.Length > 0 ? $":{fields}" : null)
            );
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static ConsulPetLogEntry Create(
        ConsulPetLogEntry previous,
        string time,
        string level,
        string component,
        string message
    ) =>
        previous with
        {
            Time = TimeOf(time)?.LocalDateTime ?? previous.Time,
            Severity = LevelOf(level),
            Component = component,
            Message = message,
        };

    [GeneratedRegex(
        @"^\s*(?<time>\d{4}[-/]\d\d[-/]\d\d[T ]\S+) \[(?<level>[A-Z]+)\] +(?:(?<component>[\w.-]+): )?(?<message>.*)"
    )]
    private static partial Regex Text();

    [GeneratedRegex(
        "^(?:panic: |fatal error: |chown: |su-exec: |==> (?<banner>Starting|Consul agent running|Log "
            + "data|Joining|Found address|Newer|Caught|Gracefully)?)"
    )]
    private static partial Regex Headline();

    // A log must not control the terminal.
    [GeneratedRegex(@"\e\[[0-9;]*[A-Za-z]|[\p{Cc}-[\t\n]]")]
    private static partial Regex Controls();
}
