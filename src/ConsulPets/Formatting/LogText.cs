using System.ComponentModel;
using System.Globalization;

namespace ConsulPets.Formatting;

/// <summary>The view of a log. PowerShell removes the colors for files, and if NO_COLOR is set.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogText
{
    private const int Red = 91;
    private const int Yellow = 33;
    private static readonly int[] ServerColors = [36, 32, 35, 94, 96, 92, 95];

    /// <summary>
    /// Returns a line with one color for each server, and with warnings and errors highlighted. Today's lines have no
    /// date.
    /// </summary>
    public static string Line(ConsulPetLogEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        string level = entry.Level switch
        {
            ConsulLogLevel.Error => Colorize(Red, "ERROR"),
            ConsulLogLevel.Warning => Colorize(Yellow, "WARN "),
            _ => entry.Level.ToString().ToUpperInvariant().PadRight(5),
        };
        string timeFormat = entry.Time.Date == DateTime.Today ? "HH:mm:ss.fff" : "yyyy-MM-dd HH:mm:ss.fff";
        string time = entry.Time.ToString(timeFormat, CultureInfo.InvariantCulture);
        int colorIndex = entry.Pet.Sum(static letter => letter) % ServerColors.Length;
        string server = Colorize(ServerColors[colorIndex], entry.Pet);
        string message = entry.Component.Length > 0 ? $"{entry.Component}: {entry.Message}" : entry.Message;
        return $"{time} {server} {level} {TableCell.Text(message)}";
    }

    private static string Colorize(int color, string text) =>
        FormattableString.Invariant($"\u001b[{color}m{text}\u001b[0m");
}
