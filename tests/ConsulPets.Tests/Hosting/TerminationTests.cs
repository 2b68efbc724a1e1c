using System.Diagnostics;
using System.Globalization;

namespace ConsulPets.Tests.Hosting;

/// <summary>
/// A runner, a container, or a closed terminal ends the process with a signal, so that no finally block runs.
/// </summary>
[Trait(Tier.Trait, Tier.CI)]
public sealed class TerminationTests : FakeShellTest
{
    private const int Hangup = 1;
    private const int Terminate = 15;

    [LinuxTheory]
    [InlineData("Measure-ConsulSnapshot -PetSet consul", Terminate)]
    [InlineData("Measure-ConsulSnapshot -PetSet consul", Hangup)]
    [InlineData("Save-ConsulSnapshot consul -Path $env:TMPDIR", Terminate)]
    public async Task Signal_during_a_download_leaves_no_file(string command, int signal)
    {
        string folder = Directory.CreateDirectory(Path.Combine(Server.Folder, "temporary")).FullName;
        Server.Delay("GET", ".*/v1/snapshot", new TaskCompletionSource().Task);
        string program = Path.Combine(AppContext.BaseDirectory, "ConsulPets.FreshProcess.dll");
        string script = $"Import-Module '{Repository.Manifest}'; {command} -KubeConfig '{Server.KubeConfig}'";

        // A process inherits ignored signals, as under nohup. With diagnostics, .NET has files of its own in the
        // folder.
        var start = new ProcessStartInfo(
            "env",
            ["--default-signal", $"TMPDIR={folder}", "DOTNET_EnableDiagnostics=0", "dotnet", program, script]
        );
        using Process process = Process.Start(start)!;
        try
        {
            Assert.True(SpinWait.SpinUntil(() => process.HasExited || IsDownloading(), TimeSpan.FromMinutes(2)));
            Assert.NotEmpty(Entries(folder));
            using Process kill = Process.Start(
                "sh",
                ["-c", string.Create(CultureInfo.InvariantCulture, $"kill -{signal} {process.Id}")]
            );
            await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        }
        finally
        {
            process.Kill();
        }

        Assert.Equal(128 + signal, process.ExitCode);
        Assert.Empty(Entries(folder));
    }

    // PowerShell has a socket for Enter-PSHostProcess.
    private static IEnumerable<string> Entries(string folder) =>
        Directory
            .GetFileSystemEntries(folder)
            .Where(static path => !path.Contains("CoreFxPipe_", StringComparison.Ordinal));

    private bool IsDownloading() =>
        Server.Requests.Any(static request => request.Path.EndsWith("/v1/snapshot", StringComparison.Ordinal));
}
