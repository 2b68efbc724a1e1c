using System.Management.Automation;
using ConsulPets.Tests.Snapshots;

namespace ConsulPets.Tests.Hosting;

/// <summary>After Ctrl-C, PowerShell rejects all output at once, and then calls StopProcessing for one command after the other.</summary>
public sealed class LateStopTests : SnapshotFilesTest
{
    private readonly TaskCompletionSource response = new();

    [Fact]
    public void Command_that_shows_progress_after_Ctrl_C_says_where_it_stopped()
    {
        StopRestore(meanwhile: static () => { });
        Assert.Contains("stopped. The data was not replaced.", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Command_that_fails_after_Ctrl_C_says_where_it_stopped()
    {
        Server.On("GET", ".*/v1/snapshot", 403, "Permission denied");
        StopRestore(meanwhile: response.SetResult);
        Assert.Contains("stopped. The data was not replaced.", Shell.Host.Screen, StringComparison.Ordinal);
    }

    private void StopRestore(Action meanwhile)
    {
        Server.Delay("GET", ".*/v1/snapshot", response.Task);
        using PowerShell running = Shell.Create(
            $"& $send -Path $file -OnStop $meanwhile | Restore-ConsulSnapshot -PetSet consul @kube -PreviousPath '{Folder}' -SkipTest -Force -Confirm:$false",
            ("send", new CmdletInfo("Send-Path", typeof(SendPathCommand))),
            ("file", Repository.PathOf("tests", "released", "0.2", "snapshot.snap")),
            ("meanwhile", meanwhile)
        );
        running.BeginInvoke();
        Assert.True(SpinWait.SpinUntil(() => Directory.GetFiles(Folder, "*previous*").Length > 0, TimeSpan.FromMinutes(2)));
        running.Stop();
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
