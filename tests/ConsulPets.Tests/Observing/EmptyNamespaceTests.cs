namespace ConsulPets.Tests.Observing;

/// <summary>A mistyped namespace must not look like a healthy one.</summary>
public sealed class EmptyNamespaceTests : FakeShellTest
{
    [Theory]
    [InlineData("Get-ConsulMember")]
    [InlineData("Get-ConsulMember consul")]
    [InlineData("Get-ConsulMember -PetSet *")]
    [InlineData("Get-ConsulPet")]
    [InlineData("Get-ConsulPet consul-0")]
    [InlineData("Get-ConsulPetEndpoint")]
    [InlineData("Get-ConsulRaftPeer")]
    [InlineData("Get-ConsulAutopilot")]
    [InlineData("Get-ConsulDatacenter")]
    [InlineData("Get-ConsulRevision")]
    [InlineData("Get-ConsulServerCertificate")]
    [InlineData("Export-ConsulPetSet")]
    [InlineData("Find-StalePet")]
    [InlineData("Remove-StalePet")]
    [InlineData("Test-ConsulPetSet")]
    [InlineData("Invoke-ConsulApi status/leader -PetSet *")]
    public void Command_that_needs_servers_fails(string command)
    {
        ShellResult result = Shell.Run($"{command} @kube -Namespace typo");

        Assert.Equal("PetSetNotFound", result.ErrorId);
        Assert.Contains("'typo'", $"{result.Errors.Single()}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Get-ConsulPetSet")]
    [InlineData("Get-ConsulPet -AllNamespaces")]
    [InlineData("Test-ConsulPetSet -AllNamespaces")]
    [InlineData("Get-ConsulBackup")]
    public void Search_for_sets_or_backups_can_return_nothing(string command)
    {
        Set.Cluster.Remove("default", "statefulsets", "consul");

        Assert.Empty(Shell.Ok($"{command} @kube").Output);
    }

    [Fact]
    public void Backups_of_a_namespace_that_does_not_exist_are_an_error() =>
        Assert.Equal("PetSetNotFound", Shell.Run("Get-ConsulBackup @kube -Namespace typo").ErrorId);

    [Fact]
    public void Pattern_can_match_none_of_the_existing_sets() =>
        Assert.Empty(Shell.Ok("Get-ConsulMember -PetSet shop* @kube").Output);

    [Theory]
    [InlineData("")]
    [InlineData("-AllNamespaces")]
    public void Gate_is_closed_without_a_pet_set(string option)
    {
        Set.Cluster.Remove("default", "statefulsets", "consul");

        Assert.Equal("False", $"{Shell.Run($"Test-ConsulPetSet @kube -Quiet {option}").Output.Single()}");
    }
}
