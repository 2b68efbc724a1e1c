using System.Management.Automation;

namespace ConsulPets.Cluster.Tests.Storms;

/// <summary>An operator who does what Test-ConsulPetSet says, and nothing else.</summary>
internal sealed class Healer : IDisposable
{
    private static readonly TimeSpan HealTimeout = TimeSpan.FromMinutes(8);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly Timeline timeline;
    private readonly Referee referee;
    private readonly ApiRelay relay;
    private readonly Shell shell;
    private int commandCount;

    public Healer(TestNamespace ns, Timeline timeline, Referee referee)
    {
        (this.timeline, this.referee) = (timeline, referee);
        relay = new ApiRelay(ns, "healer");
        shell = ns.NewShell(relay.KubeConfig);
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*:KubeConfig"] = relay.KubeConfig, ["*:TimeoutSeconds"] = 120 }
        );

        // PowerShell pipes text to programs through Out-String, which is in a module that the engine does not have.
        shell.Ok("function global:Out-String { process { $_ } }");
    }

    /// <summary>Runs a command, and returns whether it succeeds.</summary>
    public bool Run(string script)
    {
        string name = $"H{++commandCount}";
        relay.OnRequest = referee.CreateRequestCheck(name, isRunning: static () => false);
        timeline.Add($"{name}: {script}");
        ShellResult result = shell.Run(script);
        string outcome = result.Errors is [var error, ..] ? $"error: {result.ErrorId}: {error}" : "confirmed";
        timeline.Add($"{name}: {outcome}");
        return result.Errors.Count == 0;
    }

    /// <summary>Returns whether a pipeline that uses -Deep as its gate would deploy now.</summary>
    public bool PassesDeepCheck()
    {
        relay.OnRequest = static _ => null;
        ShellResult result = shell.Run("Test-ConsulPetSet consul -Deep -Quiet");
        bool passes = result.Errors.Count == 0 && result.Output is [{ BaseObject: true }];
        timeline.Add($"DEEP {(passes ? "passes" : "does not pass")}");
        return passes;
    }

    public void Heal()
    {
        TimeSpan deadline = timeline.Now + HealTimeout;
        string? previousText = null;
        while (shell.Ok("Test-ConsulPetSet consul").Output.Where(IsFinding).ToArray() is { Length: > 0 } findings)
        {
            PSObject finding = findings.FirstOrDefault(static check => check.Text("Fix").Length > 0) ?? findings[0];
            string text =
                $"check {finding.Text("Name")} {finding.Text("Result")} {finding.Text("Cause")}: "
                + $"{finding.Text("Detail")}";
            Assert.True(timeline.Now < deadline, $"The advice does not heal the set: {text} {finding.Text("Fix")}");
            if (text != previousText)
            {
                timeline.Add(text);
                previousText = text;
            }

            if (finding.Text("Fix") is { Length: > 0 } fix)
            {
                // A fix that deletes data only lists it. The detail names the command that deletes it.
                string[] detailParts = finding.Text("Detail").Split("pipe the list to ");
                Run(detailParts is [_, var deleteCommand] ? $"{fix} | {deleteCommand.TrimEnd('.')}" : fix);
            }

            Thread.Sleep(Pause);
        }
    }

    public void Dispose()
    {
        shell.Dispose();
        relay.Dispose();
    }

    // Five servers share three nodes, and all volumes share the disk of this machine. Restarts are the storm's own
    // work.
    private static bool IsFinding(PSObject check) =>
        (check.Text("Result"), check.Text("Name")) switch
        {
            ("Passed" or "Skipped", _) or ("Warning", "Spread" or "Nodes" or "Disk") => false,
            ("Warning", "Pods") => !check.Text("Detail").Contains("restarted", StringComparison.Ordinal),
            _ => true,
        };
}
