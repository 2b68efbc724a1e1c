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
    [InlineData(
        "curl -H 'X-Consul-Token: sesame' -H 'Authorization: "
            + "Bearer sesame' -u me:sesame https://me:sesame@host/?token=sesame"
    )]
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
    [InlineData("connecting to Server=db;User Id=sa;Pwd=sesame;Encrypt=true")]
    [InlineData("Pwd=sesame==; Server=db")]
    [InlineData("jdbc:sqlserver://db:1433;pwd=sesame")]
    [InlineData("Post \"https://hooks.example/services/T0/B0/sesame\": timeout")]
    [InlineData("https://chat.example/v1/spaces/a/messages?sig=sesame")]
    [InlineData("https://hooks.example/api/v1/sesame")]
    [InlineData("https://hooks.example/api/v1/services-sesame")]
    [InlineData("https://10.96.0.1/apis/authentication.k8s.io/v1/tokenreviews?a=sesame")]
    [InlineData("https://10.96.0.1/api/v1/namespaces/a/services/b/proxy/sesame")]
    [InlineData("http://consul:8500/v1/kv/sesame")]
    [InlineData(
        """{"ui_config":{"metrics_proxy":{"add_headers":[{"name":"X-A","value":"a]"},{"name":"X-B","value":"sesame"}]}}}"""
    )]
    [InlineData("add_headers = [\n { name = \"X-Scope\"\n value = \"sesame\" }\n]")]
    [InlineData("add_headers {\n name = \"X-Scope\"\n value = \"sesame\"\n}")]
    [InlineData("""{\"http_handler_config\":{\"header\":{\"X-Scope\":[\"sesame\"]}}}""")]
    public void Secret_is_hidden_in_text(string text) =>
        Assert.DoesNotContain("sesame", new SecretFilter().Clean(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("failed to resolve token: ACL not found")]
    [InlineData("GossipKey: Passed: The Secret has the key.")]
    [InlineData("       Encrypt: Gossip: true, TLS-Outgoing: true")]
    [InlineData("-encrypt=$(KEY) -token=\"${TOKEN}\" -token-file=/consul/token")]
    [InlineData("""{"auto_encrypt": {"allow_tls": true}}""")]
    [InlineData("CONSUL_HTTP_TOKEN_FILE=token TOKEN_SECRET_NAME=consul-token")]
    [InlineData("Get \"http://10.0.0.1:8500/v1/status/leader\": EOF")]
    [InlineData("Post \"https://10.96.0.1:443/apis/authentication.k8s.io/v1/tokenreviews\": x509: unknown authority")]
    [InlineData("Post https://kubernetes.default.svc/apis/authentication.k8s.io/v1/tokenreviews: EOF")]
    [InlineData("Get \"https://10.96.0.1/api/v1/namespaces/shop/serviceaccounts/[hidden]\": EOF")]
    [InlineData("Put \"http://consul:8500/v1/kv/[hidden]\": EOF")]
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
        Assert.Equal(
            $"[hidden] [hidden] [hidden] {uid} [uuid-1] [uuid-1]",
            filter.Clean($"sesame-one sesame-two sesame-three {uid} {token} {token}")
        );
    }

    [Theory]
    [InlineData("""{ "annotations": { "example.com/notify": "open-sesame" } }""")]
    [InlineData("""{ "annotations": { "kubernetes.io/change-cause": "open-sesame" } }""")]
    [InlineData("""{ "env": [{ "name": "DSN", "value": "open-sesame" }] }""")]
    [InlineData("""{ "data": { "DSN": "open-sesame" } }""")]
    [InlineData("""{ "httpHeaders": [{ "name": "X-Scope", "value": "open-sesame" }] }""")]
    [InlineData("""{ "MetricsProxy": { "AddHeaders": [{ "Name": "X-Scope", "Value": "open-sesame" }] } }""")]
    [InlineData("""{ "Checks": [{ "Header": { "X-Scope": ["open-sesame"] } }] }""")]
    public void Unknown_value_is_hidden_in_its_object_and_in_logs(string json)
    {
        var filter = new SecretFilter();
        filter.Learn(JsonNode.Parse(json));
        Assert.Equal(
            JsonNode.Parse(json.Replace("open-sesame", "[hidden]", StringComparison.Ordinal))!.ToString(),
            $"{filter.Clean(JsonNode.Parse(json))}"
        );
        Assert.Equal("using [hidden]", filter.Clean("using open-sesame"));
    }

    [Fact]
    public void Known_values_and_switches_stay()
    {
        var item = JsonNode.Parse(
            """
            { "annotations": { "consulpets.io/protecting": "-Tls", "meta.helm.sh/release-name": "shop", "example.com/inject": "false" },
              "env": [{ "name": "CONSUL_LOCAL_CONFIG", "value": "{}" }], "data": { "server.json": "{}" } }
            """
        );
        Assert.Equal($"{item}", $"{new SecretFilter().Clean(item)}");
    }

    [Fact]
    public void Unknown_value_hides_neither_the_name_of_an_object_nor_that_of_a_secret()
    {
        var filter = new SecretFilter();
        filter.Learn(
            JsonNode.Parse(
                """{ "env": [{ "name": "STAGE", "value": "production" }, { "name": "LOGIN", "value": "password" }] }"""
            )
        );
        filter.Learn(JsonNode.Parse("""{ "metadata": { "namespace": "production" } }"""));
        Assert.Equal("production [hidden]=[hidden]", filter.Clean("production password=sesame"));
    }

    [Fact]
    public void Secret_number_is_hidden_and_other_numbers_stay_numbers()
    {
        var filter = new SecretFilter();
        filter.Learn([new Setting("connect.ca_config.account", "60417395")]);

        JsonNode? agent = filter.Clean(JsonNode.Parse("""{"account":60417395,"password":4821,"Port":8500}"""));

        Assert.Equal("""{"account":"[hidden]","password":"[hidden]","Port":8500}""", agent!.ToJsonString());
    }

    [Theory]
    [InlineData("company.pin", false)]
    [InlineData("company.doorPinCode", false)]
    [InlineData("company.spin", true)]
    public void Small_number_is_visible_unless_its_name_is_that_of_a_secret(string path, bool isVisible) =>
        Assert.Equal(isVisible, new Setting(path, "4821").IsVisible);
}
