namespace ConsulPets.Tests.Operations;

public sealed class UpgradeInPipelineTests : RevisionsTest
{
    [Fact]
    public void Upgrade_in_a_pipeline_says_without_a_warning_if_the_snapshot_has_no_path()
    {
        AddRevision(New, Settings);
        AddRevision(Old, Settings, All);
        (string Variable, string Command, int Remarks)[] cases =
        [
            ("GITHUB_ACTIONS", $"Update-ConsulPetSet -Image {New}", 1),
            ("TF_BUILD", "Undo-ConsulPetSet", 1),
            ("CI", "Undo-ConsulPetSet", 1),
            ("JENKINS_URL", "Undo-ConsulPetSet", 1),
            ("OTHER", "Undo-ConsulPetSet", 0),
            ("CI", "Undo-ConsulPetSet -SnapshotPath .", 0),
            ("CI", "Undo-ConsulPetSet -SkipSnapshot", 0),
            ("CI", "Update-ConsulPetSet -Label @{ team = 'a' }", 0),
        ];
        IEnumerable<string> steps = cases.Select(one =>
            $"$env:GITHUB_ACTIONS = $env:TF_BUILD = $env:CI = $env:JENKINS_URL = $null; $env:{one.Variable} = 'true'; "
            + $"$lines = {one.Command} -PetSet consul -KubeConfig '{Server.KubeConfig}' -WhatIf -Verbose -WarningVariable warnings 4>&1; "
            + "@(@($lines) -match '-SnapshotPath').Count; @($warnings) -match '-SnapshotPath'"
        );
        string[] output = FreshProcess.Run($"Import-Module '{Repository.Manifest}'\n{string.Join('\n', steps)}");
        Assert.Equal(cases.Select(static one => $"{one.Remarks}"), output.Where(static line => !line.StartsWith("loaded:", StringComparison.Ordinal)));
    }
}
