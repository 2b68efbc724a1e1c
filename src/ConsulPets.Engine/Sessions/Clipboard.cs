using System.ComponentModel;
using System.Diagnostics;

namespace ConsulPets.Engine.Sessions;

/// <summary>The clipboard of the user's desktop. Set-Clipboard reports no error if Linux has none.</summary>
internal static class Clipboard
{
    private const string CopyOnLinux = "exec >/dev/null 2>&1; wl-copy || xclip -selection clipboard";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns false if there is no program for it.</summary>
    public static bool TryCopy(string text)
    {
        ProcessStartInfo start = OperatingSystem.IsLinux()
            ? new("/bin/sh", ["-c", CopyOnLinux])
            : new(
                OperatingSystem.IsWindows() ? Path.Combine(Environment.SystemDirectory, "clip.exe") : "/usr/bin/pbcopy"
            );
        start.RedirectStandardInput = true;
        try
        {
            using Process process = Process.Start(start)!;
            process.StandardInput.Write(text);
            process.StandardInput.Close();
            return process.WaitForExit(Timeout) && process.ExitCode == 0;
        }
        catch (Exception exception) when (exception is Win32Exception or IOException)
        {
            return false;
        }
    }
}
