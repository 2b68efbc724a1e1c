using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public sealed class SettingReaderTests
{
    [Theory]
    [InlineData("""{"server":{"replicas":3,"storage":"1Gi"}}""", "server.replicas=3 server.storage=1Gi")]
    [InlineData(
        """{"global":{"imageK8S":"a/b:1","tls":{"enabled":true}}}""",
        "global.imageK8S=a/b:1 global.tls.enabled=true"
    )]
    [InlineData("""{"wait":"1m30s","kv_max_value_size":1048576}""", "wait=1m30s kv_max_value_size=1048576")]
    [InlineData("""{"caCert":{"secretName":"my-ca"}}""", "caCert.secretName=my-ca")]
    [InlineData("""{"extraConfig":"{\"ports\":{\"http\":-1}}"}""", "extraConfig.ports.http=-1")]
    [InlineData("""{"extraConfig":"acl { default_policy = \"deny\" }"}""", "extraConfig.acl.default_policy=deny")]
    [InlineData("""{"retry_join":["a.b:8301","10.0.0.1"]}""", "retry_join=a.b:8301 retry_join=10.0.0.1")]
    [InlineData(
        """{"extraVolumes":[{"type":"secret","name":"certs"}]}""",
        "extraVolumes[0].type=secret extraVolumes[0].name=certs"
    )]
    public void Value_that_cannot_be_a_secret_shows_its_text(string values, string expected) =>
        Assert.Equal(expected, ReadValues(values));

    [Theory]
    [InlineData("""{"anything":"sesame"}""")]
    [InlineData("""{"livenessProbe":{"httpGet":{"path":"/ping/sesame"}}}""")]
    [InlineData("""{"username":"sesame"}""")]
    [InlineData("""{"password":4711}""")]
    [InlineData("""{"code":471147114711}""")]
    [InlineData("""{"extraEnvironmentVars":{"DB_HOST":"sesame","PIN":"4711"}}""")]
    [InlineData("""{"extraContainers":[{"env":[{"name":"A","value":"sesame"}],"args":["sesame"]}]}""")]
    [InlineData("""{"annotations":"team/name: sesame"}""")]
    [InlineData("""{"address":"https://me:sesame@vault"}""")]
    [InlineData("""{"retry_join":["provider=aws secret_access_key=sesame"]}""")]
    [InlineData("""{"extraConfig":"{\"node_meta\":{\"name\":\"sesame\"}}"}""")]
    [InlineData("""{"extraConfig":"acl { tokens { service = \"sesame\" } } # sesame"}""")]
    [InlineData("""{"extraConfig":"{ \"broken\": sesame"}""")]
    public void Value_that_can_be_a_secret_shows_only_its_name(string values)
    {
        string text = ReadValues(values);

        Assert.Contains("=[hidden]", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("sesame|4711", text);
    }

    [Theory]
    [InlineData("agent", "-retry-join=consul", "-ui", "-other=sesame")]
    [InlineData("agent", "-retry-join", "consul", "-ui", "-other", "sesame seed")]
    [InlineData("sh", "-ec", "exec consul agent \\\n -retry-join=\"consul\" -ui \\\n -other 'sesame seed'")]
    public void Options_are_read_from_arguments_and_from_a_script(params string[] command) =>
        Assert.Equal("-retry-join=consul -ui -other=[hidden]", string.Join(' ', CommandLines.Read(command)));

    [Theory]
    [InlineData("consul", "agent", "-sesame", "-server")]
    [InlineData("agent", "sesame", "-server")]
    [InlineData("sh", "-c", "exec consul agent -sesame \\\n -server")]
    public void Argument_that_the_agent_does_not_know_is_hidden(params string[] command) =>
        Assert.Equal("-unknown-argument=[hidden] -server", string.Join(' ', CommandLines.Read(command)));

    [Fact]
    public void Object_keeps_the_command_of_Consul_without_its_secrets_and_no_argument_of_another_program()
    {
        var pod = JsonNode.Parse(
            """
            { "containers": [
              { "name": "consul", "image": "a", "args": ["A_B=sesame consul agent -node=x -hcl='a = \"sesame\"'"] },
              { "name": "shipper", "image": "b", "command": ["ship", "sesame"],
                "livenessProbe": { "exec": { "command": ["check", "sesame"] } } } ] }
            """
        );

        CommandLines.Hide(pod, new HashSet<string> { "consul" });

        Assert.DoesNotContain("sesame", $"{pod}", StringComparison.Ordinal);
        Assert.Equal(
            "A_B=[hidden] consul agent -node=x -hcl='a = \"[hidden]\"'",
            $"{pod!["containers"]![0]!["args"]![0]}"
        );
    }

    private static string ReadValues(string json) =>
        string.Join(' ', SettingReader.Read(string.Empty, JsonSerializer.Deserialize<JsonElement>(json)));
}
