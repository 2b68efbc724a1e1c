namespace ConsulPets.Tests.Creation;

public sealed class NewConsulPetSetTests
{
    [Theory]
    [InlineData("-StorageSize 10", "InvalidArgument", "10Gi")]
    [InlineData("-StorageSize 10GB", "InvalidArgument", "10Gi")]
    [InlineData("-ServerConfig @{ log_levle = 'DEBUG' }", "ServerConfigInvalid", "'log_level'")]
    [InlineData("-Datacenter dc1 -ServerConfig @{ datacenter = 'dc2' }", "ServerConfigInvalid", "-Datacenter")]
    [InlineData("-ServerConfig @{ bootstrap_expect = 1 }", "ServerConfigInvalid", "Resize-ConsulPetSet")]
    public async Task Invalid_values_are_rejected_before_any_request(string parameters, string errorId, string suggestion)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Run($"New-ConsulPetSet other {parameters} @kube -WhatIf");
        Assert.Equal(errorId, result.ErrorId);
        Assert.Contains(suggestion, result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.Empty(fake.Server.Requests);
    }

    [Theory]
    [InlineData("-ServerConfig @{ datacenter = 'dc2'; bootstrap_expect = 3 }")]
    [InlineData("-Replicas 5 -Datacenter dc2 -ServerConfig @{ datacenter = 'dc2'; bootstrap_expect = 5 }")]
    public async Task Server_configuration_can_repeat_other_parameters(string parameters)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Ok($"New-ConsulPetSet other {parameters} @kube -WhatIf");
        Assert.Contains(fake.Server.Requests, static request => request.Body?.Contains("dc2", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task An_unknown_setting_of_Consul_causes_a_warning()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Ok("New-ConsulPetSet other -ServerConfig @{ quantum_mode = 1 } @kube -WhatIf");
        Assert.Contains(result.Warnings, static warning => warning.Contains("'quantum_mode'", StringComparison.Ordinal));
    }
}
