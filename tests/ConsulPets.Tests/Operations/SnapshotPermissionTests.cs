namespace ConsulPets.Tests.Operations;

/// <summary>A change of the version with a token that may not save a snapshot.</summary>
public sealed class SnapshotPermissionTests : RevisionsTest
{
    public static TheoryData<string, int, string> Cases =>
        new()
        {
            { $"Update-ConsulPetSet consul -Image {New}", 403, "Permission denied" },
            { $"Update-ConsulPetSet consul -Image {New}", 200, """{"SecretID":"<hidden>"}""" },
            { "Undo-ConsulPetSet consul", 403, "Permission denied" },
        };

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        AddRevision(New, Settings);
        AddRevision(OldImage, Settings, AllServers);
        Server.On("GET", ".*/v1/snapshot", 403, "Permission denied");
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Update_is_refused(string command, int status, string token)
    {
        Server.On("GET", ".*/v1/acl/token/.*", status, token);
        Assert.Matches(
            "acl:write.*-SkipSnapshot",
            Refused($"{command} -Force", "ConsulPermissionDenied").ErrorDetails.RecommendedAction
        );
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Update_starts_with_SkipSnapshot(string command, int status, string token)
    {
        Server.On("GET", ".*/v1/acl/token/.*", status, token);

        // No controller completes the rollout here.
        Shell.Run($"{command} @kube -SkipSnapshot -Force -ReplacePods -TimeoutSeconds 1 -Confirm:$false");

        Assert.Equal(New, (string?)Set.Workload["spec"]!["template"]!["spec"]!["containers"]![0]!["image"]);
    }

    [Fact]
    public void Update_that_keeps_the_version_only_notes_the_missing_snapshot()
    {
        Server.On("GET", ".*/v1/acl/token/.*", 403, "Permission denied");
        Assert.Empty(
            Shell
                .Ok("Update-ConsulPetSet consul @kube -Label @{ team = 'a' } -SnapshotPath before.snap -WhatIf")
                .Warnings
        );
        Assert.Contains("No snapshot is saved for -SnapshotPath", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, """{"SecretID":"anonymous"}""")]
    [InlineData(401, "ACL support disabled")]
    [InlineData(500, "No cluster leader")]
    public void Snapshot_stays_in_the_plan_unless_the_token_lacks_the_permission(int status, string token)
    {
        Server.On("GET", ".*/v1/acl/token/.*", status, token);
        Assert.Contains(
            "save a snapshot of",
            Shell.Show("Undo-ConsulPetSet consul @kube -WhatIf"),
            StringComparison.Ordinal
        );
    }
}
