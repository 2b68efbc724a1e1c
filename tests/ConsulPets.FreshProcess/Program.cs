using System.Diagnostics;
using System.Management.Automation;
using System.Management.Automation.Runspaces;
using System.Reflection;
using ConsulPets.FreshProcess;

// Usage: ConsulPets.FreshProcess [--kill-after-write=<writes to skip, comma-separated>] <script> [assembly to preload]
//
// It prints each output object, "error: <id>: <text>" for each error, and "loaded: <context>: <name> <version>"
// for each loaded assembly. With --kill-after-write, it also prints verbose messages. As soon as one reports a write
// that is not to be skipped, it prints "killed after: <kind> <name>" and kills itself (SIGKILL). Skip writes of a kind
// ("DeletePod") or a single write ("Secret consul-token"). With --first-shells as the only argument, it runs
// FirstShells instead of a script.
if (args is ["--first-shells"])
{
    FirstShells.Open();
    return;
}

const string KillOption = "--kill-after-write=";
string[]? writesToSkip = args[0].StartsWith(KillOption, StringComparison.Ordinal)
    ? args[0][KillOption.Length..].Split(',')
    : null;
args = writesToSkip is null ? args : args[1..];
if (args.Length > 1)
{
    Assembly.LoadFrom(args[1]);
}

var state = InitialSessionState.CreateDefault2();
if (OperatingSystem.IsWindows())
{
    // Without pwsh's configuration, the policy is Restricted, which rejects the module's .ps1xml files.
    state.ExecutionPolicy = Microsoft.PowerShell.ExecutionPolicy.RemoteSigned;
}

using Runspace runspace = RunspaceFactory.CreateRunspace(state);
runspace.Open();
using var shell = PowerShell.Create(runspace);
if (writesToSkip is not null)
{
    shell.Streams.Verbose.DataAdding += (_, eventArgs) => KillAfterWrite(eventArgs.ItemAdded.ToString()!);
}

try
{
    foreach (PSObject item in shell.AddScript(args[0]).Invoke())
    {
        Console.WriteLine(item);
    }
}
catch (RuntimeException exception)
{
    Console.WriteLine($"error: {exception.ErrorRecord.FullyQualifiedErrorId}: {exception.Message}");
}

foreach (ErrorRecord error in shell.Streams.Error)
{
    Console.WriteLine($"error: {error.FullyQualifiedErrorId}: {error}");
}

foreach (Assembly assembly in AppDomain.CurrentDomain.GetAssemblies())
{
    string context = System.Runtime.Loader.AssemblyLoadContext.GetLoadContext(assembly)?.Name ?? "none";
    Console.WriteLine($"loaded: {context}: {assembly.GetName().Name} {assembly.GetName().Version}");
}

void KillAfterWrite(string message)
{
    Console.WriteLine($"verbose: {message}");
    const string WriteMarker = ": written: ";
    if (message.Split(WriteMarker) is not [_, string write])
    {
        return;
    }

    string kind = write.Split(' ')[0];
    if (writesToSkip!.Contains(write) || writesToSkip.Contains(kind))
    {
        return;
    }

    Console.WriteLine($"killed after: {write}");
    Console.Out.Flush();
    Process.GetCurrentProcess().Kill();
}
