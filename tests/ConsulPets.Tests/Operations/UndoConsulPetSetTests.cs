namespace ConsulPets.Tests.Operations;

public sealed class UndoConsulPetSetTests : RevisionsTest
{
    [Fact]
    public void Return_to_a_newer_version_names_both_images_and_saves_a_snapshot()
    {
        AddRevision(New, Settings);
        AddRevision(Old, Settings, All);
        Assert.Matches($@"to revision 2.* This is an upgrade\.[\s\S]*- image {Old} -> {New}", Question("Undo-ConsulPetSet consul"));
        Assert.Matches(@"^What if: default/consul to revision 2\n  1 save a snapshot of consul", Shell.Show("Undo-ConsulPetSet consul @kube -WhatIf"));
        Assert.DoesNotContain("snapshot of", Shell.Show("Undo-ConsulPetSet consul @kube -SkipSnapshot -WhatIf"), StringComparison.Ordinal);
    }

    [Fact]
    public void Return_to_a_newer_version_is_refused_if_Consul_does_not_support_the_step()
    {
        AddRevision("hashicorp/consul:1.15.4", Settings, All);
        Refused("Undo-ConsulPetSet consul", "UpgradeNotSupported");
    }

    [Fact]
    public void Rollback_of_a_paused_update_names_the_servers_that_change()
    {
        AddRevision(Old, Settings.Replace("info", "debug", StringComparison.Ordinal), "consul-2");
        Assert.EndsWith("Changes:\n  - setting log_level debug -> info on consul-2", Question("Undo-ConsulPetSet consul"), StringComparison.Ordinal);
    }

    [Fact]
    public void Revisions_have_their_image_changes_and_servers()
    {
        AddRevision(New, Settings.Replace("info", "debug", StringComparison.Ordinal), "consul-2");
        Assert.Equal(
            [$"1 {Old} False [] consul-0 consul-1", $"2 {New} True [image {Old} -> {New} setting log_level info -> debug] consul-2"],
            Shell
                .Ok("Get-ConsulRevision consul @kube | ForEach-Object { \"$($_.Revision) $($_.Image) $($_.IsCurrent) [$($_.Changes)] $($_.Servers)\" }")
                .Output.Select(static line => $"{line}")
        );
        Assert.Matches($@" 1 2026-1\S+ \S+ {Old} +0,1", Shell.Show("Get-ConsulRevision consul @kube"));
    }

    [Fact]
    public void One_revision_can_be_piped_and_several_are_refused()
    {
        AddRevision(Old, Settings.Replace("info", "debug", StringComparison.Ordinal), All);
        AddRevision(Old, Settings.Replace("info", "warn", StringComparison.Ordinal), All);
        Assert.Matches(
            @"to revision 1\n[\s\S]*log_level warn -> info",
            Shell.Show("Get-ConsulRevision consul @kube | Where-Object Revision -eq 1 | Undo-ConsulPetSet -WhatIf")
        );
        Assert.Equal("InvalidArgument", Shell.Run("Get-ConsulRevision consul @kube | Undo-ConsulPetSet -Confirm:$false").ErrorId);
        Assert.Empty(Server.Writes);
    }
}
