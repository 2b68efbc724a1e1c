using System.Diagnostics;

namespace ConsulPets.Sandbox.Hosting;

/// <summary>The PowerShell that the repository's tool manifest names.</summary>
internal static class PowerShellProcess
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(3);

    /// <summary>The manifest of the module in the clone that contains this program.</summary>
    public static string ModuleManifest { get; } = Path.Combine(FindRepositoryRoot(), "ConsulPets.psd1");

    private static string RepositoryRoot => Path.GetDirectoryName(ModuleManifest)!;

    /// <summary>Installs PowerShell in NuGet's folder if it is not there.</summary>
    public static async Task InstallAsync(CancellationToken cancellationToken)
    {
        try
        {
            await ExternalProgram.RunAsync("dotnet", ["tool", "restore"], cancellationToken, RepositoryRoot);
        }
        catch (IOException exception)
        {
            const string Problem = "Cannot install PowerShell. Check the connection to your NuGet source, then retry.";
            throw new InvalidOperationException($"{Problem} {exception.Message}", exception);
        }
    }

    /// <summary>Runs one of the scripts of the Demo folder on this terminal.</summary>
    /// <returns>The exit code of PowerShell.</returns>
    public static async Task<int> RunAsync(SandboxHost sandbox, string script, string[] options, Signals signals)
    {
        string[] arguments =
        [
            "pwsh",
            "-NoLogo",
            .. options,
            "-WorkingDirectory",
            Environment.CurrentDirectory,
            "-File",
            Path.Combine(AppContext.BaseDirectory, "Demo", script),
            "-Module",
            ModuleManifest,
            "-Image",
            sandbox.ConsulImage,
        ];
        var startInfo = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = RepositoryRoot };

        // These variables lead to the user's own Consul, which is not in the sandbox.
        string[] consulVariables =
        [
            .. startInfo.Environment.Keys.Where(static name =>
                name.StartsWith("CONSUL_", StringComparison.OrdinalIgnoreCase)
            ),
        ];
        foreach (string name in consulVariables)
        {
            startInfo.Environment.Remove(name);
        }

        startInfo.Environment["KUBECONFIG"] = sandbox.KubeConfig;
        startInfo.Environment["POWERSHELL_UPDATECHECK"] = "Off";

        // Without this variable, PowerShell requires .NET 10. The setting "rollForward" of the tool manifest does not
        // help, because it applies only to the launcher that starts PowerShell.
        startInfo.Environment.TryAdd("DOTNET_ROLL_FORWARD", "Major");

        // At an interactive prompt, Ctrl-C ends a command and not the prompt.
        signals.IgnoreInterrupt = options.Contains("-NoExit");
        using Process process = Process.Start(startInfo)!;
        try
        {
            await sandbox.WaitAsync(process.WaitForExitAsync(CancellationToken.None), signals.ShutdownToken);
        }
        finally
        {
            // Ctrl-C reaches PowerShell, too, which then ends by itself.
            if (!process.WaitForExit(GracePeriod))
            {
                process.Kill(entireProcessTree: true);
                await process.WaitForExitAsync(CancellationToken.None);
                RestoreTerminal();
            }
        }

        signals.ShutdownToken.ThrowIfCancellationRequested();
        return process.ExitCode;
    }

    // A prompt turns off the terminal's echo, and a killed prompt does not turn it on again.
    private static void RestoreTerminal()
    {
        if (!OperatingSystem.IsWindows() && !Console.IsInputRedirected)
        {
            using Process stty = Process.Start("stty", "sane");
            stty.WaitForExit();
        }
    }

    private static string FindRepositoryRoot()
    {
        string? folder = AppContext.BaseDirectory;
        while (folder is not null && !File.Exists(Path.Combine(folder, "ConsulPets.psd1")))
        {
            folder = Path.GetDirectoryName(folder);
        }

        return folder
            ?? throw new InvalidOperationException(
                "Cannot find the ConsulPets module. Run the sandbox from a clone of the repository."
            );
    }
}
