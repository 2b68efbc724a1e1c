using System.ComponentModel;
using System.Diagnostics;

namespace ConsulPets.Engine.Helm;

/// <param name="Output">Can contain all secrets of the release.</param>
/// <param name="Error">Helm's error without the warnings before it. It can quote values.</param>
internal sealed record HelmResult(int ExitCode, string Output, string Error);

/// <summary>A running Helm. Disposing of it ends the process.</summary>
internal sealed class HelmProcess : IAsyncDisposable
{
    // Linux derives the start of a process from the time of the boot, which is not exact.
    private static readonly TimeSpan StartTolerance = TimeSpan.FromSeconds(10);

    private readonly Process process;

    public HelmProcess(Process process)
    {
        this.process = process;
        Id = new HelmProcessId(Environment.MachineName, process.Id, DateTimeOffset.UtcNow);
        process.StandardInput.Close();
        Completion = ReadResultAsync();
    }

    public HelmProcessId Id { get; }

    public Task<HelmResult> Completion { get; }

    /// <summary>Returns whether a process has ended. Null if it was started on another computer.</summary>
    public static bool? HasEnded(HelmProcessId id)
    {
        if (id.Computer != Environment.MachineName)
        {
            return null;
        }

        try
        {
            using var process = Process.GetProcessById(id.Id);
            TimeSpan difference = process.StartTime.ToUniversalTime() - id.Started.UtcDateTime;

            // A process without memory has ended, and only waits until its parent notices that.
            return difference.Duration() > StartTolerance || process.WorkingSet64 == 0;
        }
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException)
        {
            return true;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
        }

        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<HelmResult> ReadResultAsync()
    {
        Task<string> outputTask = process.StandardOutput.ReadToEndAsync();
        Task<string> errorTask = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        int exitCode = process.ExitCode;
        string[] errorLines = (await errorTask).Split('\n', StringSplitOptions.TrimEntries);
        int start = Array.FindIndex(errorLines, static line => line.StartsWith("Error: ", StringComparison.Ordinal));
        string error = string.Join(' ', errorLines.Skip(start)).Trim();
        return new HelmResult(exitCode, await outputTask, start < 0 ? error : error["Error: ".Length..]);
    }
}
