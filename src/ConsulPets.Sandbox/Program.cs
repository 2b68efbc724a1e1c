using System.CommandLine;
using System.Runtime.InteropServices;
using ConsulPets.Sandbox;
using ConsulPets.Sandbox.Hosting;

Option<string?> folder = new("--folder") { Description = "Keep the kubeconfig, logs, and volumes in this folder." };
Option<string?> consul = new("--consul")
{
    Description = "Run this Consul program. By default, the sandbox finds or downloads one.",
};
Option<int> nodes = new("--nodes")
{
    Description = "The number of simulated nodes.",
    DefaultValueFactory = static _ => 3,
};
Option<bool> quiet = new("--quiet") { Description = "Print only the path of the kubeconfig." };
Option<bool> untilInputEnds = new("--until-input-ends")
{
    Description = "End when standard input ends, for programs that start the sandbox.",
};
using var signals = new Signals();
SandboxOptions ReadOptions(ParseResult result) =>
    new()
    {
        Folder = result.GetValue(folder),
        ConsulProgram = result.GetValue(consul),
        Nodes = result.GetValue(nodes),
    };
static Task<int> RunOnLinux(Func<Task<int>> command) =>
    SupportedSystem.RunAsync(command, RuntimeInformation.IsOSPlatform);

Command demoCommand = new("demo", "Plays a story with real Consul servers.") { folder, consul, nodes };
demoCommand.SetAction((result, _) => RunOnLinux(() => SandboxCommands.DemoAsync(ReadOptions(result), signals)));
Command shellCommand = new("shell", "Opens a PowerShell prompt with the module and a sandbox of its own.")
{
    folder,
    consul,
    nodes,
};
shellCommand.SetAction((result, _) => RunOnLinux(() => SandboxCommands.ShellAsync(ReadOptions(result), signals)));
Command startCommand = new("start", "Runs a sandbox for other programs until Ctrl-C.")
{
    folder,
    consul,
    nodes,
    quiet,
    untilInputEnds,
};
startCommand.SetAction(
    (result, _) =>
        RunOnLinux(() =>
            SandboxCommands.StartAsync(
                ReadOptions(result),
                result.GetValue(quiet),
                result.GetValue(untilInputEnds),
                signals.ShutdownToken
            )
        )
);
Command consulCommand = new("consul", "Finds or downloads a Consul program, and prints its version and its path.")
{
    consul,
};
consulCommand.SetAction((result, _) => SandboxCommands.FindConsulAsync(result.GetValue(consul), signals.ShutdownToken));

RootCommand root = new("A small Kubernetes API on this machine that runs Pods as local processes, for demos and tests.")
{
    demoCommand,
    shellCommand,
    startCommand,
    consulCommand,
};
try
{
    var configuration = new InvocationConfiguration
    {
        EnableDefaultExceptionHandler = false,
        ProcessTerminationTimeout = null,
    };
    return await root.Parse(args).InvokeAsync(configuration);
}
catch (OperationCanceledException) when (signals.ShutdownToken.IsCancellationRequested)
{
    return 130;
}
catch (Exception exception)
{
    await Console.Error.WriteLineAsync(exception.Message);
    return 1;
}
