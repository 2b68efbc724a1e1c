using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

internal static class SandboxProcess
{
    /// <summary>Starts a sandbox and returns its administrator's kubeconfig. It ends with its standard input, also if this process is killed.</summary>
    public static string Start()
    {
        ProcessStartInfo start = OwnSession.For("ConsulPets.Sandbox.dll", "start", "--quiet", "--until-input-ends");
        start.RedirectStandardInput = start.RedirectStandardError = true;
        Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => End(process);
        Task<string?> line = process.StandardOutput.ReadLineAsync();
        if (line.Wait(Wait.Limit) && line.GetAwaiter().GetResult() is { Length: > 0 } kubeConfig)
        {
            return kubeConfig;
        }

        End(process);
        throw new InvalidOperationException($"the sandbox did not start: {errors.GetAwaiter().GetResult()}");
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
