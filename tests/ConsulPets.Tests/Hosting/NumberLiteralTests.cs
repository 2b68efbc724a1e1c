using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hosting;

/// <summary>Arguments that PowerShell reads as numbers.</summary>
public sealed class NumberLiteralTests : FakeShellTest
{
    [Fact]
    public void Body_is_sent_as_typed()
    {
        string[] literals = ["30s", "1.10", "512mb", "0x10", "007", "1e3", "1d", "1y", "5", "1.5"];
        Assert.Equal(literals, literals.Select(Send));
    }

    [Theory]
    [InlineData("1.10, 30s, 007, 512mb, 5", """[1.10,"30s","007","512mb",5]""")]
    [InlineData(
        "@{ TTL = 30s; Checks = @(@{ Interval = 5s }); Version = 1.10 }",
        """{"Checks":[{"Interval":"5s"}],"TTL":"30s","Version":1.10}"""
    )]
    [InlineData("([ordered]@{ TTL = 30s })", """{"TTL":"30s"}""")]
    [InlineData("([pscustomobject]@{ TTL = 30s })", """{"TTL":"30s"}""")]
    [InlineData("@{ A = 1kb; B = 0x10; C = 1.0; D = [int16]80 }", """{"A":1024,"B":16,"C":1,"D":80}""")]
    [InlineData("(1kb)", "1024")]
    public void Numbers_in_JSON_keep_their_meaning(string body, string expected) => Assert.Equal(expected, Send(body));

    [Theory]
    [InlineData("-Label @{ version = 1.10 }", "version.:.1.10.")]
    [InlineData("-NodeSelector @{ rack = 007 }", "rack.:.007.")]
    [InlineData("-Annotation:@{ size = 512mb }", "size.:.512mb.")]
    [InlineData("-ImagePullSecret 007, 1e3", "name.:.007.*name.:.1e3")]
    [InlineData("-ServerConfig @{ retry_interval = 45s; limits = @{ kv_max_value_size = 1mb } }", "45s.*1048576")]
    [InlineData("-Toleration @{ key = 'a'; tolerationSeconds = 30s }", "tolerationSeconds.:30}")]
    public void Settings_keep_their_text(string arguments, string expected)
    {
        Shell.Ok($"New-ConsulPetSet other @kube {arguments} -WhatIf");
        Assert.Matches(expected, string.Concat(Server.Requests.Select(static request => request.Body)));
    }

    [Theory]
    [InlineData("-Label @{ version = 1.10 } -NodeSelector @{ rack = 007 }", null)]
    [InlineData("-Toleration @{ key = 'a'; value = 'b'; tolerationSeconds = 0x10 } -Annotation @{ size = 1kb }", null)]
    [InlineData("-Label @{ version = '1.10' }", "PetSetExists")]
    [InlineData("-Label @{ version = 1.20 }", "PetSetExists")]
    public void Number_that_an_earlier_version_stored_is_equal_for_a_creation(string arguments, string? errorId)
    {
        Set.Change(static set =>
        {
            JsonNode template = set["spec"]!["template"]!;
            template["metadata"]!["labels"]!["version"] = "1.1";
            template["metadata"]!["annotations"] = new JsonObject { ["size"] = "1024" };
            template["spec"]!["nodeSelector"] = new JsonObject { ["rack"] = "7" };
            template["spec"]!["tolerations"] = JsonNode.Parse("""[{"key":"a","value":"b","tolerationSeconds":16}]""");
        });
        Assert.Equal(errorId, Shell.Run($"New-ConsulPetSet consul @kube {arguments} -WhatIf").ErrorId);
    }

    [Fact]
    public void Names_in_a_list_keep_their_text() =>
        Assert.Equal(
            ["007", "1.10"],
            Shell.Run("Get-ConsulPet 007, 1.10 @kube").Errors.Select(static error => error.TargetObject)
        );

    private string? Send(string body)
    {
        Server.On("PUT", ".*/v1/kv/a", 200, "true");
        Shell.Ok($"Invoke-ConsulApi kv/a consul -Method Put -Body {body} @kube");
        return Server.Writes[^1].Body;
    }
}
