using System.Runtime.InteropServices;

namespace ConsulPets.Sandbox.Hosting;

/// <summary>
/// Pods need a Unix shell, /proc, and all loopback addresses in 127.0.0.0/8. Only Linux has all three.
/// </summary>
internal static class SupportedSystem
{
    /// <summary>Runs a command on Linux. On other systems, throws an error that says how to get Linux.</summary>
    /// <param name="isSystem">Returns whether this machine runs a system.</param>
    public static Task<int> RunAsync(Func<Task<int>> command, Func<OSPlatform, bool> isSystem)
    {
        if (isSystem(OSPlatform.Linux))
        {
            return command();
        }

        string advice = isSystem(OSPlatform.Windows)
            ? "On Windows, run this command in WSL 2. To install WSL 2, run: wsl --install"
            : "Run this command in a Linux virtual machine or container, for example with Lima or Docker.";
        throw new PlatformNotSupportedException(
            $"The sandbox needs Linux, because it runs Pods as Linux processes.{Environment.NewLine}{advice}"
        );
    }
}
