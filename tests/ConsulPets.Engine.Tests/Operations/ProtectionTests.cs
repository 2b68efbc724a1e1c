using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;

namespace ConsulPets.Engine.Tests.Operations;

public class ProtectionTests
{
    [Theory]
    [InlineData("""{"ports":{"http":8500},"acl":{"enabled":false},"tls":null}""", "")]
    [InlineData("""{"ACL":[{"Enabled":true}]}""", "acl.enabled is not 'false'")]
    [InlineData("""{"domain":"example"}""", "domain is not 'consul'")]
    public void Only_settings_that_differ_from_the_stage_conflict(string configuration, string expected) =>
        Assert.Equal(
            expected,
            string.Concat(
                ProtectionSettings.FindConflicts(
                    JsonNode.Parse(configuration)!.AsObject(),
                    ProtectionStages.Create(default),
                    ProtectionStages.Features
                )
            )
        );

    [Fact]
    public void Callers_are_the_remote_addresses_of_the_plain_port()
    {
        const string Table = """
            sl  local_address rem_address   st tx_queue rx_queue
            0: 0200000A:2134 00000000:0000 0A 00000000:00000000
            1: 0100007F:2134 0100007F:C001 06 00000000:00000000
            2: 0200000A:2134 0700000A:C002 01 00000000:00000000
            3: 0200000A:2135 0800000A:C003 01 00000000:00000000
            0: 0000000000000000FFFF00000200000A:2134 0000000000000000FFFF00000900000A:C004 06 00000000:00000000
            """;
        Assert.Equal(["10.0.0.7", "10.0.0.9"], UnsecuredClientReader.ParseClientAddresses(Table, "10.0.0.2"));
    }
}
