namespace ConsulPets.Tests.Hazards;

/// <summary>The image with which a new set starts on the volumes of an earlier one.</summary>
public sealed class AdoptedImageTests : IAsyncLifetime
{
    private const string Adopt = "New-ConsulPetSet consul -Acl:$false -Tls -GossipEncryption -AdoptVolumes @kube";

    private HazardSet set = null!;

    public async Task InitializeAsync() => set = await HazardSet.StartAsync();

    public async Task DisposeAsync() => await set.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Volumes_remember_the_image_that_ran_and_not_one_that_waited(bool isSuspended)
    {
        if (isSuspended)
        {
            set.Suspend();
        }

        set.WriteImage(HazardSet.DistantImage);
        set.Remove();

        ShellResult result = set.Shell.Ok(Adopt);

        Assert.Equal(HazardSet.Image, (string)result[0].Image);
        Assert.Empty(result.Warnings);
    }

    [Fact]
    public void Image_is_recorded_before_a_server_gets_it()
    {
        // The rollout waits for this server, and so does not complete.
        set.Set.Consul.Fail(1);
        const string Update =
            "Update-ConsulPetSet consul @kube -Image hashicorp/consul:1.22.7 -SkipSnapshot -Force "
            + "-Confirm:$false -TimeoutSeconds 1";
        Assert.Equal("WaitTimedOut", set.Shell.Run(Update).ErrorId);
        set.Set.OrphanPods();
        set.Remove();

        Assert.Equal("hashicorp/consul:1.22.7", (string)set.Shell.Ok(Adopt)[0].Image);
    }

    [Fact]
    public void Suspended_set_is_removed_although_its_revisions_are_not_readable()
    {
        set.Suspend();
        set.Server.On("GET", ".*/controllerrevisions", static call => call.StatusAsync(403, "Forbidden", "forbidden"));
        set.Remove();
        Assert.Empty(set.Set.Cluster.All("statefulsets"));
    }

    [Fact]
    public void Pods_that_were_kept_show_the_image()
    {
        set.Set.OrphanPods();
        Assert.Equal(HazardSet.Image, (string)set.Shell.Ok(Adopt)[0].Image);
    }

    [Fact]
    public void Volumes_that_show_no_version_need_an_image()
    {
        set.Set.OrphanPods();
        set.Remove();

        Assert.Equal("LeftoverVolumes", set.Shell.Run(Adopt).ErrorId);
        Assert.Empty(set.Shell.Ok($"{Adopt} -Image {HazardSet.Image}").Warnings);
    }

    [Theory]
    [InlineData(HazardSet.DistantImage, "UpgradeNotSupported")]
    [InlineData("hashicorp/consul:1.20.6", "ConsulDowngrade")]
    [InlineData("hashicorp/consul:1.22.7", null)]
    public void Another_image_follows_the_rules_for_an_upgrade(string image, string? error)
    {
        set.Remove();

        Assert.Equal(error, set.Shell.Run($"{Adopt} -Image {image} -WhatIf").ErrorId);
        Assert.Contains(
            "no snapshot is saved",
            Assert.Single(set.Shell.Ok($"{Adopt} -Image {image} -Force").Warnings),
            StringComparison.Ordinal
        );
    }
}
