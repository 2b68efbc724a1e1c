using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Reads Consul's log formats: text before 1.7, text since 1.7, JSON, and those of consul-k8s.</summary>
internal static partial class LogParser
{
    /// <param name="previousEntry">The previous line. Stack traces and long values continue it.</param>
    /// <param name="time">The time that the node recorded. Null to use the time in the line.</param>
    public static ConsulPetLogEntry Parse(ConsulPetLogEntry previousEntry, string line, DateTimeOffset? time)
    {
        line = ControlCharacterPattern().Replace(line, string.Empty);
        ConsulPetLogEntry entry = FromJson(previousEntry, line) ?? FromText(previousEntry, line);
        return entry with
        {
            Time = time?.LocalDateTime ?? entry.Time,
            Message = SecretPatterns.Hide(ControlCharacterPattern().Replace(entry.Message, string.Empty)),
        };
    }

    public static ConsulLogLevel ParseLevel(string name) =>
        name.ToUpperInvariant() switch
        {
            "TRACE" => ConsulLogLevel.Trace,
            "DEBUG" => ConsulLogLevel.Debug,
            "WARN" or "WARNING" => ConsulLogLevel.Warning,
            "ERR" or "ERROR" => ConsulLogLevel.Error,
            _ => ConsulLogLevel.Info,
        };

    /// <summary>Returns the time of a timestamp as in RFC 3339. Null for other text.</summary>
    public static DateTimeOffset? ParseTime(string text)
    {
        if (text.Length <= 19 || text[10] != 'T')
        {
            return null;
        }

        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out DateTimeOffset time) ? time : null;
    }

    private static ConsulPetLogEntry FromText(ConsulPetLogEntry previousEntry, string line)
    {
        if (TextLinePattern().Match(line) is { Success: true, Groups: var parts })
        {
            return Create(
                previousEntry,
                parts["time"].Value,
                parts["level"].Value,
                parts["component"].Value,
                parts["message"].Value
            );
        }

        if (LibraryLinePattern().Match(line) is { Success: true, Groups: var fields })
        {
            string libraryLevel = fields["level"].Value switch
            {
                "I" => "INFO",
                "E" or "F" => "ERROR",
                _ => "WARN",
            };
            return Create(previousEntry, string.Empty, libraryLevel, string.Empty, fields["message"].Value);
        }

        // Consul prints its banner, and the reason why it cannot start, with the same arrow. The entry point of the
        // image runs chown and su-exec.
        Match headline = HeadlinePattern().Match(line);
        if (!headline.Success)
        {
            return previousEntry with { Message = line };
        }

        string level = headline.Groups["banner"].Success ? "INFO" : "ERROR";
        return Create(previousEntry, string.Empty, level, string.Empty, line);
    }

    private static ConsulPetLogEntry? FromJson(ConsulPetLogEntry previousEntry, string line)
    {
        bool isOfConsul = line.Contains("\"@message\"", StringComparison.Ordinal);
        bool isOfInjector =
            line.StartsWith("{\"level\":", StringComparison.Ordinal)
            && line.Contains("\"msg\"", StringComparison.Ordinal);
        if (!line.StartsWith('{') || !(isOfConsul || isOfInjector))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(line);
            JsonElement root = document.RootElement;
            string ReadField(string name) =>
                root.TryGetProperty(name, out JsonElement value) ? value.ToString() : string.Empty;
            (string time, string level, string component, string message) = isOfConsul
                ? ("@timestamp", "@level", "@module", "@message")
                : ("ts", "level", "logger", "msg");
            string[] names = [time, level, component, message, "stacktrace"];
            string fields = string.Concat(
                root.EnumerateObject()
                    .Where(property => !property.Name.StartsWith('@') && !names.Contains(property.Name))
                    .Select(static property => $" {property.Name}={property.Value.GetRawText()}")
            );
            return Create(
                previousEntry,
                ReadField(time),
                ReadField(level),
                ReadField(component),
                ReadField(message) + (fields.Length > 0 ? $":{fields}" : null)
            );
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static ConsulPetLogEntry Create(
        ConsulPetLogEntry previousEntry,
        string time,
        string level,
        string component,
        string message
    ) =>
        previousEntry with
        {
            Time = ParseTime(time)?.LocalDateTime ?? previousEntry.Time,
            Level = ParseLevel(level),
            Component = component,
            Message = message,
        };

    [GeneratedRegex(
        @"^\s*(?<time>\d{4}[-/]\d\d[-/]\d\d[T ]\S+)"
            + @"(?: \[(?<level>[A-Z]+)\] +(?:(?<component>[\w.-]+): )?|\t(?<level>[A-Z]+)\t)(?<message>.*)"
    )]
    private static partial Regex TextLinePattern();

    // The client of Kubernetes and the HTTP server of Go write to the log of a program in formats of their own.
    [GeneratedRegex(@"^(?:(?<level>[IWEF])\d{4} \S+ +\d+ \S+\] |\d{4}/\d\d/\d\d \S+ (?=http: ))(?<message>.*)")]
    private static partial Regex LibraryLinePattern();

    [GeneratedRegex(
        "^(?:panic: |fatal error: |chown: |su-exec: |==> (?<banner>Starting|Consul agent running|Log "
            + "data|Joining|Found address|Newer|Caught|Gracefully)?)"
    )]
    private static partial Regex HeadlinePattern();

    // A log must not control the terminal.
    [GeneratedRegex(@"\e\[[0-9;]*[A-Za-z]|[\p{Cc}-[\t\n]]")]
    private static partial Regex ControlCharacterPattern();
}
