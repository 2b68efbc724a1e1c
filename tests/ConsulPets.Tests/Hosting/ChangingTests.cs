using System.Diagnostics;
using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Prompts and Ctrl-C in commands that change a cluster.</summary>
public sealed class ChangingTests : FakeShellTest
{
    public static TheoryData<string> Commands =>
        [
            "New-ConsulPetSet other @kube",
            "Restart-ConsulPet consul-1 @kube",
            "Remove-ConsulPetSet consul @kube -PurgeVolumes",
            "Find-StalePet @kube -IntervalSeconds 2 | Remove-StalePet -IncludeVolume",
        ];

    [Theory]
    [MemberData(nameof(Commands))]
    public void WhatIf_shows_the_plan_and_writes_nothing(string command)
    {
        AddLeftovers();
        Shell.Ok($"{command} -WhatIf");
        Assert.Empty(Server.Writes);
        Assert.Contains("What if: default/", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("\n  1 ", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Empty(Shell.Host.Questions);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Nothing_is_written_if_the_user_answers_no(string command)
    {
        AddLeftovers();
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"{command} -Confirm");
        Assert.NotEmpty(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Confirm_false_skips_all_prompts(string command)
    {
        AddLeftovers();
        Shell.Ok($"{command} -Confirm:$false");
        Assert.Empty(Shell.Host.Questions);
        Assert.NotEmpty(Server.Writes);
    }

    [Fact]
    public void Restart_and_remove_ask_by_default()
    {
        AddLeftovers();
        Shell.Host.Answer = 2;
        Shell.Ok("Restart-ConsulPet consul-1 @kube");
        Shell.Ok("Remove-ConsulPetSet consul @kube");
        Assert.Equal(2, Shell.Host.Questions.Count);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void PurgeVolumes_asks_by_default()
    {
        Set.RecreatesPods = false;
        Set.Cluster.Remove("default", "statefulsets", "consul");
        foreach (string pod in (string[])["consul-0", "consul-1", "consul-2"])
        {
            Set.Cluster.Remove("default", "pods", pod);
        }

        Shell.Host.Answer = 1; // Yes, No
        Shell.Ok("New-ConsulPetSet consul @kube -PurgeVolumes");
        Assert.Contains("data-consul-0", Assert.Single(Shell.Host.Questions), StringComparison.Ordinal);
        Assert.Empty(Server.Writes);

        Shell.Ok("New-ConsulPetSet consul @kube -PurgeVolumes -Confirm:$false");
        Assert.Equal(
            3,
            Server.Writes.Count(static write =>
                write is { Method: "DELETE" } && write.Path.Contains("persistentvolumeclaims", StringComparison.Ordinal)
            )
        );
        Assert.Single(Shell.Host.Questions);
    }

    [Fact]
    public void Stale_members_are_removed_through_the_pipeline()
    {
        Set.AddStaleMember(7, isPeer: true);
        Shell.Ok("Get-ConsulPetSet @kube | Find-StalePet -IntervalSeconds 2 | Remove-StalePet -Confirm:$false");
        Assert.DoesNotContain(Set.Consul.Members, static member => member.Name == "consul-7");
        Assert.Equal(3, Set.Consul.Members.Count);
        Assert.Equal(3, Set.Consul.Peers.Count);
        Assert.All(Server.Writes, static write =>
            Assert.EndsWith("/proxy/v1/agent/force-leave/consul-7", write.Path, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Stale_volume_is_deleted_only_with_IncludeVolume()
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.AddClaim(4);
        ShellResult result = Shell.Ok("Find-StalePet @kube -IntervalSeconds 2 | Remove-StalePet -Confirm:$false");
        Assert.Contains("-IncludeVolume", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
        Shell.Ok("Find-StalePet @kube -IntervalSeconds 2 | Remove-StalePet -IncludeVolume -Confirm:$false");
        Assert.Equal(
            "/api/v1/namespaces/default/persistentvolumeclaims/data-consul-4",
            Assert.Single(Server.Writes).Path
        );
    }

    [Fact]
    public void Wait_shows_and_completes_its_progress()
    {
        Shell.Host.Clock = TimeProvider.System;
        Set.Consul.Leader = null;
        using PowerShell waiting = Shell.Create("Wait-ConsulPetSet consul @kube -For Leader");
        IAsyncResult run = waiting.BeginInvoke();
        Assert.True(SpinWait.SpinUntil(() => Shell.Host.Progress.Count > 0, DeadlineClock.HangLimit));
        Assert.Contains("no leader", Shell.Host.Progress[0].StatusDescription, StringComparison.Ordinal);
        Set.Consul.Change(static consul => consul.Leader = consul.Peers[0].NodeId);
        waiting.EndInvoke(run);
        Assert.Equal(ProgressRecordType.Completed, Shell.Host.Progress[^1].RecordType);
    }

    [Theory]
    [InlineData("Wait-ConsulPetSet consul @kube -For Leader")]
    [InlineData("Get-ConsulPetSet @kube")]
    [InlineData("Find-StalePet @kube -IntervalSeconds 600")]
    [InlineData("Restart-ConsulPet consul-1 @kube -Confirm:$false")]
    [InlineData("New-ConsulPetSet other @kube -Confirm:$false")]
    public async Task Ctrl_C_stops_a_command_that_waits(string command)
    {
        Shell.Host.Clock = TestClock.Frozen();
        var never = new TaskCompletionSource();
        bool waitsByItself =
            command.StartsWith("Wait", StringComparison.Ordinal)
            || command.StartsWith("Find", StringComparison.Ordinal);
        Set.AddClaim(4);
        if (waitsByItself)
        {
            Set.Consul.Leader = command.StartsWith("Wait", StringComparison.Ordinal) ? null : Set.Consul.Leader;
        }
        else
        {
            Server.Delay("*", "/apis/policy|.*/eviction|.*/agent/members", never.Task);
        }

        using PowerShell running = Shell.Create(command);
        running.BeginInvoke();
        await Server.WaitForRequestsAsync(request =>
            waitsByItself
                ? request.Path.EndsWith("/agent/members", StringComparison.Ordinal)
                : System.Text.RegularExpressions.Regex.IsMatch(request.Path, "/apis/policy$|/eviction$|/agent/members$")
        );
        await Task.Run(running.Stop).WaitAsync(DeadlineClock.HangLimit);
        int sent = Server.Requests.Count;
        never.SetResult();

        // The stopped command sends nothing more.
        Shell.Ok("Get-ConsulPetSet -KubeConfig $other", ("other", Server.KubeConfig));
        Assert.DoesNotContain(Server.Requests.Skip(sent), static request => request.IsWrite);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void ErrorAction_Stop_prevents_further_requests()
    {
        Shell.Run("Restart-ConsulPet none-such, consul-1 @kube -PetSet consul -Confirm:$false -ErrorAction Stop");
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Pipeline_can_stop_a_list_early()
    {
        Assert.Single(Shell.Ok("Get-ConsulPet @kube | ForEach-Object { $_; break }").Output);
    }

    public static TheoryData<string> RaftCommands =>
        [
            "Set-ConsulAutopilot consul @kube -MinQuorum 3",
            "Move-ConsulLeader consul @kube -To consul-2",
            $"Remove-ConsulRaftPeer {FakePetSet.LostPeer} @kube",
        ];

    [Theory]
    [MemberData(nameof(RaftCommands))]
    public void WhatIf_shows_the_change_to_Raft_and_writes_nothing(string command)
    {
        Set.AddLostPeer();
        string plan = Shell.Show($"{command} -WhatIf");
        Assert.Empty(Server.Writes);
        Assert.Matches(
            "What if: default/consul\n  1 (set MinQuorum to 3 \\(was 2\\)|transfer leadership from consul-0 to "
                + "consul-2 \\(as requested\\)|remove the Raft voter .* 4 -> 3 voters, tolerance 0 -> 1)",
            plan
        );
    }

    [Theory]
    [MemberData(nameof(RaftCommands))]
    public void Prompt_is_respected_and_can_be_disabled(string command)
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.AddLostPeer();
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"{command} -Confirm");
        Assert.Single(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
        Shell.Ok($"{command} -Confirm:$false");
        Assert.Single(Shell.Host.Questions);
        Assert.Single(Server.Writes);
    }

    [Theory]
    [InlineData("Set-ConsulAutopilot consul @kube -MinQuorum 2", "already has these settings")]
    [InlineData("Move-ConsulLeader consul @kube -To consul-0", "already the leader")]
    public void Command_does_nothing_if_the_state_is_already_reached(string command, string verbose)
    {
        ShellResult result = Shell.Ok($"{command} -PassThru -Confirm -Verbose");
        Assert.Single(result.Output);
        Assert.Contains(result.Verbose, text => text.Contains(verbose, StringComparison.Ordinal));
        Assert.Empty(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    private void AddLeftovers()
    {
        Set.AddStaleMember(5);
        Set.AddClaim(5);
    }
}
