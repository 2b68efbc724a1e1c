using System.Diagnostics;
using System.Globalization;
using System.Management.Automation;
using System.Management.Automation.Runspaces;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>
/// Runs in a new process: imports a module, runs a command, and prints both times. A script runs first, as in each
/// real session.
/// </summary>
internal static class HostMode
{
    /// <summary>Runs the benchmark. The module and the script can be empty.</summary>
    public static int Run(string manifest, string script)
    {
        using Runspace runspace = RunspaceFactory.CreateRunspace(InitialSessionState.CreateDefault2());
        runspace.Open();
        Invoke(runspace, static shell => shell.AddScript("if (-not (Get-Module).Name) { $PSVersionTable.PSEdition }"));
        long startTime = Stopwatch.GetTimestamp();
        if (manifest.Length > 0)
        {
            Invoke(runspace, shell =>
                shell.AddCommand("Import-Module").AddParameter("Name", manifest).AddParameter("ErrorAction", "Stop")
            );
        }

        double importMilliseconds = Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
        startTime = Stopwatch.GetTimestamp();
        if (script.Length > 0)
        {
            Invoke(runspace, shell => shell.AddScript(script));
        }

        double scriptMilliseconds = Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
        Console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{importMilliseconds:0.000} {scriptMilliseconds:0.000}")
        );
        return 0;
    }

    private static void Invoke(Runspace runspace, Func<PowerShell, PowerShell> addCommand)
    {
        using PowerShell shell = addCommand(PowerShell.Create(runspace));
        shell.Invoke();
        if (shell.Streams.Error.Count > 0)
        {
            throw new InvalidOperationException(shell.Streams.Error[0].ToString());
        }
    }
}
