using System.Management.Automation;
using ConsulPets.Tests.Snapshots;

namespace ConsulPets.Tests.Hosting;

/// <summary>
/// After Ctrl-C, PowerShell rejects all output at once, and then calls StopProcessing for one command after the other.
/// </summary>
public sealed class LateStopTests : SnapshotFilesTest
{
    private readonly TaskCompletionSource response = new();

    [Fact]
    public void Command_that_shows_progress_after_Ctrl_C_says_where_it_stopped()
    {
        using PowerShell running = StartRestore(onStop: null);
        running.Stop();
        Assert.Contains("stopped. The data was not replaced.", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Command_that_is_stopped_before_it_can_report_an_error_says_where_it_stopped()
    {
        var lastEvent = new TaskCompletionSource();
        Server.On("GET", ".*/v1/snapshot", 403, "Permission denied");
        using PowerShell running = StartRestore(onStop: lastEvent.SetResult);
        Server.Delay("POST", ".*/events", lastEvent.Task);
        response.SetResult();

        Assert.True(
            SpinWait.SpinUntil(
                () =>
                    Server.Requests.Any(static request =>
                        request.Body.Contains("CommandFailed", StringComparison.Ordinal)
                    ),
                TimeSpan.FromMinutes(2)
            )
        );
        running.Stop();
        Assert.Matches("Restore-ConsulSnapshot: .*Permission denied", Shell.Host.Screen);
        Assert.Contains("stopped. The data was not replaced.", Shell.Host.Screen, StringComparison.Ordinal);
    }

    private PowerShell StartRestore(Action? onStop)
    {
        Server.Delay("GET", ".*/v1/snapshot", response.Task);
        PowerShell running = Shell.Create(
            "& $send -Path $file -OnStop $onStop | Restore-ConsulSnapshot -PetSet consul @kube -PreviousPath "
                + $"'{Folder}' -SkipTest -Force -Confirm:$false",
            ("send", new CmdletInfo("Send-Path", typeof(SendPathCommand))),
            ("file", Repository.PathOf("tests", "released", "0.2", "snapshot.snap")),
            ("onStop", onStop)
        );
        running.BeginInvoke();
        Assert.True(
            SpinWait.SpinUntil(() => Directory.GetFiles(Folder, "*previous*").Length > 0, TimeSpan.FromMinutes(2))
        );
        return running;
    }

    /// <summary>Delays StopProcessing of the next command until that command has ended.</summary>
    [Cmdlet(VerbsCommunications.Send, "Path")]
    public sealed class SendPathCommand : PSCmdlet
    {
        private readonly TaskCompletionSource ended = new();

        [Parameter]
        public string? Path { get; set; }

        [Parameter]
        public Action? OnStop { get; set; }

        protected override void ProcessRecord()
        {
            try
            {
                WriteObject(new { Path });
            }
            finally
            {
                ended.SetResult();
            }
        }

        protected override void StopProcessing()
        {
            OnStop?.Invoke();
            ended.Task.Wait(TimeSpan.FromMinutes(2));
        }
    }
}
