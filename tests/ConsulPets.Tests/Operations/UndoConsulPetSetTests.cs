namespace ConsulPets.Tests.Operations;

public sealed class UndoConsulPetSetTests : RevisionsTest
{
    [Fact]
    public void Return_to_a_newer_version_names_both_images_and_saves_a_snapshot()
    {
        AddRevision(New, Settings);
        AddRevision(OldImage, Settings, AllServers);
        Assert.Matches(
            $@"to revision 2.* This is an upgrade\.[\s\S]*- image {OldImage} -> {New}",
            Question("Undo-ConsulPetSet consul")
        );
        Assert.Matches(
            @"(?m)^What if: default/consul to revision 2\n  1 save a snapshot of consul",
            Shell.Show("Undo-ConsulPetSet consul @kube -WhatIf")
        );
        Assert.DoesNotContain(
            "snapshot of",
            Shell.Show("Undo-ConsulPetSet consul @kube -SkipSnapshot -WhatIf"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Return_to_a_newer_version_is_refused_if_Consul_does_not_support_the_step()
    {
        AddRevision("hashicorp/consul:1.15.4", Settings, AllServers);
        Refused("Undo-ConsulPetSet consul", "UpgradeNotSupported");
    }

    [Fact]
    public void Rollback_of_a_paused_update_names_the_servers_that_change()
    {
        AddRevision(OldImage, Settings.Replace("info", "debug", StringComparison.Ordinal), "consul-2");
        Assert.Contains(
            "Changes:\n  - setting log_level debug -> info (consul-2)\n  How:",
            Question("Undo-ConsulPetSet consul"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Revisions_have_their_image_changes_and_servers()
    {
        AddRevision(New, Settings.Replace("info", "debug", StringComparison.Ordinal), "consul-2");
        Assert.Equal(
            [
                $"1 {OldImage} False [] consul-0 consul-1",
                $"2 {New} True [image {OldImage} -> {New} setting log_level info -> debug] consul-2",
            ],
            Shell
                .Ok(
                    "Get-ConsulRevision consul @kube | ForEach-Object { \"$($_.Revision) $($_.Image) "
                        + "$($_.IsCurrent) [$($_.Changes)] $($_.Servers)\" }"
                )
                .Output.Select(static line => $"{line}")
        );
        Assert.Matches(@" 1 2026-1\S+ \S+ consul:1.21.4 +0,1", Shell.Show("Get-ConsulRevision consul @kube"));
    }

    [Fact]
    public void One_revision_can_be_piped_and_several_are_refused()
    {
        AddRevision(OldImage, Settings.Replace("info", "debug", StringComparison.Ordinal), AllServers);
        AddRevision(OldImage, Settings.Replace("info", "warn", StringComparison.Ordinal), AllServers);
        Assert.Matches(
            @"to revision 1\n[\s\S]*log_level warn -> info",
            Shell.Show("Get-ConsulRevision consul @kube | Where-Object Revision -eq 1 | Undo-ConsulPetSet -WhatIf")
        );
        Assert.Equal(
            "InvalidArgument",
            Shell.Run("Get-ConsulRevision consul @kube | Undo-ConsulPetSet -Confirm:$false").ErrorId
        );
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Return_to_an_unknown_version_saves_a_snapshot_if_it_was_an_upgrade_before()
    {
        AddRevision("hashicorp/consul:latest", Settings);
        AddRevision(OldImage, Settings, AllServers);
        Annotate(
            "upgrade-snapshot",
            $$"""{"image":"{{OldImage}}","version":"1.21.4","path":"x.snap","computer":"here"}"""
        );
        Assert.Contains(
            "1 save a snapshot",
            Shell.Show("Undo-ConsulPetSet consul @kube -Force -WhatIf"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Other_update_names_an_interrupted_rollback()
    {
        AddRevision(New, Settings, AllServers);
        AddRevision(OldImage, Settings, "consul-2");
        Annotate(
            "operation",
            """{"kind":"Undo","run":"1","written":{"replicas":3,"partition":2,"templateHash":"x"},"templateHash":"x"}"""
        );
        string action = Refused(
            "Update-ConsulPetSet consul -Label @{ team = 'a' }",
            "OperationInProgress"
        ).ErrorDetails.RecommendedAction;
        Assert.StartsWith("To complete it, run: Undo-ConsulPetSet", action, StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_configuration_does_not_prevent_a_rollback()
    {
        AddRevision(OldImage, """{"log_level":"a","log_level":"b"}""", AllServers);
        Assert.Contains("to revision 1", Question("Undo-ConsulPetSet consul"), StringComparison.Ordinal);
    }

    [Fact]
    public void Revisions_are_completed_with_the_newest_first()
    {
        AddRevision(New, Settings, AllServers);
        string line = $"Undo-ConsulPetSet consul -KubeConfig '{Server.KubeConfig}' -ToRevision ";
        Assert.Equal(["2", "1"], Shell.Complete(line));
    }
}
