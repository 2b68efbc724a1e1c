using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Management.Automation;
using System.Management.Automation.Runspaces;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>A session in this process that has imported the module.</summary>
internal sealed class WarmSession : IDisposable
{
    private readonly Runspace runspace = RunspaceFactory.CreateRunspace(InitialSessionState.CreateDefault2());

    public WarmSession()
    {
        runspace.Open();
        Run($"Import-Module '{Settings.Manifest}' -ErrorAction Stop");
    }

    /// <summary>Runs a script that must succeed. Returns its output and, with -Debug, the number of requests.</summary>
    public (Collection<PSObject> Objects, int Requests) Run(string script)
    {
        using PowerShell shell = PowerShell.Create(runspace).AddScript(script);
        Collection<PSObject> objects = shell.Invoke();
        if (shell.Streams.Error.Count > 0)
        {
            throw new InvalidOperationException($"{script}: {shell.Streams.Error[0]}");
        }

        int requests = shell.Streams.Debug.Count(static record =>
            record.Message.StartsWith("GET ", StringComparison.Ordinal)
        );
        return (objects, requests);
    }

    /// <summary>Returns the duration of a script in milliseconds.</summary>
    public double Time(string script)
    {
        long startTime = Stopwatch.GetTimestamp();
        Run(script);
        return Stopwatch.GetElapsedTime(startTime).TotalMilliseconds;
    }

    public void Dispose() => runspace.Dispose();
}
