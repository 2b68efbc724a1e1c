using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

internal static class SandboxProcess
{
    /// <summary>Starts a sandbox that ends with its standard input, also if this process is killed.</summary>
    /// <returns>The administrator's kubeconfig, and an action that ends the sandbox earlier.</returns>
    public static (string KubeConfig, Action End) Start()
    {
        ProcessStartInfo start = OwnSession.CreateStartInfo(
            "ConsulPets.Sandbox.dll",
            "start",
            "--quiet",
            "--until-input-ends"
        );
        start.RedirectStandardInput = start.RedirectStandardError = true;
        Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        EventHandler atExit = (_, _) => End(process);
        AppDomain.CurrentDomain.ProcessExit += atExit;
        Task<string?> line = process.StandardOutput.ReadLineAsync();
        if (line.Wait(Wait.Timeout) && line.GetAwaiter().GetResult() is { Length: > 0 } kubeConfig)
        {
            return (kubeConfig, EndNow);
        }

        EndNow();
        throw new InvalidOperationException($"the sandbox did not start: {errors.GetAwaiter().GetResult()}");

        void EndNow()
        {
            AppDomain.CurrentDomain.ProcessExit -= atExit;
            End(process);
        }
    }

    private static void End(Process process)
    {
        process.StandardInput.Close();
        if (!process.WaitForExit(TimeSpan.FromSeconds(30)))
        {
            process.Kill(entireProcessTree: true);
        }

        process.Dispose();
    }
}
