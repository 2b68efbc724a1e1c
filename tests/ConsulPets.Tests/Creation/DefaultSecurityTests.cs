using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Creation;

/// <summary>Which protections a set gets. The fake cluster starts with the open set 'consul'.</summary>
public sealed class DefaultSecurityTests : FakeShellTest
{
    [Theory]
    [InlineData("", "gossip tls acl agents")]
    [InlineData("-Secure", "gossip tls acl agents")]
    [InlineData("-Kind DaemonSet", "gossip tls acl agents")]
    [InlineData("-AdoptVolumes", "gossip tls acl agents")]
    [InlineData("-Insecure:$false", "gossip tls acl agents")]
    [InlineData("-ServerConfig @{ retry_join = @('other.default.svc') }", "gossip tls acl agents")]
    [InlineData("-ServerConfig @{ retry_join = @('other-0.other', 'other-1.other.default') }", "gossip tls acl agents")]
    [InlineData("-ServerConfig @{ connect = @{ enabled = $false } }", "gossip tls acl")]
    [InlineData("-ServerConfig @{ auto_encrypt = @{ allow_tls = $false } }", "gossip tls acl")]
    [InlineData("-ServerConfig @{ acl = @{ default_policy = 'allow' } }", "gossip tls")]
    [InlineData("-Insecure", "")]
    [InlineData("-Secure:$false", "")]
    [InlineData("-Tls", "gossip tls acl agents")]
    [InlineData("-GossipEncryption", "gossip tls acl agents")]
    [InlineData("-Acl", "gossip tls acl agents")]
    [InlineData("-Acl -Tls:$false", "gossip acl")]
    [InlineData("-Insecure -Tls", "tls")]
    [InlineData("-Insecure -GossipEncryption -Acl", "gossip acl")]
    [InlineData("-Acl:$false", "gossip tls")]
    [InlineData("-Insecure -ServerConfig @{ retry_join = @('consul') }", "")]
    public void New_set_is_secured_unless_the_user_chooses_its_protections(string parameters, string expected)
    {
        Shell.Ok($"New-ConsulPetSet other {parameters} @kube");

        Assert.Equal(expected, ReadProtections("other"));
    }

    [Theory]
    [InlineData("Insecure = 'yes'", "")]
    [InlineData("Secure = 'false'", "")]
    [InlineData("Secure = ''", "gossip tls acl agents")]
    [InlineData("Tls = 'yes'", "gossip tls acl agents")]
    public void Row_chooses_the_protections(string cell, string expected)
    {
        Shell.Ok($"[pscustomobject]@{{ Name = 'other'; {cell} }} | New-ConsulPetSet @kube");

        Assert.Equal(expected, ReadProtections("other"));
    }

    [Theory]
    [InlineData("-Insecure -Secure", "InvalidArgument")]
    [InlineData("-Tls:$false -CACertificate ca.pem -CAKey ca.key", "InvalidArgument")]
    [InlineData("-ServerConfig @{ retry_join = @('consul') } -Tls", "PrimarySecretsRequired")]
    [InlineData("-ServerConfig @{ retry_join = @('consul') }", "PrimarySecretsRequired")]
    [InlineData("-ServerConfig @{ retry_join = @('other.east.svc') } -Tls:$false", "PrimarySecretsRequired")]
    [InlineData("-ServerConfig @{ retry_join = @('other-0.other.east.svc') }", "PrimarySecretsRequired")]
    [InlineData("-ServerConfig @{ retry_join_wan = @('east') }", "PrimarySecretsRequired")]
    [InlineData("-ServerConfig @{ primary_datacenter = 'east' }", "PrimarySecretsRequired")]
    public void Unclear_choice_is_refused_before_anything_is_created(string parameters, string errorId)
    {
        Assert.Equal(errorId, Shell.Run($"New-ConsulPetSet other {parameters} @kube").ErrorId);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("-CASecret first-ca", "gossip tls acl agents")]
    [InlineData("-GossipKeySecret first-server-secrets", "gossip tls acl agents")]
    [InlineData("-Insecure -CASecret first-ca -ServerConfig @{ retry_join = @('10.0.0.1') }", "tls")]
    public void Secret_changes_only_its_own_protection(string parameters, string expected)
    {
        Shell.Ok($"New-ConsulPetSet first @kube; New-ConsulPetSet other {parameters} @kube");

        Assert.Equal(expected, ReadProtections("other"));
    }

