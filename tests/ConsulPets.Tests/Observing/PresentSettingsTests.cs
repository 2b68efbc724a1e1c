using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Observing;

/// <summary>The properties Resources and ServerConfig of a pet set.</summary>
public sealed class PresentSettingsTests : FakeShellTest
{
    private const string ConfigMap = "consul-server-0123abcd";
    private const string Resources = """{"limits":{"memory":"1Gi"},"requests":{"cpu":"100m"}}""";
    private const string Settings = """
        {
          "datacenter": "dc1", "bootstrap_expect": 3, "log_level": "INFO", "limits": null, "key_file": "/consul/tls/tls.key", "encrypt": "S3CRET",
          "acl": { "enable_token_persistence": true, "tokens": { "agent": "S3CRET" } },
          "connect": { "ca_config": { "address": "https://bob:S3CRET@vault", "token": "S3CRET", "root_pki_path": "root" } },
          "watches": [{ "type": "nodes", "http_handler_config": { "header": { "X-Mine": ["S3CRET"] } } }]
        }
        """;

    private int Reads =>
        Server.Requests.Count(static request => request.Path.Contains(ConfigMap, StringComparison.Ordinal));

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Set.Change(static set =>
        {
            JsonNode pod = set["spec"]!["template"]!["spec"]!;
            pod["containers"]![0]!["resources"] = JsonNode.Parse(Resources);
            pod["volumes"] = JsonNode.Parse($$$"""[{"name":"config","configMap":{"name":"{{{ConfigMap}}}"}}]""");
        });
    }

    [Fact]
    public void Settings_have_no_secrets_and_nothing_that_an_update_refuses()
    {
        Serve(200);
        Assert.Equal(
            """{"log_level":"INFO","key_file":"/consul/tls/tls.key","acl":{"enable_token_persistence":true},"connect":{"ca_config":{"root_pki_path":"root"}}}""",
            Shell.Ok("(Get-ConsulPetSet @kube).ServerConfig").Output.Single().ToString()
        );
    }

    [Fact]
    public void Views_read_no_settings_and_the_property_reads_them_once()
    {
        Serve(200);
        Shell.Show("Get-ConsulPetSet @kube");
        Shell.Show("& { Get-ConsulPet @kube; Get-ConsulPetSet @kube }");
        Assert.Equal(0, Reads);
        ShellResult result = Shell.Ok(
            "$set = Get-ConsulPetSet @kube; $set.ServerConfig; $set.ServerConfig; $set -eq (Get-ConsulPetSet @kube)"
        );
        Assert.Equal((1, true), (Reads, result.Output[^1].BaseObject));
    }

    [Fact]
    public void Settings_are_null_without_the_permission()
    {
        Serve(403);
        Assert.Equal("True", Shell.Ok("$null -eq (Get-ConsulPetSet @kube).ServerConfig").Output.Single().ToString());
    }

    [Fact]
    public void Resources_of_a_set_can_be_specified_for_another_one()
    {
        Shell.Ok("New-ConsulPetSet other -Resources (Get-ConsulPetSet @kube).Resources @kube -WhatIf");
        Assert.Contains(Server.Requests, static request =>
            request.Body?.Contains(Resources, StringComparison.Ordinal) == true
        );
    }

    private void Serve(int status) =>
        Server.On(
            "GET",
            $".*/configmaps/{ConfigMap}",
            status,
            new JsonObject { ["data"] = new JsonObject { ["server.json"] = Settings } }.ToJsonString()
        );
}
