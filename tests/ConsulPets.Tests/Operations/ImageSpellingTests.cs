using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

public sealed class ImageSpellingTests : RevisionsTest
{
    private const string Update = $"Update-ConsulPetSet consul @kube -Image docker.io/{OldImage} -WhatIf";

    [Fact]
    public void Default_image_names_its_registry() =>
        Assert.Contains(
            "docker.io/hashicorp/consul:",
            Shell.Show("New-ConsulPetSet other @kube -WhatIf"),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("Update-ConsulPetSet consul -Image 1.8.7 -WhatIf", "hashicorp/consul:1.8.7")]
    [InlineData("New-ConsulPetSet other -Image v1.22 -WhatIf", "docker.io/hashicorp/consul:1.22")]
    [InlineData("New-ConsulPetSet other -Image 1.22.7", "docker.io/hashicorp/consul:1.22.7")]
    public void Bare_version_causes_a_warning(string command, string image) =>
        Assert.Contains(Shell.Ok($"{command} @kube").Warnings, warning =>
            warning.EndsWith($"specify: -Image {image}", StringComparison.Ordinal)
        );

    [Fact]
    public void Test_of_an_upgrade_points_out_a_bare_version()
    {
        Server.On("POST", ".*/pods", 403, "{}");
        Assert.Contains(Shell.Run("Test-ConsulUpgrade consul 1.22.7 @kube").Warnings, static warning =>
            warning.EndsWith($"specify: -Image {New}", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("10.0.0.1/consul")]
    [InlineData("1.22.7:latest")]
    public void Name_with_a_registry_or_a_tag_is_not_a_version(string image) =>
        Assert.Empty(Shell.Ok($"New-ConsulPetSet other @kube -Image {image} -WhatIf").Warnings);

    [Fact]
    public void Same_image_with_its_registry_is_rolled_out_only_on_request()
    {
        Assert.Contains("Nothing to do", Shell.Show(Update), StringComparison.Ordinal);
        Assert.Contains($"-> docker.io/{OldImage}", Shell.Show($"{Update} -ReplacePods"), StringComparison.Ordinal);
    }

    [Fact]
    public void Short_name_that_a_node_rejects_is_replaced()
    {
        Set.Cluster.Change("default", "pods", "consul-2", static pod =>
            pod["status"]!["containerStatuses"]![0]!["state"] = JsonNode.Parse(
                """{"waiting":{"reason":"ImageInspectError","message":"short name mode is enforcing"}}"""
            )
        );
        Assert.DoesNotContain("Nothing to do", Shell.Show($"{Update} -UnhealthyFirst"), StringComparison.Ordinal);
    }

    [Fact]
    public void Step_to_Consul_2_1_names_its_effect_on_a_service_mesh()
    {
        AddRevision("hashicorp/consul:2.0.4", Settings, AllServers);
        Assert.Contains(
            "close their long connections",
            Question("Update-ConsulPetSet consul -Image hashicorp/consul:2.1.0"),
            StringComparison.Ordinal
        );
    }
}
