using System.Diagnostics;
using ConsulPets.Fakes;

namespace ConsulPets.Tests;

/// <summary>A PowerShell process with all built-in commands, and without a terminal.</summary>
internal static class RealPowerShell
{
    /// <summary>Runs a script after the import of the module. The variable <c>$kube</c> selects the server.</summary>
    public static async Task<(string Output, string Errors)> RunAsync(
        FakeApiServer server,
        string script,
        bool isAzure = false
    )
    {
        string prepared =
            $"$kube = @{{ KubeConfig = '{server.KubeConfig}' }}; Import-Module '{Repository.Manifest}'; {script}";
        var start = new ProcessStartInfo(
            "dotnet",
            [await JobStep.PowerShell, "-NoProfile", "-NonInteractive", "-Command", prepared]
        )
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["NO_COLOR"] = "1";
        start.Environment["TF_BUILD"] = isAzure ? "True" : null;
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (output, await errors);
    }
}
