using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

public sealed class SuspendConsulPetSetTests : SizeCommandTest
{
    [Fact]
    public void Unknown_leave_on_terminate_is_refused()
    {
        Set.Consul.MissingPermissions.Add("agent:read");
        AssertRefused(
            "Suspend-ConsulPetSet consul",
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
            "Suspend-ConsulPetSet consul",
            "NoConsulLeader",
            ErrorCategory.ResourceUnavailable,
            "Wait-ConsulPetSet"
        );
    }

    [Fact]
    public void Set_with_another_operation_is_refused()
    {
        StoreOperation("Resize", 3, 5);
        AssertRefused(
            "Suspend-ConsulPetSet consul",
            "OperationInProgress",
            ErrorCategory.ResourceBusy,
            "run: Resize-ConsulPetSet consul -Replicas 5"
        );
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

    [Fact]
    public void Nothing_is_written_if_the_user_answers_no() => AssertDeclined("Suspend-ConsulPetSet consul");

    [Fact]
    public void Suspended_set_is_not_changed()
    {
        Suspend();
        AssertUnchanged("Suspend-ConsulPetSet consul", "Suspended");
    }
}
