using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

public sealed class NewConsulPetSetTests : FakeShellTest
{
    [Theory]
    [InlineData("-StorageSize 10", "InvalidArgument", "10Gi")]
    [InlineData("-StorageSize 10GB", "InvalidArgument", "10Gi")]
    [InlineData("-ServerConfig @{ log_levle = 'DEBUG' }", "ServerConfigInvalid", "'log_level'")]
    [InlineData("-Datacenter dc1 -ServerConfig @{ datacenter = 'dc2' }", "ServerConfigInvalid", "-Datacenter")]
    [InlineData("-ServerConfig @{ bootstrap_expect = 1 }", "ServerConfigInvalid", "Resize-ConsulPetSet")]
    public void Invalid_values_are_rejected_before_any_request(string parameters, string errorId, string suggestion)
    {
        ShellResult result = Shell.Run($"New-ConsulPetSet other {parameters} @kube -WhatIf");
        Assert.Equal(errorId, result.ErrorId);
        Assert.Contains(suggestion, result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.Empty(Server.Requests);
    }

    [Theory]
    [InlineData("-ServerConfig @{ datacenter = 'dc2'; bootstrap_expect = 3 }")]
    [InlineData("-Replicas 5 -Datacenter dc2 -ServerConfig @{ datacenter = 'dc2'; bootstrap_expect = 5 }")]
    public void Server_configuration_can_repeat_other_parameters(string parameters)
    {
        Shell.Ok($"New-ConsulPetSet other {parameters} @kube -WhatIf");
        Assert.Contains(Server.Requests, static request =>
            request.Body?.Contains("dc2", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void New_set_gets_the_default_image() =>
        Assert.Equal(
            "docker.io/hashicorp/consul:2.1.1",
            $"{Shell.Ok("(New-ConsulPetSet other @kube).Image").Output.Single()}"
        );

    [Theory]
    [InlineData("")]
    [InlineData("-AdoptVolumes")]
    public void Repeated_command_keeps_an_earlier_default_image(string parameters)
    {
        const string Image = "docker.io/hashicorp/consul:2.1.0";
        Shell.Ok($"New-ConsulPetSet other -Image {Image} @kube");

        ShellResult result = Shell.Ok($"(New-ConsulPetSet other {parameters} @kube).Image");

        Assert.Equal(Image, $"{Assert.Single(result.Output)}");
        Assert.Empty(result.Warnings);
        AssertNoDrift();
        Assert.DoesNotContain(Server.Requests, static request =>
            request.Body?.Contains("consul:2.1.1", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void License_Secret_must_exist_and_stays_in_the_set()
    {
        const string Command = "New-ConsulPetSet other -LicenseSecret license @kube";
        Assert.Equal("SecretIncomplete", Shell.Run(Command).ErrorId);
        Assert.Empty(Server.Writes);
        Fake.Set.Cluster.Put(
            "secrets",
            JsonNode
                .Parse("""{"metadata":{"name":"license","namespace":"default"},"data":{"consul.hclic":"YWJj"}}""")!
                .AsObject()
        );
        Shell.Ok($"{Command}; {Command}; New-ConsulPetSet other @kube");
        AssertNoDrift();
        Assert.Contains(
            "key: consul.hclic",
            string.Concat(Shell.Ok("Export-ConsulPetSet other @kube").Output),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unknown_setting_of_Consul_causes_a_warning()
    {
        ShellResult result = Shell.Ok("New-ConsulPetSet other -ServerConfig @{ quantum_mode = 1 } @kube -WhatIf");
        Assert.Contains(result.Warnings, static warning =>
            warning.Contains("'quantum_mode'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void WhatIf_plans_a_set_from_a_manifest()
    {
        ExampleManifests.CopyTo(Fake);
        ShellResult planned = Shell.Ok("New-ConsulPetSet -Manifest $file -Name old @kube -WhatIf");
        Assert.Contains(planned.Warnings, static warning =>
            warning.Contains("containers[0].image", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            Shell
                .Ok("New-ConsulPetSet -Manifest $file -Name old @kube -Image hashicorp/consul:1.21.4 -WhatIf")
                .Warnings,
            static warning => warning.Contains("containers[0].image", StringComparison.Ordinal)
        );
        Assert.Empty(Server.Writes);
        Assert.Contains("apply the Service old", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("apply the PodDisruptionBudget old", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("apply the StatefulSet old (3 servers, consul)", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-Manifest ([IO.File]::ReadAllLines($file))")]
    [InlineData("-Manifest ([IO.File]::ReadAllText($file))")]
    [InlineData("-Manifest $file*")]
    public void Manifest_can_be_a_text_or_its_lines(string parameter)
    {
        ExampleManifests.CopyTo(Fake);
        Shell.Ok($"New-ConsulPetSet {parameter} -Name old @kube -WhatIf");
        Assert.Contains("apply the StatefulSet old", Shell.Host.Screen, StringComparison.Ordinal);
    }

    public static TheoryData<string, string> Refused =>
        new()
        {
            { "-Manifest $folder/broken.yml", "ManifestInvalid" },
            { "-Manifest $folder/none.yml", "ManifestUnreadable" },
            { "-Manifest @{ apiVersion = 'v1'; kind = 'Service'; metadata = @{ name = 'x' } }", "ManifestHasNoPetSet" },
            { "-Manifest $folder/consul-petset.yml, $folder/consul-daemonset.yml", "ManifestHasMultiplePetSets" },
            { "-Manifest $folder/consul-petset.yml -Name My_Set", "NameInvalid" },
            { "-Manifest $folder/consul-petset.yml -Name old -Replicas 4", "EvenReplicas" },
            { "-Manifest $folder/consul-petset.yml -Name old -Replicas 0", "ParameterArgumentValidationError" },
            {
                "-Manifest $folder/consul-petset.yml, @{ apiVersion = 'v1'; kind = 'ConfigMap'; "
                    + "metadata = @{ name = 'x'; namespace = 'elsewhere' } } -Name old",
                "ManifestNamespaceMismatch"
            },
            {
                "-Manifest $folder/consul-petset.yml, @{ apiVersion = 'none.example/v1'; kind = 'Thing'; "
                    + "metadata = @{ name = 'x' } } -Name old",
                "ManifestKindNotServed"
            },
            { "-Manifest $folder/consul-petset.yml -Name old -Datacenter east", "AmbiguousParameterSet" },
        };

    [Theory]
    [MemberData(nameof(Refused))]
    public void Manifest_without_a_set_is_rejected(string parameters, string errorId)
    {
        ExampleManifests.CopyTo(Fake);
        ShellResult result = Shell.Run($"New-ConsulPetSet {parameters} @kube");
        Assert.Equal(errorId, Assert.Single(result.Errors).FullyQualifiedErrorId.Split(',')[0]);
        Assert.Empty(Server.Writes);
    }

    // The set has no Pods, so only its objects are compared.
    private void AssertNoDrift() =>
        Assert.Equal(
            "ComparisonIncomplete",
            Shell.Run("Compare-ConsulPetSet other @kube -ErrorAction Continue").ErrorId
        );
}
