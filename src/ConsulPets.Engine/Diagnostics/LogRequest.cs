using System.Globalization;
using System.Text;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>A part of the log of a container, with the time of each line.</summary>
/// <param name="Previous">
/// Whether to read the run before the current one. For a container that waits for its next start, the node returns the
/// run that has ended anyway.
/// </param>
/// <param name="MaxLines">Leaves out the oldest lines.</param>
/// <param name="MaxBytes">Leaves out the newest lines.</param>
internal sealed record LogRequest(
    string Namespace,
    string Pod,
    string Container,
    bool Previous = false,
    bool Follow = false,
    TimeSpan? Since = null,
    DateTimeOffset? SinceTime = null,
    int? MaxLines = null,
    int? MaxBytes = null
)
{
    public (string Name, string? Value)[] ToOptions() =>
        [
            ("container", Container),
            ("previous", Previous ? "true" : null),
            ("timestamps", "true"),
            ("sinceSeconds", Since?.TotalSeconds.ToString("0", CultureInfo.InvariantCulture)),
            ("sinceTime", SinceTime?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)),
            ("tailLines", MaxLines?.ToString(CultureInfo.InvariantCulture)),
            ("limitBytes", MaxBytes?.ToString(CultureInfo.InvariantCulture)),
            ("follow", Follow ? "true" : null),
        ];
}

/// <summary>The last lines of a log. It omits text without a time, so a log that the node has lost is empty.</summary>
/// <param name="LineCount">The number of lines in the response, which also counts those without a time.</param>
/// <param name="IsCut">Whether the limit of lines has left out older ones.</param>
internal sealed record LogEnd(List<(DateTimeOffset Time, string Text)> Entries, int LineCount, int Bytes, bool IsCut)
{
    public static async Task<LogEnd> ReadAsync(KubernetesApi api, LogRequest request, CancellationToken token)
    {
        var entries = new List<(DateTimeOffset, string)>();
        int lineCount = 0;
        int bytes = 0;
        await foreach (string line in api.ReadLogAsync(request.Namespace, request.Pod, request.ToOptions(), token))
        {
            lineCount++;
            bytes += Encoding.UTF8.GetByteCount(line) + 1;
            if (line.Split(' ', 2) is [var timestamp, var text] && LogParser.ParseTime(timestamp) is { } time)
            {
                entries.Add((time, text));
            }
        }

        return new LogEnd(entries, lineCount, bytes, IsCut: lineCount >= request.MaxLines);
    }
}
