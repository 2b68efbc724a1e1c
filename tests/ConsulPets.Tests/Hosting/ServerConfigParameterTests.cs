using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Hosting;

public sealed class ServerConfigParameterTests : FakeShellTest
{
    [Theory]
    [InlineData("$file")]
    [InlineData("([IO.FileInfo]$file)")]
    [InlineData("([IO.File]::ReadAllLines($file))")]
    public void Settings_can_be_a_file_or_its_lines(string value)
    {
        Write("{\r\n  // Why?\r\n  \"log_level\": \"TRACE\",\r\n}");
        Shell.Ok($"New-ConsulPetSet other -ServerConfig {value} @kube -WhatIf");
        Assert.Contains(Server.Requests, static request =>
            request.Body?.Contains("TRACE", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void Resources_accept_the_same_JSON()
    {
        const string Command = "New-ConsulPetSet other -Resources $json @kube -WhatIf";
        Shell.Ok(Command, ("json", "{ // Why?\n\"limits\": { \"memory\": \"777Mi\", }, }"));
        Assert.Contains(Server.Requests, static request =>
            request.Body?.Contains("777Mi", StringComparison.Ordinal) == true
        );
        Assert.Contains(
            "line 2, column 3",
            $"{Shell.Run(Command, ("json", "{\n  limits")).Errors[0]}",
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("# Servers\nlog_level = \"DEBUG\"", "HCL")]
    [InlineData("performance { raft_multiplier = 2 }", "HCL")]
    [InlineData("{\n“log_level”: 1}", "line 2")]
    [InlineData("""{"ports": {"dns": 1, "dns": 2}}""", "twice")]
    [InlineData("""{"\ud800": 1}""", "UTF-8")]
    [InlineData("{\"node_meta\": {\"owner\": \"Jos\uFFFD\"}}", "not valid UTF-8")]
    [InlineData("global:\n  name: consul\n", "YAML are not supported")]
    [InlineData("""{"telemetry": {"prometheus_retention": "60s"}}""", "'telemetry.prometheus_retention_time'")]
    [InlineData("""{"tls": [{"defaults": {"ca_flie": "x"}}]}""", "'tls.defaults.ca_file'")]
    [InlineData("""{"raft_multiplier": 1}""", "'performance.raft_multiplier'")]
    [InlineData("""{"ports.dns": 53}""", "nested")]
    [InlineData("""{"ports": {"dns": "53"}}""", "a number")]
    [InlineData("""{"acl": true}""", "an object")]
    [InlineData("""{"ui": "true"}""", "a Boolean")]
    [InlineData("""{"retry_join": "consul"}""", "a list")]
    [InlineData("""{"node_meta": {"rack": 1}}""", "strings")]
    [InlineData("""{"retry_interval": "7d"}""", "a duration")]
    [InlineData("""{"log_level": "WARNING"}""", "WARN, or ERROR")]
    [InlineData("""{"log_level": "INFO", "Log_Level": "WARN"}""", "twice")]
    [InlineData("""{"bootstrap": true}""", "'bootstrap'")]
    [InlineData("""{"Node_Name": ["consul-server"]}""", "'node_name'")]
    [InlineData("""{"node_id": "adf4238a-882b-9ddc-4a9d-5b6758e4159e"}""", "'node_id'")]
    [InlineData("""{"advertise_addr_wan": "10.0.0.1"}""", "'advertise_addr_wan'")]
    [InlineData("""{"non_voting_server": true}""", "'non_voting_server'")]
    public void Settings_that_stop_a_server_are_refused(string text, string cause)
    {
        Write(text);
        foreach (
            string command in (string[])
                ["New-ConsulPetSet other -ServerConfig $text", "Update-ConsulPetSet consul -ServerConfig $file"]
        )
        {
            ShellResult result = Shell.Run($"{command} @kube -WhatIf");
            Assert.Equal("ServerConfigInvalid", result.ErrorId);
            Assert.Contains(
                cause,
                $"{result.Errors[0]} {result.Errors[0].ErrorDetails.RecommendedAction}",
                StringComparison.Ordinal
            );
        }
    }

    [Theory]
    [InlineData(" ", "", 1024 * 1024, "1 MiB")]
    [InlineData("[", "]", 100_000, "64 levels")]
    [InlineData("1,", "", 10_000, "10000 values")]
    public void Settings_beyond_a_limit_are_refused(string start, string end, int count, string cause) =>
        Settings_that_stop_a_server_are_refused(
            $$"""{"node_meta": [{{string.Concat(Enumerable.Repeat(start, count))}}1{{string.Concat(Enumerable.Repeat(end, count))}}]}""",
            cause
        );

    [Theory]
    [InlineData(
        "@{ server_rejoin_age_max = '1h30m'; raft_prevote_disabled = $true; "
            + "raft_boltdb = @{ NoFreelistSync = $true } }",
        0
    )]
    [InlineData(
        "@{ telemetry = @(@{ 'disable_compat_1.9' = $true }); "
            + "autopilot = @{ redundancy_zone_tag = 'zone' }; log_file = $null }",
        0
    )]
    [InlineData("@{ limits = @{ grpc_max_conns_per_client = 200; rpc_max_header_bytes = 1 }; token_dirs = '/a' }", 0)]
    [InlineData("@{ limits = @{ quantum_rate = 1 } }", 1)]
    [InlineData("@{ ports = @{ http3 = 1 }; log_levels = 'x' } -Image hashicorp/consul:2.9.0", 2)]
    public void Settings_of_other_versions_are_accepted(string value, int warnings)
    {
        ShellResult result = Shell.Ok($"New-ConsulPetSet other -ServerConfig {value} @kube -WhatIf");
        Assert.Equal(
            warnings,
            result.Warnings.Count(static warning => warning.Contains("-ServerConfig", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("@{ acl = @(@{ token_ttl = '60s' }) }")]
    [InlineData("@{ ACL = @{ token_ttl = '60s' } }")]
    public void Block_in_another_form_keeps_the_other_settings(string value)
    {
        Shell.Ok($"New-ConsulPetSet other -Insecure -Acl -ServerConfig {value} @kube -WhatIf");

        Assert.Matches(
            "default_policy[^}]*token_ttl",
            string.Concat(Server.Requests.Select(static request => request.Body))
        );
    }

    [Theory]
    [InlineData("@{ PORTS = @(@{ Http = 8080 }) } -Insecure", "ports.http")]
    [InlineData("@{ ports = @{ http = -1 } } -Insecure", "ports.http")]
    [InlineData("@{ ports = @{ serf_lan = 9301 } }", "ports.serf_lan")]
    [InlineData("@{ ports = @{ dns = 8500 } } -Insecure", "ports.dns")]
    [InlineData("@{ ports = @{ serf_wan = 8502; grpc = 8502 } }", "ports.serf_wan")]
    [InlineData("@{ ports = @{ https = $null } } -Insecure -Tls", "ports.https")]
    [InlineData("@{ ports = @{ https = -1; http = 8500 } } -Insecure -Tls", "ports.https")]
    [InlineData("@{ Domain = 'corp' } -Secure", "domain")]
    [InlineData("@{ client_addr = '127.0.0.1' }", "client_addr")]
    [InlineData("@{ client_addr = $null }", "client_addr")]
    [InlineData("@{ addresses = @{ dns = '10.0.0.1' } }", "addresses.dns")]
    [InlineData("@{ verify_incoming = $true } -Insecure -Tls", "verify_incoming")]
    [InlineData("@{ cert_file = '/etc/consul.d/server.pem' } -Insecure -Tls", "cert_file")]
    public void Settings_that_the_set_controls_are_refused(string value, string setting)
    {
        ShellResult result = Shell.Run($"New-ConsulPetSet other -ServerConfig {value} @kube");
        Assert.Equal("ServerConfigInvalid", result.ErrorId);
        Assert.Contains($"'{setting}'", $"{result.Errors[0]}", StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData(
        "@{ server = $true; bootstrap = $false; node_name = $null; data_dir = '/consul/data'; "
            + "client_addr = '0.0.0.0' }",
        0
    )]
    [InlineData(
        "@{ ports = @{ http = 8500; dns = -1; serf_wan = -1; grpc = 8502 }; "
            + "advertise_addr_wan = '{{ GetPrivateIP }}' }",
        0
    )]
    [InlineData("@{ client_addr = '127.0.0.1'; addresses = @{ http = '0.0.0.0' } } -Insecure", 0)]
    [InlineData("@{ ports = @{ http = 8500 }; verify_outgoing = $false; acl = @{ enabled = $false } } -Secure", 0)]
    [InlineData("@{ verify_incoming = $true; tls = @{ https = @{ verify_incoming = $false } } } -Insecure -Tls", 0)]
    [InlineData(
        "@{ server = $false; data_dir = '/opt/consul'; bind_addr = '10.0.0.1'; advertise_addr = '10.0.0.1' }",
        4
    )]
    [InlineData("@{ node_name = 'only' } -Replicas 1", 1)]
    [InlineData("@{ ports = @{ dns = 8653; serf_wan = 8303 } }", 0)]
    [InlineData("@{ ports = @{ dns = 53 } }", 1)]
    public void Harmless_values_of_such_settings_are_accepted_without_a_warning(string value, int planNotes)
    {
        ShellResult result = Shell.Ok($"New-ConsulPetSet other -ServerConfig {value} @kube -WhatIf -Verbose");
        Assert.DoesNotContain(result.Warnings, static warning =>
            warning.Contains("-ServerConfig", StringComparison.Ordinal)
        );
        Assert.Equal(
            planNotes,
            result.Verbose.Count(static line => line.StartsWith("-ServerConfig sets", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Known_names_get_the_spelling_of_Consul_and_the_names_in_a_map_keep_theirs()
    {
        const string Settings = "@{ Limits = @(@{ RPC_Rate = 7 }); Node_Meta = @{ Domain = 'a' } }";
        Shell.Ok($"New-ConsulPetSet other -ServerConfig {Settings} @kube -WhatIf");

        string bodies = string.Concat(Server.Requests.Select(static request => request.Body));
        Assert.All((string[])["rpc_rate", "node_meta", "Domain"], name => Assert.Matches(name, bodies));
    }

    [Fact]
    public void Name_that_resembles_a_known_one_is_accepted_if_the_image_accepts_it()
    {
        AnswerTrial("Consul v1.21.4");

        ShellResult result = Shell.Ok("New-ConsulPetSet other -ServerConfig @{ log_levels = 'a' } @kube");

        Assert.DoesNotContain(result.Warnings, static text => text.Contains("log_levels", StringComparison.Ordinal));
        Assert.NotNull(Set.Cluster.Find("default", "statefulsets", "other"));
    }

    [Theory]
    [InlineData("New-ConsulPetSet other")]
    [InlineData("Update-ConsulPetSet consul")]
    public void Misspelled_name_is_refused_if_the_image_cannot_be_asked(string command)
    {
        Server.On("POST", ".*/pods", static call => call.StatusAsync(403, "Forbidden", "pods is forbidden"));

        ShellResult result = Shell.Run($"{command} -ServerConfig @{{ log_levle = 'debug' }} @kube");

        Assert.Equal("ServerConfigInvalid", result.ErrorId);
        Assert.Matches("'log_level'.*create Pods", result.Errors[0].ErrorDetails.RecommendedAction);
    }

    [Fact]
    public void Trial_of_a_misspelled_name_does_not_show_its_value()
    {
        string pod = string.Empty;
        Server.On("POST", ".*/pods", call =>
        {
            pod = call.Json().ToJsonString();
            return call.StatusAsync(403, "Forbidden", "pods is forbidden");
        });

        Shell.Run("New-ConsulPetSet other -ServerConfig @{ acl = @{ token = @{ agent = 'hunter2' } } } @kube");

        Assert.Matches("acl.*token", pod);
        Assert.DoesNotContain("hunter2", pod, StringComparison.Ordinal);
    }

    private void AnswerTrial(string output) => Server.On("POST", ".*/pods", call =>
        {
            JsonObject pod = call.Json();
            var state = new { terminated = new { exitCode = 0, message = output } };
            pod["status"] = JsonSerializer.SerializeToNode(
                new { containerStatuses = new[] { new { name = "task", state } } }
            );
            return call.AnswerAsync(call.Request.IsDryRun ? pod : Set.Cluster.Put("pods", pod).DeepClone(), 201);
        });

    private void Write(string text)
    {
        string file = Path.Combine(Server.Folder, "server.json");
        File.WriteAllText(file, text, Encoding.Unicode);
        Shell.Set("file", file);
        Shell.Set("text", text);
    }
}
