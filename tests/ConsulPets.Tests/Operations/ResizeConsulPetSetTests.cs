using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

public sealed class ResizeConsulPetSetTests : SizeCommandTest
{
    [Fact]
    public void Size_zero_is_refused() =>
        AssertRefused(
            "Resize-ConsulPetSet consul 0",
            "InvalidArgument",
            ErrorCategory.InvalidArgument,
            "Suspend-ConsulPetSet consul"
        );

    [Fact]
    public void Even_size_is_refused() =>
        AssertRefused("Resize-ConsulPetSet consul 4", "EvenReplicas", ErrorCategory.InvalidArgument, "-Force");

    [Fact]
    public void Suspended_set_is_refused()
    {
        Suspend();
        AssertRefused(
            "Resize-ConsulPetSet consul 3",
            "PetSetIsSuspended",
            ErrorCategory.InvalidOperation,
            "Resume-ConsulPetSet consul"
        );
    }

    [Fact]
    public void Server_that_stays_in_Raft_is_refused()
    {
        Set.Consul.StayingPods.Add("consul-1");
        AssertRefused(
            "Resize-ConsulPetSet consul 1",
            "QuorumWouldBeLost",
            ErrorCategory.InvalidOperation,
            "leave_on_terminate"
        );
    }

    [Fact]
    public void Unknown_leave_on_terminate_is_refused()
    {
        Set.Consul.MissingPermissions.Add("agent:read");
        AssertRefused(
            "Resize-ConsulPetSet consul 1",
            "LeaveOnTerminateUnknown",
            ErrorCategory.ResourceUnavailable,
            "agent:read"
        );
    }

    [Fact]
    public void Set_without_a_leader_is_refused()
    {
        Set.Consul.Fail(1, 2);
        AssertRefused(
            "Resize-ConsulPetSet consul 5",
            "NoConsulLeader",
            ErrorCategory.ResourceUnavailable,
            "Wait-ConsulPetSet"
        );
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("-VolumePolicy Delete", true)]
    public void Deleted_volumes_are_listed_in_the_plan_and_the_prompt(string policy, bool named)
    {
        Shell.Ok($"Resize-ConsulPetSet consul 1 {policy} @kube -WhatIf");
        foreach (string claim in (string[])["data-consul-1", "data-consul-2"])
        {
            Assert.Equal(
                named,
                Shell.Host.Screen.Contains($"delete the data volume {claim}", StringComparison.Ordinal)
            );
        }

        Assert.DoesNotContain("data-consul-0", Shell.Host.Screen, StringComparison.Ordinal);
        Shell.Host.Answer = 2; // Yes, Yes to All, No, No to All, Suspend
        Shell.Ok($"Resize-ConsulPetSet consul 1 {policy} @kube");
        string question = Assert.Single(Shell.Host.Questions);
        Assert.Contains("from 3 servers to 1", question, StringComparison.Ordinal);
        Assert.All(["data-consul-1", "data-consul-2"], claim =>
            Assert.Equal(named, question.Contains(claim, StringComparison.Ordinal))
        );
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Plan_shows_voters_and_tolerance_where_they_change()
    {
        Assert.Matches(
            @"What if: default/consul\n  1 start consul-3 .*3 -> 4 voters\n  2 start consul-4 .*4 -> 5 voters, tolerance 1 -> 2\n  3 set MinQuorum to 3 for consul",
            Shell.Show("Resize-ConsulPetSet consul 5 @kube -WhatIf")
        );
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Nothing_is_written_if_the_user_answers_no() => AssertDeclined("Resize-ConsulPetSet consul 5");

    [Theory]
    [InlineData("Resize-ConsulPetSet consul 3")]
    [InlineData("Get-ConsulPetSet consul @kube | Resize-ConsulPetSet -Replicas 3")]
    public void Set_of_the_requested_size_is_not_changed(string command) => AssertUnchanged(command, "Healthy");

    [Fact]
    public void Growth_is_refused_if_a_script_computes_a_smaller_bootstrap_expect()
    {
        for (int index = 0; index < 3; index++)
        {
            Set.Consul.Members[index] = Set.Consul.Members[index] with { Expect = "3" };
        }

        AssertRefused(
            "Resize-ConsulPetSet consul 5",
            "BootstrapExpectNotManaged",
            ErrorCategory.InvalidOperation,
            "set bootstrap_expect to 5"
        );
    }
}
