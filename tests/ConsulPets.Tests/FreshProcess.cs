using System.Diagnostics;

namespace ConsulPets.Tests;

/// <summary>Runs a script in a new process, to check which assemblies it loads.</summary>
public static class FreshProcess
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Runs a script and returns its output lines.</summary>
    /// <param name="script">The script.</param>
    /// <param name="preload">An assembly to load into the default context first.</param>
    /// <param name="environment">Environment variables.</param>
    public static string[] Run(string script, string? preload = null, params (string Name, string Value)[] environment)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "ConsulPets.FreshProcess.dll");
        var startInfo = new ProcessStartInfo("dotnet", preload is null ? [program, script] : [program, script, preload])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in environment)
        {
            startInfo.Environment[name] = value;
        }

        using Process process = Process.Start(startInfo)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        if (!process.WaitForExit(Timeout))
        {
            process.Kill();
            throw new TimeoutException(script);
        }

        Assert.True(process.ExitCode == 0, errors.GetAwaiter().GetResult());
        return output
            .GetAwaiter()
            .GetResult()
            .ReplaceLineEndings("\n")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
