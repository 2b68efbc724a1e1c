using System.ComponentModel;
using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>Whether this account can run <c>unshare --mount</c>, to see its own files at fixed paths.</summary>
internal static class MountNamespace
{
    private static readonly Lazy<string?> Reason = new(CheckUnshare);

    /// <summary>Why it cannot, or null if it can.</summary>
    public static string? SkipReason => Reason.Value;

    private static string? CheckUnshare()
    {
        const string Requirement =
            "needs an account that can create a mount namespace (unshare --mount --map-root-user)";
        try
        {
            using Process process = Process.Start(
                new ProcessStartInfo("unshare", ["--mount", "--map-root-user", "true"]) { RedirectStandardError = true }
            )!;
            process.WaitForExit();
            return process.ExitCode == 0 ? null : Requirement;
        }
        catch (Win32Exception)
        {
            return Requirement;
        }
    }
}
