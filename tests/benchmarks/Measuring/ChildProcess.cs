using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ConsulPets.Benchmarks.Measuring;

internal sealed record ChildResult(double Milliseconds, string Output);

/// <summary>Runs and measures processes. A process that takes too long is killed.</summary>
internal static class ChildProcess
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    // The runtime is in <dotnet>/shared/Microsoft.NETCore.App/<version>/. The path of this process can be that of its
    // own executable.
    private static readonly string Dotnet = Path.GetFullPath(
        Path.Combine(
            RuntimeEnvironment.GetRuntimeDirectory(),
            "..",
            "..",
            "..",
            OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"
        )
    );

    /// <summary>Runs a copy of this program in one of its modes.</summary>
    public static Task<ChildResult> RunSelfAsync(string folder, params string[] arguments) =>
        RunAsync(Dotnet, [Path.Combine(folder, $"{typeof(ChildProcess).Assembly.GetName().Name}.dll"), .. arguments]);

    /// <summary>Runs a program that must succeed.</summary>
    public static async Task<ChildResult> RunAsync(string program, IEnumerable<string> arguments, string? input = null)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        long startTime = Stopwatch.GetTimestamp();
        using Process process = Process.Start(startInfo)!;
        try
        {
            using var deadline = new CancellationTokenSource(Timeout);
            await process.StandardInput.WriteAsync(input.AsMemory(), deadline.Token);
            process.StandardInput.Close();
            Task<string> output = process.StandardOutput.ReadToEndAsync(deadline.Token);
            string errors = await process.StandardError.ReadToEndAsync(deadline.Token);
            string text = await output;
            await process.WaitForExitAsync(deadline.Token);
            double milliseconds = Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
            return process.ExitCode == 0
                ? new ChildResult(milliseconds, text)
                : throw new InvalidOperationException(
                    $"{program} {string.Join(' ', startInfo.ArgumentList)}: {errors}{text}"
                );
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }
}
