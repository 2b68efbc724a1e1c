using ConsulPets.Fakes;

namespace ConsulPets.Tests.Stale;

/// <summary>What Remove-StalePet takes as input, and what it asks. DaemonSetScenario removes real members.</summary>
public sealed class RemoveStalePetTests : FakeShellTest
{
    private const int Left = 3;
    private const int Failed = 4;

    private IEnumerable<string> ExtraMembers => Set.Consul.Members.Skip(3).Select(static member => member.Name);

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Shell.Host.Clock = TestClock.Skipping();
        Set.AddStaleMember(7, Failed);
        Set.AddStaleMember(8, Left);
    }

    [Theory]
    [InlineData("Remove-StalePet @kube")]
    [InlineData("Remove-StalePet consul @kube")]
    [InlineData("Remove-StalePet -PetSet default/consul @kube")]
    [InlineData("Remove-StalePet (Get-ConsulPetSet @kube)")]
    [InlineData("Get-ConsulPetSet @kube | Remove-StalePet")]
    [InlineData("[pscustomobject]@{ Name = 'consul' } | Remove-StalePet @kube")]
    [InlineData("Find-StalePet @kube | Remove-StalePet")]
    [InlineData("Remove-StalePet (Find-StalePet @kube)")]
    [InlineData("Get-ConsulMember -Status Failed, Left @kube | Remove-StalePet")]
    [InlineData("Remove-StalePet (Get-ConsulMember -Status Failed, Left @kube)")]
    public void One_question_lists_all_items(string command)
    {
        Shell.Ok(command);

        Assert.Matches("2 stale items(?s:.*)consul-7(?s:.*)consul-8", Assert.Single(Shell.Host.Questions));
        Assert.Empty(ExtraMembers);
    }

    [Theory]
    [InlineData("Get-ConsulMember consul-7 @kube | Remove-StalePet")]
    [InlineData("Remove-StalePet (Get-ConsulMember consul-7 @kube)")]
    [InlineData("Remove-StalePet (Find-StalePet @kube)[0]")]
    [InlineData("Remove-StalePet @((Find-StalePet @kube)[0])")]
    [InlineData(
        "$xml = [Management.Automation.PSSerializer]::Serialize((Find-StalePet @kube)[0]); "
            + "[Management.Automation.PSSerializer]::Deserialize($xml) | Remove-StalePet"
    )]
    public void Only_the_selected_item_is_removed(string command)
    {
        Shell.Ok(command);

        Assert.Equal(["consul-8"], ExtraMembers);
    }

    [Theory]
    [InlineData("@() | Remove-StalePet")]
    [InlineData("$null | Remove-StalePet")]
    [InlineData("Remove-StalePet $null")]
    [InlineData("Remove-StalePet @()")]
    [InlineData("Remove-StalePet ''")]
    [InlineData("Remove-StalePet (Find-StalePet @kube -Kind Volume)")]
    [InlineData("Remove-StalePet consul-7")]
    [InlineData("Remove-StalePet consul -Kind Volume")]
    [InlineData("Get-ConsulPet @kube | Remove-StalePet")]
    [InlineData("[pscustomobject]@{ Name = 'consul'; kind = 'Service' } | Remove-StalePet")]
    [InlineData("Get-ConsulMember -Status Leaving @kube | Remove-StalePet")]
    [InlineData("Find-StalePet @kube | Remove-StalePet -Kind Volume")]
    [InlineData("Find-StalePet @kube | Remove-StalePet -PetSet consul")]
    public void Input_that_selects_nothing_removes_nothing(string command)
    {
        Shell.Run($"{command} @kube -Confirm:$false");

        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Declined_question_removes_nothing()
    {
        Shell.Host.Answer = 2;

        Shell.Ok("Remove-StalePet consul @kube");

        Assert.Single(Shell.Host.Questions);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Search_deletes_a_volume_only_with_IncludeVolume()
    {
        Set.AddClaim(4);

        ShellResult result = Shell.Ok("Remove-StalePet consul @kube");

        Assert.Contains("-IncludeVolume", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.NotNull(Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-4"));
        Shell.Ok("Remove-StalePet consul @kube -IncludeVolume");
        Assert.Null(Set.Cluster.Find("default", "persistentvolumeclaims", "data-consul-4"));
    }

    [Fact]
    public void Failed_server_that_has_a_Pod_stays_and_is_reported_after_the_removals()
    {
        Set.Consul.Fail(2);

        ShellResult result = Shell.Run(
            "Get-ConsulMember -Status Failed, Left @kube | Remove-StalePet -ErrorAction Stop"
        );

        Assert.Equal("MemberNotStale", result.ErrorId);
        Assert.Contains("'consul-2' was not removed", $"{result.Errors.Single()}", StringComparison.Ordinal);
        Assert.Equal(["consul-0", "consul-1", "consul-2"], Set.Consul.Members.Select(static member => member.Name));
    }

    [Fact]
    public void Member_that_has_returned_since_it_was_listed_stays()
    {
        Shell.Set("member", Shell.Ok("Get-ConsulMember consul-7 @kube").Output.Single());
        Set.Consul.Members[3] = Set.Consul.Members[3] with { Status = 1 };

        ShellResult result = Shell.Run("$member | Remove-StalePet");

        Assert.Contains("it is alive", $"{result.Errors.Single()}", StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Member_that_is_already_gone_is_not_an_error() =>
        Assert.Contains(
            "Already gone: 1 item",
            Shell.Show(
                "$member = Get-ConsulMember consul-7 @kube; 1, 2 | ForEach-Object { $member | Remove-StalePet }"
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void Client_that_has_left_is_skipped()
    {
        Set.Consul.Members.Add(new FakeMember("app", "10.244.0.99", FakePetSet.IdOf("app"), Left) { Role = "node" });

        string screen = Shell.Show("Get-ConsulMember -Status Failed, Left @kube | Remove-StalePet");

        Assert.Contains("Skipped 1 client", screen, StringComparison.Ordinal);
        Assert.Equal(["app"], ExtraMembers);
    }

    [Fact]
    public void Plan_counts_the_voters_down_over_all_items()
    {
        Set.AddStaleMember(5, Failed, isPeer: true);
        Set.AddStaleMember(6, Failed, isPeer: true);

        Assert.Matches("5 -> 4 voters(?s:.*)4 -> 3 voters", Shell.Show("Remove-StalePet consul @kube -WhatIf"));
    }
}