    [Theory]
    [InlineData("", "-Insecure", "retry_join = @('first')", "gossip encryption, TLS, and ACLs")]
    [InlineData("", "-Insecure -CASecret first-ca", "retry_join = @('first-0.first.default.svc')", "and ACLs")]
    [InlineData("-Insecure -Acl", "-Insecure", "retry_join_wan = @('first:8302')", "have ACLs")]
    [InlineData("-Insecure", "-Secure", "retry_join = @('first')", "gossip encryption, TLS, and ACLs")]
    [InlineData("", "-Secure", "retry_join = @('first')", "newly generated secrets")]
    public void Servers_that_could_not_join_the_others_are_refused(
        string first,
        string second,
        string join,
        string expected
    )
    {
        Shell.Ok($"New-ConsulPetSet first {first} @kube");
        int writes = Server.Writes.Count;

        ShellResult result = Shell.Run($"New-ConsulPetSet other {second} -ServerConfig @{{ {join} }} @kube");

        Assert.Equal("PrimarySecretsRequired", result.ErrorId);
        Assert.Contains(expected, $"{result.Errors[0]}", StringComparison.Ordinal);
        Assert.Equal(writes, Server.Writes.Count);
    }

    [Theory]
    [InlineData("-Insecure -Tls", "-Insecure -CASecret first-ca", "first", "tls")]
    [InlineData("-Insecure -Acl", "-Insecure -PrimaryTokenSecret first-token", "first", "acl")]
    [InlineData("", "-Insecure", "first.elsewhere.svc", "")]
    public void Servers_join_others_that_match_or_are_unknown(
        string first,
        string second,
        string address,
        string expected
    )
    {
        Shell.Ok($"New-ConsulPetSet first {first} @kube");

        Shell.Ok($"New-ConsulPetSet other {second} -ServerConfig @{{ retry_join = @('{address}') }} @kube");

        Assert.Equal(expected, ReadProtections("other"));
    }

    [Fact]
    public void Primary_datacenter_returns_beside_a_secondary_with_its_own_token()
    {
        const string Secrets = "-GossipKeySecret west-server-secrets -CASecret west-ca";
        Shell.Ok("New-ConsulPetSet west -Datacenter west @kube");

        Shell.Ok($"New-ConsulPetSet east -Secure {Secrets} -ServerConfig @{{ retry_join_wan = @('west') }} @kube");

        Assert.StartsWith("gossip tls acl", ReadProtections("east"), StringComparison.Ordinal);
    }

    [Fact]
    public void Switch_adds_no_other_protection_to_an_existing_set()
    {
        Shell.Ok("New-ConsulPetSet other -Insecure -Tls @kube");

        Shell.Ok("New-ConsulPetSet other -Tls @kube");

        Assert.Equal("tls", ReadProtections("other"));
    }

    [Fact]
    public void Plain_command_does_not_change_a_running_open_set()
    {
        Shell.Ok("New-ConsulPetSet consul @kube");

        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("-Insecure", "-ServerConfig @{ retry_join = @('consul'); cert_file = '/own/tls.crt' }", "")]
    [InlineData("-Insecure -Tls", "", "tls")]
    [InlineData("-ServerConfig @{ auto_encrypt = $null }", "", "gossip tls acl")]
    [InlineData("", "", "gossip tls acl agents")]
    public void Creation_that_continues_keeps_its_protections(string firstChoice, string parameters, string expected)
    {
        Shell.Ok($"New-ConsulPetSet other {firstChoice} {parameters} @kube");

        Shell.Ok($"New-ConsulPetSet other {parameters} @kube");

        Assert.Equal(expected, ReadProtections("other"));
    }

    [Theory]
    [InlineData("-Insecure -GossipEncryption", "gossip")]
    [InlineData("-Insecure -Tls -Acl", "tls acl agents")]
    [InlineData("-Secure", "gossip tls acl agents")]
    public void Adopted_volumes_keep_the_protections_of_the_earlier_set(string earlierChoice, string expected)
    {
        const string Create = "New-ConsulPetSet consul -Image hashicorp/consul:1.22.7 -Force @kube -Confirm:$false";
        Set.RecreatesPods = false;
        RemoveServers();
        Shell.Ok($"{Create} -AdoptVolumes {earlierChoice}");
        RemoveServers();

        Shell.Ok($"{Create} -AdoptVolumes");

        Assert.Equal(expected, ReadProtections("consul"));
    }

