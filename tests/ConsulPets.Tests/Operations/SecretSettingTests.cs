using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

/// <summary>No parameter adds a secret to a ConfigMap or to a Pod template.</summary>
public sealed class SecretSettingTests : RevisionsTest
{
    private const string Update = "Update-ConsulPetSet consul";
    private const string Watch =
        """{"watches":[{"type":"nodes","http_handler_config":{"header":{"Authorization":["Bearer s3cret"]}}}]}""";

    [Theory]
    [InlineData(Watch, "watches")]
    [InlineData("""{"checks":[{"http":"http://bob:s3cret@localhost/"}]}""", "checks")]
    [InlineData("""{"checks":[{"args":["env","CONSUL_HTTP_TOKEN=s3cret","probe"]}]}""", "checks")]
    [InlineData("""{"checks":[{"args":["probe","-token","s3cret"]}]}""", "checks")]
    [InlineData("""{"telemetry":{"circonus_api_token":"s3cret"}}""", "telemetry")]
    [InlineData("""{"connect":{"ca_config":{"PrivateKey":"s3cret"}}}""", "connect")]
    [InlineData("""{"acl":{"Tokens":{"agent":"s3cret"}}}""", "acl")]
    [InlineData(
        """{"ui_config":{"metrics_proxy":{"add_headers":[{"value":"Bearer s3cret","name":"Authorization"}]}}}""",
        "ui_config"
    )]
    public void Secret_in_the_settings_is_refused(string settings, string name)
    {
        foreach (string set in (string[])["consul", "other"])
        {
            string command = set == "consul" ? Update : "New-ConsulPetSet other";

            ErrorRecord error = Refused($"{command} -ServerConfig '{settings}'", "ServerConfigSecret");

            Assert.Contains($"'{name}'", error.Exception.Message, StringComparison.Ordinal);
            Assert.DoesNotContain(
                "s3cret",
                $"{error.Exception} {error.ErrorDetails.RecommendedAction}",
                StringComparison.Ordinal
            );
            Assert.Contains($"'{set}-server-secrets'", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(Update)]
    [InlineData("New-ConsulPetSet other")]
    public void Secret_in_an_annotation_is_refused(string command)
    {
        ErrorRecord error = Refused($"{command} -Annotation @{{ hook = 'https://bob:s3cret@ci/' }}", "InvalidArgument");

        Assert.Contains("'hook'", error.Exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error.Exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""-ServerConfig '{"encrypt":""}'""")]
    [InlineData("""-ServerConfig '{"acl":{"tokens":{"agent":""}}}'""")]
    [InlineData("""-ServerConfig '{"acl":{"tokens":null}}'""")]
    [InlineData("""-ServerConfig '{"checks":[{"header":{"Accept":["text/plain"],"Authorization":[""]}}]}'""")]
    [InlineData("""-ServerConfig '{"checks":[{"args":["probe","-token-file","Token","-token","./Token"]}]}'""")]
    [InlineData("""-ServerConfig '{"checks":[{"args":["probe","--password","/etc/Probe/Password"]}]}'""")]
    [InlineData("""-ServerConfig '{"checks":[{"args":["psql","--no-password","orders"]}]}'""")]
    [InlineData("""-ServerConfig '{"node_meta":{"tls_secret":"consul-tls","topology_key":"zone"}}'""")]
    [InlineData("""-ServerConfig '{"http_config":{"response_headers":{"Vary":"Authorization, X-Consul-Token"}}}'""")]
    [InlineData("-Annotation @{ 'vault.hashicorp.com/agent-inject-secret-token' = 'secret/data/consul' }")]
    [InlineData("""-Annotation @{ template = 'token = "{{ .Data.token }}"' }""")]
    [InlineData("""-Annotation @{ checks = '{"acl_token":"%%env_TOKEN%%","password":"ENC[consul]"}' }""")]
    [InlineData("""-Annotation @{ checks = '{"name":"Authorization","value":"Bearer <TOKEN>"}' }""")]
    [InlineData("-Annotation @{ inject = 'token=vault:secret/data/consul#token' }")]
    public void Value_that_only_resembles_a_secret_is_accepted(string parameter)
    {
        Shell.Ok($"{Update} {parameter} @kube -WhatIf");
        Shell.Ok($"New-ConsulPetSet other {parameter} @kube -WhatIf");
    }

    [Theory]
    [InlineData($"{Update} -ServerConfig '{Watch}'")]
    [InlineData($"{Update} -ServerConfig @{{ log_level = 'debug' }}")]
    [InlineData($"{Update} -ServerConfig @{{ watches = $null }}")]
    [InlineData($"{Update} -Image {New}")]
    [InlineData("Restart-ConsulPetSet consul")]
    public void Set_that_has_stored_a_secret_can_be_changed(string command)
    {
        AddRevision(OldImage, Watch, AllServers);
        Shell.Ok($"{command} @kube -WhatIf");
    }

    [Fact]
    public void Gossip_key_that_starts_like_a_path_is_refused() =>
        Refused(
            $"{Update} -ServerConfig @{{ encrypt = '/abc/4KKb3Z0Q0o6tPzXw1fJ2m8nV5cR7yU9iL0aSdE=' }}",
            "ServerConfigSecret"
        );

    [Fact]
    public void Stored_secret_does_not_allow_another_one()
    {
        AddRevision(OldImage, Watch, AllServers);
        string settings = Watch.Replace("s3cret", "another", StringComparison.Ordinal);
        Refused($"{Update} -ServerConfig '{settings}'", "ServerConfigSecret");
    }

    [Fact]
    public void Rollback_can_return_to_a_revision_with_a_secret()
    {
        AddRevision(OldImage, Watch, AllServers);
        AddRevision(OldImage, "{}", AllServers);
        Shell.Ok("Undo-ConsulPetSet consul @kube -WhatIf");
    }

    [Fact]
    public void Set_with_stored_secrets_can_be_created_again_from_its_parameters_and_from_its_manifest()
    {
        const string Url = "https://bob:pw@ci/";
        Server.On(
            "GET",
            "/apis/policy/v1",
            200,
            """{ "resources": [{ "name": "poddisruptionbudgets", "kind": "PodDisruptionBudget", "namespaced": true }] }"""
        );
        Shell.Ok("New-ConsulPetSet other @kube");
        Set.Cluster.Change("default", "configmaps", "other-server", static map =>
        {
            JsonNode settings = JsonNode.Parse($"{map["data"]!["server.json"]}")!;
            settings["watches"] = JsonNode.Parse(Watch)!["watches"]!.DeepClone();
            map["data"]!["server.json"] = settings.ToJsonString();
        });
        Set.Cluster.Change("default", "statefulsets", "other", static set =>
            set["spec"]!["template"]!["metadata"]!["annotations"]!["hook"] = Url
        );

        Shell.Ok($"New-ConsulPetSet other @kube -ServerConfig '{Watch}' -Annotation @{{ hook = '{Url}' }} -WhatIf");
        Shell.Ok("Export-ConsulPetSet other $folder/set.yaml @kube -IncludeSecret");
        Shell.Ok("New-ConsulPetSet -Manifest $folder/set.yaml -Name copy @kube");

        JsonObject copy = Set.Cluster.Find("default", "configmaps", "copy-server")!;
        Assert.Contains("s3cret", $"{copy["data"]!["server.json"]}", StringComparison.Ordinal);
    }

    [Fact]
    public void Secret_for_a_set_of_another_tool_is_not_repeated_in_the_advice()
    {
        Set.Cluster.Change("default", "configmaps", "consul-server-00000001", static map =>
            map["data"] = new JsonObject { ["extra-from-values.json"] = "{}" }
        );

        ErrorRecord error = Refused($"{Update} -ServerConfig '{Watch}'", "ServerConfigSecret");

        Assert.Contains("server.extraVolumes", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }
}
