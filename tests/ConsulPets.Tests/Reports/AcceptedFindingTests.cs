namespace ConsulPets.Tests.Reports;

public sealed class AcceptedFindingTests : FolderTest
{
    private const string Assertion = "Assert-ConsulPetSet consul @kube -WarningAsError";
    private const string Known = "(Test-ConsulPetSet consul @kube | Where-Object Result -notin Passed, Skipped).Name";

    [Fact]
    public void Accepted_findings_stay_visible_and_do_not_fail()
    {
        string report = Path.Combine(Folder, "report.xml");
        Assert.Equal("PetSetCheckFailed", Shell.Run(Assertion).ErrorId);

        Shell.Ok($"{Assertion} -Except {Known}.ToLower() -ReportPath '{report}'");

        Assert.Matches("Warning: .* Accepted with -Except", Shell.Host.Screen);
        Assert.Matches("failures=\"0\"[\\s\\S]*Accepted with -Except", File.ReadAllText(report));
    }

    [Theory]
    [InlineData($"{Assertion} -Except Leader", "did not pass")]
    [InlineData($"{Assertion} -Except Sprad", "Did you mean 'Spread'?")]
    [InlineData("Assert-ConsulPetSet missing @kube -Except Consul", "PetSetNotFound")]
    public void Everything_else_still_fails(string command, string message) =>
        Assert.Contains(message, $"{Assert.Single(Shell.Run(command).Errors)}", StringComparison.Ordinal);

    [Fact]
    public void Names_of_checks_are_completed() =>
        Assert.Equal(["Spread"], Shell.Complete("Assert-ConsulPetSet -Except sp"));
}
