using System.ComponentModel;
using System.Diagnostics;

namespace ConsulPets.Engine.Sessions;

/// <summary>The user's web browser.</summary>
internal static class Browser
{
    /// <summary>Starts the program in BROWSER, or the default browser. Returns false if there is none.</summary>
    public static bool TryOpen(string address)
    {
        string? program = Environment.GetEnvironmentVariable("BROWSER");
        if (string.IsNullOrEmpty(program) && !HasDesktop())
        {
            return false;
        }

        ProcessStartInfo start = string.IsNullOrEmpty(program)
            ? new ProcessStartInfo(address) { UseShellExecute = true }
            : new ProcessStartInfo(program, [address]);
        try
        {
            Process.Start(start)?.Dispose();
            return true;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    // Without a display, xdg-open would start a text browser in the user's terminal.
    private static bool HasDesktop() =>
        OperatingSystem.IsLinux()
            ? IsSet("DISPLAY") || IsSet("WAYLAND_DISPLAY")
            : Environment.UserInteractive && !IsSet("SSH_CONNECTION");

    private static bool IsSet(string variable) => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable));
}
