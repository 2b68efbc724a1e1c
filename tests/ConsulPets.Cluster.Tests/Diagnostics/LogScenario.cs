using System.Collections.Concurrent;
using System.Management.Automation;

namespace ConsulPets.Cluster.Tests;

public sealed class LogScenario
{
    private const string Line = "\"$($_.Time.Ticks) $_\"";

    [Scenario(ClusterKind.Sandbox)]
    public void Following_five_servers_through_a_rolling_restart_returns_each_line_once(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "logs");
        using Shell shell = ns.Shell();
        using Shell follower = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 5 {ShortTimers}");
        AssertSelectsLines(shell);

        var logLines = new ConcurrentQueue<string>();
        using PowerShell following = follower.Create(
            $"Get-ConsulPetLog consul @kube -Follow -Level Debug | ForEach-Object {{ $logLines.Enqueue({Line}) }}",
            ("logLines", logLines)
        );
        IAsyncResult run = following.BeginInvoke();
        int count(string text) => logLines.Count(line => line.Contains(text, StringComparison.Ordinal));
        try
        {
            Wait.Until(
                () => run.IsCompleted || (shell.Servers().Count > 0 && count(" Debug ") > 0),
                "no debug line arrives"
            );
            string[] before = Stored(shell);
            shell.Ok("Restart-ConsulPetSet consul @kube");
            string[] stored = [.. before, .. Stored(shell)];
            Wait.Until(
                () => run.IsCompleted || !stored.Except(logLines).Any(),
                () => $"lines are missing: {string.Join('\n', stored.Except(logLines))}"
            );
            Assert.False(
                run.IsCompleted,
                $"{following.InvocationStateInfo.Reason} {following.Streams.Error.FirstOrDefault()}"
            );
            Assert.Equal((10, 5), (count("Starting Consul agent"), count("Exit code")));

            // The times of debug lines have only milliseconds, so two of them can be equal.
            Assert.Distinct(logLines.Where(static line => !line.Contains(" Debug ", StringComparison.Ordinal)));
        }
        finally
        {
            following.Stop();
        }

        dynamic state = shell.Ok("Watch-ConsulPetSet consul @kube -For Stable").Output[^1];
        Assert.Equal((5, 2), ((int)state.HealthyVoters, (int)state.FailureTolerance));
        Wait.Until(
            () =>
                shell
                    .Ok(
                        "(Watch-ConsulPetSet consul @kube -For Leader).NewEvents.Message -match "
                            + "'^(Started|Completed): Restart-ConsulPetSet'"
                    )
                    .Output.Count == 2,
            "the Events of the restart are missing"
        );
    }

    private static string[] Stored(Shell shell) =>
        [
            .. shell
                .Ok($"Get-ConsulPetLog consul @kube | ForEach-Object {{ {Line} }}")
                .Output.Select(static line => $"{line}"),
        ];

    private static void AssertSelectsLines(Shell shell)
    {
        DateTime[] times =
        [
            .. shell
                .Ok("(Get-ConsulPetLog consul @kube -Tail 3 -Since 1h).Time.ToUniversalTime()")
                .Output.Select(static time => (DateTime)time.BaseObject),
        ];
        Assert.Equal(15, times.Length);
        Assert.Equal(times.Order(), times);
        Assert.Matches(
            "Warning|Error",
            shell.One("Get-ConsulPetLog consul @kube -Pet *-1 -Level Warn -Tail 1").Text("Level")
        );
        Assert.Equal("consul-2", shell.One("Get-ConsulPet consul-2 @kube | Get-ConsulPetLog -Tail 1").Text("Pet"));
        shell.One(
            "do { Get-ConsulPetSet consul @kube | Get-ConsulPetLog -Follow | ForEach-Object { $_; "
                + "break } } while ($false)"
        );
        Assert.Single(shell.Run("Get-ConsulPetLog consul @kube -Previous").Warnings);
        Assert.Equal("PetNotFound", shell.Run("Get-ConsulPetLog consul @kube -Pet consul-9 -Follow").ErrorId);
        Assert.Equal("ContainerNotFound", shell.Run("Get-ConsulPetLog consul @kube -Container other -Follow").ErrorId);
    }
}
