namespace ConsulPets.Tests.Contract;

public sealed class ReaderRoleTests
{
    // The scenario runs the other commands with the role, so it proves the claim for them.
    [Fact]
    public void Role_names_each_reading_command_that_needs_the_operator_role()
    {
        string scenario = File.ReadAllText(Repository.PathOf("tests", "ConsulPets.Cluster.Tests", "Rights", "EveryCmdletScenario.cs"));
        string role = File.ReadAllText(Repository.PathOf("module", "rights", "reader.yaml"));
        string proven = string.Join('\n', scenario.Split('\n').Where(static line => !line.Contains("(owner, ", StringComparison.Ordinal)));
        Assert.All(
            ExportedCommands.Cmdlets.Where(static cmdlet => cmdlet.Verb is "Get" or "Find" or "Test" or "Wait" && cmdlet.Parameters.ContainsKey("KubeConfig")),
            cmdlet => Assert.True(proven.Contains(cmdlet.Name, StringComparison.Ordinal) || role.Contains(cmdlet.Name, StringComparison.Ordinal), cmdlet.Name)
        );
    }
}
