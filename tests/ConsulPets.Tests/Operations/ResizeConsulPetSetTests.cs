using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>Prompts, plans, and errors of Resize-, Suspend-, and Resume-ConsulPetSet.</summary>
public sealed class ResizeConsulPetSetTests : FakeShellTest
{
    public static TheoryData<string, Action<FakeShell>, string, string, ErrorCategory, string> Refused =>
        new()
        {
            { "none", static _ => { }, "Resize-ConsulPetSet consul 0", "InvalidArgument", ErrorCategory.InvalidArgument, "Suspend-ConsulPetSet consul" },
            { "even number", static _ => { }, "Resize-ConsulPetSet consul 4", "EvenReplicas", ErrorCategory.InvalidArgument, "-Force" },
            { "suspended pet set", Suspend, "Resize-ConsulPetSet consul 3", "PetSetIsSuspended", ErrorCategory.InvalidOperation, "Resume-ConsulPetSet consul" },
            { "unknown size", Suspend, "Resume-ConsulPetSet consul", "SizeNotRecorded", ErrorCategory.InvalidArgument, "-Replicas" },
            {
                "different recorded size",
                static fake =>
                {
                    Suspend(fake);
                    Mark(fake, "Suspend", 3, 0);
                },
                "Resume-ConsulPetSet consul -Replicas 5",
                "SuspendedSizeDiffers",
                ErrorCategory.InvalidArgument,
                "Resize-ConsulPetSet consul 5"
            },
            {
                "unknown leave_on_terminate, suspend",
                static fake => fake.Set.Consul.LackedPermissions.Add("agent:read"),
                "Suspend-ConsulPetSet consul",
                "LeaveOnTerminateUnknown",
                ErrorCategory.ResourceUnavailable,
                "agent:read"
            },
            {
                "server that stays in Raft",
                static fake => fake.Set.Consul.StayingPods.Add("consul-1"),
                "Resize-ConsulPetSet consul 1",
                "QuorumWouldBeLost",
                ErrorCategory.InvalidOperation,
                "leave_on_terminate"
            },
            {
                "unknown leave_on_terminate",
                static fake => fake.Set.Consul.LackedPermissions.Add("agent:read"),
                "Resize-ConsulPetSet consul 1",
                "LeaveOnTerminateUnknown",
                ErrorCategory.ResourceUnavailable,
                "agent:read"
            },
            {
                "no leader, resize",
                static fake => fake.Set.Consul.Fail(1, 2),
                "Resize-ConsulPetSet consul 5",
                "NoConsulLeader",
                ErrorCategory.ResourceUnavailable,
                "Wait-ConsulPetSet"
            },
            {
                "no leader, suspend",
                static fake => fake.Set.Consul.Fail(1, 2),
                "Suspend-ConsulPetSet consul",
                "NoConsulLeader",
                ErrorCategory.ResourceUnavailable,
                "Wait-ConsulPetSet"
            },
            {
                "another operation",
                static fake => Mark(fake, "Resize", 3, 5),
                "Suspend-ConsulPetSet consul",
                "OperationInProgress",
                ErrorCategory.ResourceBusy,
                "run: Resize-ConsulPetSet consul -Replicas 5"
            },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public void Impossible_change_is_refused_with_a_recommended_action(
        string what,
        Action<FakeShell> make,
        string command,
        string id,
        ErrorCategory category,
        string action
    )
    {
        make(Fake);
        foreach (string mode in (string[])["-Confirm:$false", "-WhatIf"])
        {
            ShellResult result = Shell.Run($"{command} @kube {mode}");
            Assert.Equal((what, id), (what, result.ErrorId));
            Assert.Equal(category, result.Errors[0].CategoryInfo.Category);
            Assert.Contains(action, result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        }

        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("-VolumePolicy Delete", true)]
    public void Deleted_volumes_are_listed_in_the_plan_and_the_prompt(string policy, bool named)
    {
        Shell.Ok($"Resize-ConsulPetSet consul 1 {policy} @kube -WhatIf");
        foreach (string claim in (string[])["data-consul-1", "data-consul-2"])
        {
            Assert.Equal(named, Shell.Host.Screen.Contains($"delete the data volume {claim}", StringComparison.Ordinal));
        }

        Assert.DoesNotContain("data-consul-0", Shell.Host.Screen, StringComparison.Ordinal);
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"Resize-ConsulPetSet consul 1 {policy} @kube");
        string question = Assert.Single(Shell.Host.Questions);
        Assert.Contains("from 3 servers to 1", question, StringComparison.Ordinal);
        Assert.All(["data-consul-1", "data-consul-2"], claim => Assert.Equal(named, question.Contains(claim, StringComparison.Ordinal)));
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Plan_shows_voters_and_tolerance()
    {
        Shell.Ok("Resize-ConsulPetSet consul 5 @kube -WhatIf");
        Assert.Matches(
            @"What if: default/consul\n  1 start consul-3 .*3 -> 4 voters, tolerance 1\n  2 start consul-4 .*4 -> 5 voters, tolerance 1 -> 2\n  3 set MinQuorum to 3 for consul",
            Shell.Host.Screen
        );
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData(false, "stop consul-2", "stop consul-0")]
    [InlineData(true, "stop all servers of consul", "Consul is unavailable")]
    public void Servers_that_stay_in_Raft_are_suspended_together(bool stays, string first, string more)
    {
        if (stays)
        {
            Set.Consul.StayingPods.Add("consul-1");
        }

        Shell.Ok("Suspend-ConsulPetSet consul @kube -WhatIf");
        Assert.Contains($"  1 {first}", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains(more, Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("Resize-ConsulPetSet consul 5")]
    [InlineData("Suspend-ConsulPetSet consul")]
    [InlineData("Resume-ConsulPetSet consul -Confirm")]
    public void Nothing_is_written_if_the_user_answers_no(string command)
    {
        if (command.StartsWith("Resume", StringComparison.Ordinal))
        {
            Suspend(Fake);
            Mark(Fake, "Suspend", 3, 0);
        }

        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"{command} @kube");
        Assert.Single(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-Replicas 3")]
    public void Suspended_set_resumes_with_its_recorded_size(string more)
    {
        Suspend(Fake);
        Mark(Fake, "Suspend", 3, 0);
        Shell.Ok($"Resume-ConsulPetSet consul {more} @kube -WhatIf");
        Assert.Contains("start consul-2", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.DoesNotContain("start consul-3", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Resize-ConsulPetSet consul 3", "Healthy")]
    [InlineData("Get-ConsulPetSet consul @kube | Resize-ConsulPetSet -Replicas 3", "Healthy")]
    [InlineData("Resume-ConsulPetSet consul", "Healthy")]
    [InlineData("Suspend-ConsulPetSet consul", "Suspended")]
    public void Command_does_nothing_if_the_state_is_already_reached(string command, string status)
    {
        if (status == "Suspended")
        {
            Suspend(Fake);
        }

        ShellResult result = Shell.Ok($"{command} @kube -PassThru -Verbose");
        Assert.Equal(status, Assert.Single(result.Output).Properties["Status"].Value.ToString());
        Assert.Empty(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    private static void Suspend(FakeShell fake)
    {
        fake.Set.RemakesPods = false;
        for (int ordinal = 0; ordinal < 3; ordinal++)
        {
            fake.Set.Cluster.Remove("default", "pods", fake.Set.PodName(ordinal));
        }

        fake.Set.Change(static set => set["spec"]!["replicas"] = 0);
    }

    private static void Mark(FakeShell fake, string kind, int from, int to) =>
        fake.Set.Change(set =>
        {
            int replicas = (int)set["spec"]!["replicas"]!;
            set["metadata"]!["annotations"] = new JsonObject
            {
                ["consulpets.io/operation"] =
                    $$"""{"kind":"{{kind}}","run":"earlier","written":{"replicas":{{replicas}},"partition":0,"onDelete":false,"templateHash":"x"},"fromReplicas":{{from}},"targetReplicas":{{to}},"leavesOnTerminate":true}""",
            };
        });
}
