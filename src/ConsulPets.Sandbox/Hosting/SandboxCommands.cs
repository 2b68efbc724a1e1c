using ConsulPets.Sandbox.ConsulBinaries;

namespace ConsulPets.Sandbox.Hosting;

/// <summary>
/// The commands of the program. Each ends everything that it started, and then returns the exit code.
/// </summary>
internal static class SandboxCommands
{
    private const string BackupNotice =
        "Scheduled backups do not work in the sandbox. To save data, use Save-ConsulSnapshot.";

    public static async Task<int> DemoAsync(SandboxOptions options, Signals signals)
    {
        Console.WriteLine("Starting a sandbox for the demo. To stop, press Ctrl-C.");
        return await RunScriptAsync("play.ps1", ["-NoProfile"], options, signals);
    }

    public static async Task<int> ShellAsync(SandboxOptions options, Signals signals)
    {
        Console.WriteLine("Opening PowerShell on a sandbox. To end both, run: exit");
        Console.WriteLine(BackupNotice);
        return await RunScriptAsync("session.ps1", ["-NoExit"], options, signals);
    }

    public static async Task<int> StartAsync(
        SandboxOptions options,
        bool isQuiet,
        bool untilInputEnds,
        CancellationToken cancellationToken
    )
    {
        await using SandboxHost sandbox = await SandboxHost.StartAsync(
            options,
            isQuiet ? static _ => { } : Console.Error.WriteLine,
            cancellationToken
        );
        Console.WriteLine(
            isQuiet
                ? sandbox.KubeConfig
                : $"""
                The sandbox runs until you press Ctrl-C. To use it, run in PowerShell:

                  $env:KUBECONFIG = '{sandbox.KubeConfig}'
                  Import-Module '{PowerShellProcess.ModuleManifest}'
                  New-ConsulPetSet consul -Image {sandbox.ConsulImage} -Wait

                {BackupNotice}
                """
        );
        Task inputEnds = untilInputEnds
            ? Task.Run(Console.In.ReadToEnd, CancellationToken.None)
            : Task.Delay(Timeout.Infinite, cancellationToken);
        await sandbox.WaitAsync(inputEnds, cancellationToken);
        return 0;
    }

    public static async Task<int> FindConsulAsync(string? program, CancellationToken cancellationToken)
    {
        using var finder = new ConsulFinder(ConsulSearch.FromEnvironment(program), Console.Error.WriteLine);
        ConsulBinary binary = await finder.FindAsync(cancellationToken);
        Console.WriteLine(binary.Version);
        Console.WriteLine(binary.Path);
        return 0;
    }

    private static async Task<int> RunScriptAsync(
        string script,
        string[] powerShellOptions,
        SandboxOptions options,
        Signals signals
    )
    {
        Task installTask = PowerShellProcess.InstallAsync(signals.ShutdownToken);
        TextWriter messages = Console.Error;
        await using SandboxHost sandbox = await SandboxHost.StartAsync(
            options,
            text => messages.WriteLine(text),
            signals.ShutdownToken
        );
        await installTask;

        // PowerShell has the terminal now, and a line would break its prompt or progress bar. A Pod reports a failed
        // download in its status.
        messages = TextWriter.Null;
        return await PowerShellProcess.RunAsync(sandbox, script, powerShellOptions, signals);
    }
}
