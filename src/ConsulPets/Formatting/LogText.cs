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
        string level = entry.Severity switch
        {
            ConsulLogLevel.Error => Paint(Red, "ERROR"),
            ConsulLogLevel.Warning => Paint(Yellow, "WARN "),
            _ => entry.Level.ToUpperInvariant().PadRight(5),
        };
        string time = entry.Time.ToString(
            entry.Time.Date == DateTime.Today ? "HH:mm:ss.fff" : "yyyy-MM-dd HH:mm:ss.fff",
            CultureInfo.InvariantCulture
        );
        string pet = Paint(ServerColors[entry.Pet.Sum(static letter => letter) % ServerColors.Length], entry.Pet);
        return $"{time} {pet} {level} "
            + $"{TableCell.Text(entry.Component.Length > 0 ? $"{entry.Component}: {entry.Message}" : entry.Message)}";
    }

    private static string Paint(int color, string text) =>
        FormattableString.Invariant($"\u001b[{color}m{text}\u001b[0m");
}
