using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Tests.Observing;

public class PlaintextSecretsTests
{
    [Theory]
    [InlineData("""{"encrypt":"k0v1=="}""", "encrypt")]
    [InlineData("""{"encrypt": "k0v1=="}""", "encrypt")]
    [InlineData("encrypt = \"k0v1==\"", "encrypt")]
    [InlineData("""{"acl_master_token":"b1"}""", "acl_master_token")]
    [InlineData("""{"acl":{"tokens":{"initial_management":"b1"}}}""", "tokens")]
    [InlineData("acl {\n  tokens {\n    agent = \"b1\"\n  }\n}", "tokens")]
    [InlineData("""{"connect":{"ca_config":{"token":"b1"}}}""", "token")]
    [InlineData("""{"encrypt":""}""", null)]
    [InlineData("""{"encrypt":"${GOSSIP_KEY}"}""", null)]
    [InlineData("""{"encrypt_verify_incoming":true}""", null)]
    [InlineData("""{"acl":{"enable_token_persistence":true,"default_policy":"deny"}}""", null)]
    public void Secrets_are_found_in_configuration(string text, string? setting) =>
        Assert.Equal(
            setting,
            FindName(
                new JsonObject
                {
                    ["kind"] = "ConfigMap",
                    ["data"] = new JsonObject { ["x"] = text },
                }
            )
        );

    [Theory]
    [InlineData("""{"args":["-encrypt=k0v1=="]}""", "encrypt")]
    [InlineData("""{"env":[{"name":"db_password","value":"b1"}]}""", "db_password")]
    [InlineData("""{"args":["-encrypt","k0v1=="]}""", "encrypt")]
    [InlineData("""{"env":[{"name":"CONSUL_HTTP_TOKEN","value":"b1"}]}""", "CONSUL_HTTP_TOKEN")]
    [InlineData("""{"command":["consul","agent","-encrypt","k0v1=="]}""", "encrypt")]
    [InlineData("""{"command":["/bin/sh","-ec","exec consul agent -encrypt k0v1=="]}""", "encrypt")]
    [InlineData("""{"env":[{"name":"GOSSIP_ENCRYPTION_KEY","value":"k0v1=="}]}""", "GOSSIP_ENCRYPTION_KEY")]
    [InlineData("""{"env":[{"name":"CONSUL_CLIENT_KEY","value":"/consul/tls.key"}]}""", null)]
    [InlineData("""{"command":["/bin/sh","-ec","exec consul agent -encrypt \"$KEY\" -server"]}""", null)]
    [InlineData("""{"args":["-encrypt=$(GOSSIP_KEY)"]}""", null)]
    [InlineData("""{"args":["-encrypt","$(GOSSIP_KEY)"]}""", null)]
    [InlineData("""{"command":["/bin/sh","-ec","exec consul agent -encrypt=\"${GOSSIP_KEY}\""]}""", null)]
    [InlineData("""{"env":[{"name":"CONSUL_HTTP_TOKEN","valueFrom":{"secretKeyRef":{"name":"a","key":"b"}}}]}""", null)]
    public void Secrets_are_found_in_containers(string container, string? setting) =>
        Assert.Equal(
            setting,
            FindName(
                new JsonObject
                {
                    ["kind"] = "StatefulSet",
                    ["spec"] = new JsonObject
                    {
                        ["template"] = new JsonObject
                        {
                            ["spec"] = new JsonObject { ["containers"] = new JsonArray(JsonNode.Parse(container)) },
                        },
                    },
                }
            )
        );

    [Theory]
    [InlineData("""{"watches":[{"http_handler_config":{"header":{"Authorization":["Bearer s3cret"]}}}]}""")]
    [InlineData("""{"checks":[{"http":"http://bob:s3cret@localhost/"}]}""")]
    [InlineData("""{"checks":[{"args":["env","CONSUL_HTTP_TOKEN=s3cret","probe"]}]}""")]
    [InlineData("""{"checks":[{"args":["probe","-token","s3cret"]}]}""")]
    public void Secret_that_a_set_has_stored_reaches_no_Pod(string settings)
    {
        JsonObject map = new() { ["data"] = new JsonObject { ["server.json"] = settings } };

        Assert.Equal("s3cret", Assert.Single(PlaintextSecrets.Find(map)).Value.Split(' ')[^1]);
        Assert.NotNull(SettingsOverlay.Compute([], JsonNode.Parse(settings)!.AsObject()).UnsupportedSetting);
        Assert.DoesNotContain(
            "s3cret",
            JsonNode.Parse(SecretPatterns.Substitute(settings))!.ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Certificate_is_not_reported_as_a_secret() =>
        Assert.Empty(
            PlaintextSecrets.Find(
                new JsonObject
                {
                    ["data"] = $"-----BEGIN CERTIFICATE-----\nMII{new string('c', 61)}\n-----END CERTIFICATE-----",
                }
            )
        );

    [Theory]
    [InlineData("""{"command":["sh","-c","TLS_SECRET=consul-tls start"]}""")]
    [InlineData("""{"args":["-tls-secret","consul-tls"]}""")]
    [InlineData("""{"env":[{"name":"TOPOLOGY_KEY","value":"zone"}]}""")]
    [InlineData(
        """{"args":["{\"license\":\"oss\",\"http\":\"http://localhost:8080\",\"notes\":\"ops@example.com\"}"]}"""
    )]
    public void Name_that_only_resembles_a_secret_is_not_reported(string container) =>
        Assert.Empty(
            PlaintextSecrets.Find(
                JsonNode.Parse($$"""{"spec":{"template":{"spec":{"containers":[{{container}}] } } } }""")!.AsObject()
            )
        );

    private static string? FindName(JsonObject item) => PlaintextSecrets.Find(item).FirstOrDefault()?.Name;
}