    // The fake cluster runs no Pod that could read a volume.
    [Theory]
    [InlineData("")]
    [InlineData("-Tls")]
    public void Unread_volumes_without_a_Secret_are_not_opened(string protection)
    {
        Set.RecreatesPods = false;
        RemoveServers();

        ShellResult result = Shell.Run(
            $"New-ConsulPetSet consul -Image consul:1.22.7 -AdoptVolumes {protection} -Force @kube"
        );

        Assert.Equal("LeftoverVolumes", result.ErrorId);
    }

    [Fact]
    public void Plan_for_unread_volumes_says_that_the_real_run_can_refuse()
    {
        Set.RecreatesPods = false;
        RemoveServers();

        string plan = Shell.Show("New-ConsulPetSet consul -Image consul:1.22.7 -AdoptVolumes -Force -WhatIf @kube");

        Assert.Matches(@"(?s)first\s+reads\s+the\s+volumes.*refuses", plan);
        Assert.DoesNotContain("The servers get no", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-Secure", "-Acl", "gossip tls acl agents")]
    [InlineData("-Secure", "-Tls", "gossip tls acl agents")]
    [InlineData("-Insecure -GossipEncryption -Tls", "-Acl:$false", "gossip tls")]
    [InlineData("-Secure", "-Acl:$false", "gossip tls")]
    public void Suggested_choice_of_ACLs_keeps_the_other_protections(string earlier, string choice, string expected)
    {
        const string Create = "New-ConsulPetSet consul -Image hashicorp/consul:1.22.7 -Force @kube -Confirm:$false";
        Set.RecreatesPods = false;
        RemoveServers();
        Shell.Ok($"{Create} -AdoptVolumes {earlier}");
        RemoveServers();

        Shell.Ok($"{Create} -AdoptVolumes {choice}");

        Assert.Equal(expected, ReadProtections("consul"));
    }

    [Fact]
    public void Open_set_deletes_the_Secrets_of_the_volumes_that_it_purges()
    {
        const string Create = "New-ConsulPetSet consul -Image hashicorp/consul:1.22.7 -Force @kube -Confirm:$false";
        Set.RecreatesPods = false;
        RemoveServers();
        Shell.Ok($"{Create} -AdoptVolumes -Secure");
        RemoveServers();

        Shell.Host.Answer = 0;
        Shell.Ok("New-ConsulPetSet consul -PurgeVolumes -Insecure @kube");

        Assert.Contains("consul-token", Assert.Single(Shell.Host.Questions), StringComparison.Ordinal);
        Assert.Null(FindData("secrets", "consul-server-secrets"));
    }

    [Fact]
    public void Mesh_cannot_be_turned_off_while_the_servers_issue_certificates_to_agents()
    {
        const string Settings = "@{ connect = @{ enabled = $false }; auto_encrypt = @{ allow_tls = $true } }";

        Assert.Equal(
            "ServerConfigInvalid",
            Shell.Run($"New-ConsulPetSet other -ServerConfig {Settings} @kube").ErrorId
        );
    }

    private void RemoveServers()
    {
        Set.Cluster.Remove("default", "statefulsets", "consul");
        foreach (JsonObject pod in Set.Cluster.All("pods").ToArray())
        {
            Set.Cluster.Remove("default", "pods", $"{pod["metadata"]!["name"]}");
        }
    }

    private string ReadProtections(string set)
    {
        JsonNode settings = JsonNode.Parse($"{FindData("configmaps", $"{set}-server")!["server.json"]}")!;
        string encodedSecrets = $"{FindData("secrets", $"{set}-server-secrets")?["secrets.json"]}";
        string secrets = Encoding.UTF8.GetString(Convert.FromBase64String(encodedSecrets));
        (string Name, bool IsOn)[] protections =
        [
            ("gossip", secrets.Contains("\"encrypt\"", StringComparison.Ordinal)),
            ("tls", (bool?)settings["verify_incoming_rpc"] is true),
            ("acl", (string?)settings["acl"]?["default_policy"] == "deny"),
            ("agents", (bool?)settings["auto_encrypt"]?["allow_tls"] is true),
        ];
        return string.Join(' ', protections.Where(static entry => entry.IsOn).Select(static entry => entry.Name));
    }

    private JsonNode? FindData(string resource, string name) =>
        Set.Cluster.All(resource).SingleOrDefault(item => (string?)item["metadata"]!["name"] == name)?["data"];
}
