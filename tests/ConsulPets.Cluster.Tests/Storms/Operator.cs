using System.Diagnostics;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>One command in its own PowerShell, which reaches the API server through a relay.</summary>
internal sealed class Operator : IDisposable
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(15);

    private readonly Process process;
    private readonly Task<bool> outputTask;
    private int writes;
    private bool isKilled;

    public Operator(TestNamespace ns, string name, StormCommand command, Timeline timeline, Referee referee)
    {
        (Name, Command) = (name, command);
        Relay = new ApiRelay(ns, name);
        Func<ApiRequest, Action?> checkRequest = referee.CreateRequestCheck(
            name,
            () => outputTask is { IsCompleted: false },
            command.TakesLease
        );
        Relay.OnRequest = request =>
        {
            Interlocked.Add(ref writes, request.IsWrite ? 1 : 0);
            return checkRequest(request);
        };
        timeline.Add($"{name}: {command.Script}");
        string script = $$"""
            $image = '{{ns.Cluster.ConsulImage}}'; $ConfirmPreference = 'None'; $ErrorActionPreference = 'Stop'; $folder = '{{ns.Folder}}'
            Import-Module '{{Repository.Manifest}}'
            $PSDefaultParameterValues = @{ '*:Verbose' = $true; '*:TimeoutSeconds' = 120 }
            try {
                . { {{command.Script}} } *>&1 | ForEach-Object { "$($_.GetType().Name): $_" }
                'confirmed'
            }
            catch { "error: $($_.FullyQualifiedErrorId): $_" }
            exit 0
            """;
        ProcessStartInfo start = OwnSession.CreateStartInfo(
            JobStep.PowerShell.GetAwaiter().GetResult(),
            "-NoProfile",
            "-NonInteractive",
            "-Command",
            script
        );
        start.Environment["KUBECONFIG"] = Relay.KubeConfig;
        start.Environment["POWERSHELL_TELEMETRY_OPTOUT"] = "1";
        process = Process.Start(start)!;
        outputTask = Task.Run(async () =>
        {
            bool isConfirmed = false;
            while (await process.StandardOutput.ReadLineAsync() is { } line)
            {
                isConfirmed |= line == "confirmed";
                CanLeaveLease |= line.StartsWith($"error: {ErrorId.LeaseLost},", StringComparison.Ordinal);
                if (line.StartsWith("error: ", StringComparison.Ordinal) && !IsDeclaredError(line))
                {
                    timeline.AddViolation($"{name} ended with an error that the module does not declare: {line}");
                }
                else if (
                    line == "confirmed"
                    || ((string[])["error: ", "WarningRecord: ", ": written: "]).Any(line.Contains)
                )
                {
                    timeline.Add($"{name}: {line.Split($"{ns.Name}/consul: ")[^1]}");
                }
            }

            return isConfirmed;
        });
    }

    public string Name { get; }

    public StormCommand Command { get; }

    public ApiRelay Relay { get; }

    /// <summary>The number of requests so far that change something, including those for the Lease.</summary>
    public int Writes => writes;

    public bool HasEnded => process.HasExited;

    public int ProcessId => process.Id;

    /// <summary>Whether a fault, or a busy machine, can have kept it from releasing its Lease.</summary>
    public bool CanLeaveLease { get; set; }

    public void Signal(string signal)
    {
        isKilled |= signal == "KILL";
        if (!HasEnded)
        {
            StormFaults.Signal(process.Id, signal);
        }
    }

    /// <summary>Waits for the end, and returns whether the command reported success.</summary>
    public bool WaitForSuccess()
    {
        Assert.True(process.WaitForExit(CommandTimeout), $"{Name} does not end");
        Assert.True(isKilled || process.ExitCode == 0, $"{Name} has crashed with exit code {process.ExitCode}");
        bool isConfirmed = outputTask.GetAwaiter().GetResult();
        Assert.False(isConfirmed && Command.MustFail, $"{Name} has accepted wrong arguments");
        return isConfirmed;
    }

    public void Dispose()
    {
        process.Kill(entireProcessTree: true);
        outputTask.Wait();
        process.Dispose();
        Relay.Dispose();
    }

    private static bool IsDeclaredError(string line) => Enum.TryParse<ErrorId>(line.Split(' ', ',', ':')[2], out _);
}
