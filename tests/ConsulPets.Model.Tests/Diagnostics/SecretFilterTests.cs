using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class SecretFilterTests
{
    [Theory]
    [InlineData("""{"encrypt": "sesame"}""")]
    [InlineData("""{\"acl\":{\"tokens\":{\"agent\":\"sesame\"}}}""")]
    [InlineData("acl { tokens {\n default = \"${A}\"\n master = \"sesame\" } }")]
    [InlineData("consul agent -encrypt sesame")]
    [InlineData("export CONSUL_HTTP_TOKEN='open sesame'")]
    [InlineData("T=${TOKEN:-sesame}")]
    [InlineData("retry_join = [\"provider=aws secret_access_key=sesame\"]")]
    [InlineData("curl -H 'X-Consul-Token: sesame' -H 'Authorization: Bearer sesame' -u me:sesame https://me:sesame@host/?token=sesame")]
    [InlineData("db:\n  password: sesame")]
    [InlineData("SecretID:     sesame")]
    [InlineData("-----BEGIN EC PRIVATE KEY-----\nsesame\n-----END EC PRIVATE KEY-----")]
    [InlineData("installed sesameAAAAAAAAAAAAAAAA==")]
    [InlineData("export NEW_RELIC_LICENSE_KEY=sesame")]
    [InlineData("ACL_TOKEN_AGENT=sesame")]
    [InlineData("password   = sesame")]
    [InlineData("db:\n  password: open sesame")]
    [InlineData("""{"args": ["notify", "--token", "sesame"]}""")]
    [InlineData("curl --user=me:sesame")]
    [InlineData("\u001b[36mtoken\u001b[0m=sesame")]
    public void Secret_is_hidden_in_text(string text) => Assert.DoesNotContain("sesame", new SecretFilter().Clean(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("failed to resolve token: ACL not found")]
    [InlineData("GossipKey: Passed: The Secret has the key.")]
    [InlineData("       Encrypt: Gossip: true, TLS-Outgoing: true")]
    [InlineData("-encrypt=$(KEY) -token=\"${TOKEN}\" -token-file=/consul/token")]
    [InlineData("""{"auto_encrypt": {"allow_tls": true}}""")]
    [InlineData("CONSUL_HTTP_TOKEN_FILE=token TOKEN_SECRET_NAME=consul-token")]
    public void Other_text_stays(string text) => Assert.Equal(text, new SecretFilter().Clean(text));

    [Theory]
    [InlineData("sesame-one\nsesame-two\n", "03:04:05Z sesame-one\n03:04:05Z sesame-two\n")]
    [InlineData("sesame/1+2", "GET /login?p=sesame%2F1%2B2")]
    public void Value_of_a_Secret_is_hidden_as_a_log_shows_it(string entry, string log)
    {
        var filter = new SecretFilter();
        filter.AddSecret(entry);
        Assert.DoesNotContain("sesame", filter.Clean(log), StringComparison.Ordinal);
    }

    [Fact]
    public void Secrets_of_objects_are_hidden_everywhere_and_only_known_UUIDs_stay()
    {
        (Guid uid, Guid token) = (Guid.NewGuid(), Guid.NewGuid());
        var item = JsonNode.Parse(
            $$"""
            { "uid": "{{uid}}", "annotations": { "kubectl.kubernetes.io/last-applied-configuration": "sesame" }, "binaryData": { "a": "sesame" },
              "args": ["-encrypt", "sesame-one"], "env": [{ "name": "DD_KEY", "value": "sesame-two" }], "data": { "password": "sesame" } }
            """
        );
        var filter = new SecretFilter();
        filter.AddSecret("sesame-three\n");
        filter.Learn(item);
        Assert.DoesNotContain("sesame", filter.Clean(item)!.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal($"[hidden] [hidden] [hidden] {uid} [uuid-1] [uuid-1]", filter.Clean($"sesame-one sesame-two sesame-three {uid} {token} {token}"));
    }
}
