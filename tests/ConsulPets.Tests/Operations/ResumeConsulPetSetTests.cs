using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

public sealed class ResumeConsulPetSetTests : SizeCommandTest
{
    [Fact]
    public void Unknown_size_is_refused()
    {
        Suspend();
        AssertRefused("Resume-ConsulPetSet consul", "SizeNotRecorded", ErrorCategory.InvalidArgument, "-Replicas");
    }

    [Fact]
    public void Size_other_than_the_recorded_one_is_refused()
    {
        Suspend();
        StoreOperation("Suspend", 3, 0);
        AssertRefused(
            "Resume-ConsulPetSet consul -Replicas 5",
            "SuspendedSizeDiffers",
            ErrorCategory.InvalidArgument,
            "Resize-ConsulPetSet consul 5"
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("-Replicas 3")]
    public void Suspended_set_resumes_with_its_recorded_size(string more)
    {
        Suspend();
        StoreOperation("Suspend", 3, 0);
        Shell.Ok($"Resume-ConsulPetSet consul {more} @kube -WhatIf");
        Assert.Contains("start consul-2", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.DoesNotContain("start consul-3", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_written_if_the_user_answers_no()
    {
        Suspend();
        StoreOperation("Suspend", 3, 0);
        AssertDeclined("Resume-ConsulPetSet consul -Confirm");
    }

    [Fact]
    public void Running_set_is_not_changed() => AssertUnchanged("Resume-ConsulPetSet consul", "Healthy");
}
