namespace ConsulPets.Tests.Hosting;

/// <summary>Objects as Import-Csv returns them.</summary>
public sealed class RowTests : FakeShellTest
{
    [Theory]
    [InlineData("$row | Test-ConsulPetSet")]
    [InlineData("$row | Get-ConsulPet")]
    [InlineData("$row | Get-ConsulMember")]
    [InlineData("$row | Test-ConsulQuorum")]
    [InlineData("$row | Restart-ConsulPetSet -WhatIf")]
    [InlineData("$row | Save-ConsulSnapshot -WhatIf")]
    [InlineData("Get-ConsulRaftPeer -PetSet $row")]
    public void Row_specifies_a_pet_set(string command)
    {
        Shell.Ok(
            $"$row = [pscustomobject]@{{ Name = 'consul'; Namespace = 'default'; Context = '' }}; {command} @kube"
        );
        Assert.Equal(
            "PetSetNotFound",
            Shell.Run($"$row = [pscustomobject]@{{ Name = 'none' }}; {command} @kube").ErrorId
        );
    }

    [Theory]
    [InlineData("$rows | Test-ConsulPetSet")]
    [InlineData("$rows | Get-ConsulPet")]
    [InlineData("$rows | Restart-ConsulPetSet -WhatIf")]
    [InlineData("$rows[1, 2] | New-ConsulPetSet -WhatIf")]
    [InlineData("Remove-ConsulPetSet $rows -WhatIf")]
    public void Rows_without_any_value_are_skipped(string command) =>
        Shell.Ok(
            "$rows = foreach ($name in 'consul', '', '') { [pscustomobject]@{ Name = $name; "
                + $"Namespace = '' }} }}; {command} @kube"
        );

    [Theory]
    [InlineData("Invoke-ConsulApi status/leader")]
    [InlineData("Restart-ConsulPet -WhatIf")]
    public void Server_in_a_row_with_an_empty_namespace_is_in_the_current_namespace(string command) =>
        Shell.Ok($"[pscustomobject]@{{ Name = 'consul-0'; PetSet = 'consul'; Namespace = '' }} | {command} @kube");

    [Fact]
    public void Unused_column_of_a_parameter_causes_a_warning()
    {
        ShellResult result = Shell.Ok(
            "[pscustomobject]@{ Name = 'consul'; TimeoutSeconds = '9'; "
                + "Owner = 'me' } | Restart-ConsulPetSet @kube -WhatIf"
        );
        Assert.Contains(result.Warnings, static warning =>
            warning.Contains("'TimeoutSeconds'", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(result.Warnings, static warning => warning.Contains("Owner", StringComparison.Ordinal));
    }

    [Fact]
    public void Each_row_creates_a_set_with_its_values()
    {
        ShellResult result = Shell.Ok(
            """
            [pscustomobject]@{ Name = 'east'; Replicas = '5.0 '; Datacenter = 'orient'; Image = 'consul:1.9.1'
                Tls = 'TRUE'; Size = '1Gi' },
            [pscustomobject]@{ Name = 'west'; Replicas = ''; Tls = 'False' }, 'north' |
                New-ConsulPetSet -Image consul:1.9.2 -Secure:$false @kube -WhatIf
            """
        );
        Assert.Matches("(?s)east, 5 servers, consul:1.9.2.*west, 3 servers.*north, 3 servers", Shell.Host.Screen);
        Assert.Contains(
            "orient",
            Assert
                .Single(Server.Requests, static request =>
                    request.Body?.Contains("verify_outgoing", StringComparison.Ordinal) == true
                )
                .Body,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "'Size'",
            Assert.Single(result.Warnings, static warning => warning.Contains("column", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Pet_set_from_the_pipeline_specifies_no_values()
    {
        ShellResult result = Shell.Ok("Get-ConsulPetSet @kube | New-ConsulPetSet -Name copy -WhatIf");
        Assert.Contains("copy, 3 servers, docker.io/hashicorp/consul:2.1", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.DoesNotContain(result.Warnings, static warning => warning.Contains("column", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("[pscustomobject]@{ Name = 'a'; Replicas = 'five' } | New-ConsulPetSet", "'Replicas'")]
    [InlineData("[pscustomobject]@{ Name = 'a'; Secure = 'maybe' } | New-ConsulPetSet", "'Secure'")]
    [InlineData("[pscustomobject]@{ 'Name;Replicas' = 'a;5' } | New-ConsulPetSet", "-Delimiter")]
    [InlineData("[IO.DirectoryInfo]'base' | New-ConsulPetSet", "-Manifest")]
    [InlineData("[pscustomobject]@{ Name = ''; Namespace = 'default' } | Remove-ConsulPetSet", "empty")]
    [InlineData(
        "[pscustomobject]@{ Name = 'consul'; PetSet = 'x'; Context = '' } | Remove-ConsulPetSet",
        "not a pet set"
    )]
    [InlineData("Remove-ConsulPetSet @([pscustomobject]@{ Name = '' })", "empty")]
    [InlineData("New-ConsulPetSet", "No name")]
    [InlineData("[pscustomobject]@{ Namespace = 'shop'; Replicas = '3' } | New-ConsulPetSet", "no column Name")]
    public void Unclear_input_is_refused(string command, string cause)
    {
        Assert.Contains(
            cause,
            $"{Assert.Single(Shell.Run($"{command} @kube -WhatIf").Errors)}",
            StringComparison.Ordinal
        );
        Assert.Empty(Server.Requests);
    }

    [Theory]
    [InlineData(
        "[pscustomobject]@{ Name = 'consul'; Namespace = 'default' } | Remove-ConsulPetSet -Namespace test",
        "PetSetNotFound"
    )]
    [InlineData("Remove-ConsulPetSet ([pscustomobject]@{ Name = 'consul'; Context = 'staging' })", "ContextNotFound")]
    [InlineData("Restart-ConsulPetSet ([pscustomobject]@{ Name = 'consul'; Context = 'staging' })", "ContextNotFound")]
    [InlineData("[pscustomobject]@{ Namespace = 'default' } | Save-ConsulSnapshot", null)]
    [InlineData(
        "[pscustomobject]@{ Name = 'a'; Secure = 'true' } | New-ConsulPetSet -CACertificate none -CAKey none",
        "TlsFileUnreadable"
    )]
    public void Row_and_parameters_are_combined(string command, string? error) =>
        Assert.Equal(error, Shell.Run($"{command} @kube -WhatIf").ErrorId);

    [Fact]
    public void Row_without_a_name_causes_a_warning() =>
        Assert.Contains(
            Shell
                .Ok("[pscustomobject]@{ Namespace = 'default'; Secure = 'true' } | New-ConsulPetSet a @kube -WhatIf")
                .Warnings,
            static warning => warning.Contains("property Name", StringComparison.Ordinal)
        );
}
