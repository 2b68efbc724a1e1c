using System.Management.Automation;

namespace ConsulPets.Tests.Operations;

public sealed class UpdateConsulPetSetTests : RevisionsTest
{
    private const string Protecting =
        """{"kind":"Update","run":"protect-1","written":{"replicas":3,"partition":3,"templateHash":"x"},"templateHash":"x"}""";

    [Theory]
    [InlineData("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'debug' }")]
    [InlineData("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'info' }")]
    [InlineData("Update-ConsulPetSet consul -Label @{ team = 'a' } -Force")]
    [InlineData("Update-ConsulPetSet consul -StorageSize 20Gi")]
    [InlineData("Suspend-ConsulPetSet consul")]
    public void Command_that_would_carry_a_paused_upgrade_along_is_refused(string command)
    {
        AddRevision(New, Settings, "consul-2");
        ErrorRecord error = Refused(command, "PetSetIsUpdating");
        Assert.Contains($"image {OldImage} -> {New} (consul-0, consul-1)", error.ToString(), StringComparison.Ordinal);
        Assert.Matches(
            "run: Update-ConsulPetSet consul .*run: Undo-ConsulPetSet consul",
            error.ErrorDetails.RecommendedAction
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData($"-Image {New}")]
    [InlineData($"-Image {New} -ServerConfig @{{ log_level = 'debug' }}")]
    public void Update_that_completes_a_paused_upgrade_names_it(string parameters)
    {
        AddRevision(New, Settings, "consul-2");
        Assert.Contains(
            $"- Consul 1.21.4 -> 1.22.7\n  - image {OldImage} -> {New} (consul-0, consul-1)",
            Question($"Update-ConsulPetSet consul {parameters}"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Restart_of_a_healthy_server_applies_a_waiting_change_only_with_force()
    {
        AddRevision(OldImage, Settings.Replace("info", "debug", StringComparison.Ordinal));
        Assert.DoesNotContain("Changes", Question("Restart-ConsulPet consul-1"), StringComparison.Ordinal);

        Set.Change(static set =>
            set["spec"]!["updateStrategy"] = new System.Text.Json.Nodes.JsonObject { ["type"] = "OnDelete" }
        );
        Refused("Restart-ConsulPet consul-1", "PetSetIsUpdating");
        Assert.Contains(
            "- setting log_level info -> debug",
            Question("Restart-ConsulPet consul-1 -Force"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("-TopologySpread @{ topologyKey = 'Node'; minDomain = 5 }", "'minDomain'.*'minDomains'")]
    [InlineData("-TopologySpread @{ topologyKey = 'Node'; labelSelector = @{ app = 'a' } }", "'app'")]
    [InlineData("-Toleration @{ key = 'a'; operater = 'Exists' }", "'operater'.*'operator'")]
    [InlineData("-Resources @{ Limit = @{ memory = '1Gi' } }", "'Limit'.*'limits'")]
    [InlineData("-Resources @{ memory = '1Gi' }", "'memory'")]
    public void Mistaken_field_of_a_Pod_setting_is_refused(string parameter, string message) =>
        Assert.Matches(message, $"{Refused($"Update-ConsulPetSet consul {parameter}", "KubernetesInvalid")}");

    [Theory]
    [InlineData("-TopologySpread @{ topologyKey = 'Node'; MinDomains = '2' }", "\"minDomains\":2")]
    [InlineData("-Toleration @{ Key = 'A'; Value = '1' }", "\"key\":\"A\",\"value\":\"1\"")]
    [InlineData("-Resources @{ Limits = @{ CPU = 1; 'a.io/GPU' = 1 } }", "\"cpu\":1,\"a.io/GPU\":1")]
    public void Fields_are_sent_as_Kubernetes_expects_them(string parameter, string json)
    {
        Question($"Update-ConsulPetSet consul {parameter} -Force");
        Assert.Contains(Server.Requests, request => request.Body.Contains(json, StringComparison.Ordinal));
    }

    [Fact]
    public void Plan_names_each_change_without_secret_values()
    {
        string plan = Shell.Show(
            "Update-ConsulPetSet consul @kube -WhatIf -Resources @{ limits = @{ memory = '1Gi' } } "
                + "-Annotation @{ hook = 'hidden' } -ServerConfig @{ log_level = 'debug'; "
                + "telemetry = @{ circonus_api_token = 'hidden' } }"
        );
        Assert.Contains(
            """
              Changes:
              - setting log_level info -> debug
              - setting telemetry.circonus_api_token is added
              - start guard is added
              - resources limits.memory (none) -> 1Gi
              - annotation hook is added
              How:
            """,
            plan.TrimEnd(),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("3 voters", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("enabled = $false", "ACLs are turned off")]
    [InlineData("default_policy = 'allow'", "ACLs allow requests without a token")]
    public void Lost_protection_is_in_the_prompt_and_is_a_warning(string setting, string effect)
    {
        string command = $"Update-ConsulPetSet consul -ServerConfig @{{ acl = @{{ {setting} }} }}";
        Assert.Contains(effect, Question(command), StringComparison.Ordinal);
        Assert.Contains(
            effect,
            $"{Shell.Run($"{command} @kube -Confirm:$false -WarningAction Stop").Errors[0]}",
            StringComparison.Ordinal
        );
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Check_warns_about_a_protection_that_the_set_had()
    {
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Protection";
        Set.PutSecret("consul-token", "token", "secret");
        Annotate("token-secret", "consul-token");
        Assert.Equal("Skipped", $"{Shell.Ok(Check)[0].Result}");

        AddRevision(OldImage, Settings.Replace("true", "false", StringComparison.Ordinal), AllServers);
        dynamic check = Shell.Ok(Check)[0];
        Assert.Equal("Warning", $"{check.Result}");
        Assert.Contains("- setting acl.enabled false -> true", Shell.Show((string)check.Fix), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Update-ConsulPetSet consul")]
    [InlineData("Update-ConsulPetSet consul -Label @{ team = 'a' }")]
    [InlineData("Restart-ConsulPetSet consul")]
    [InlineData("Resize-ConsulPetSet consul 5")]
    public void Other_commands_name_an_interrupted_protection(string command)
    {
        Annotate("operation", Protecting);
        Annotate("protecting", "-Gossip -Tls");
        ErrorRecord error = Refused(command, "OperationInProgress");
        Assert.EndsWith("is not complete: Protect.", error.ToString(), StringComparison.Ordinal);
        Assert.Matches(
            @"^To complete it, run: Protect-ConsulPetSet consul -Gossip -Tls -KubeConfig \S+$",
            error.ErrorDetails.RecommendedAction
        );
    }

    // Version 0.3 recorded only the rollout. Between two rollouts, only the command is recorded.
    [Theory]
    [InlineData("operation", Protecting, "-Gossip")]
    [InlineData("protecting", "-Acl -Enforce", "-Acl -Enforce")]
    public void Status_and_check_name_an_interrupted_protection(string annotation, string value, string parameters)
    {
        Annotate(annotation, value);
        Assert.Equal("Protect", Shell.Ok("Get-ConsulPetSet consul @kube")[0].Operation);
        Assert.StartsWith(
            $"Protect-ConsulPetSet consul {parameters} -Kube",
            (string)Shell.Ok("Test-ConsulPetSet consul @kube")[0].Fix,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Update_warns_about_a_protection_that_was_interrupted_between_rollouts()
    {
        Annotate("protecting", "-Tls");
        Assert.Contains(
            "run: Protect-ConsulPetSet consul -Tls",
            Assert.Single(Shell.Ok("Update-ConsulPetSet consul @kube").Warnings),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Server_that_is_not_ready_can_be_rescued_during_a_protection()
    {
        Annotate("operation", Protecting);
        Set.SetReady("consul-2", false);
        Assert.Contains(
            "limits.cpu",
            Question("Update-ConsulPetSet consul -Resources @{ limits = @{ cpu = 2 } } -UnhealthyFirst"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Update_that_removes_a_block_continues()
    {
        AddRevision(OldImage, """{"telemetry":{"disable_hostname":true}}""", AllServers);
        AddRevision(OldImage, """{"telemetry":null,"log_level":"info"}""", "consul-2");
        Assert.Contains(
            "disable_hostname true -> (none)",
            Question("Update-ConsulPetSet consul -ServerConfig @{ telemetry = $null }"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("$true", false)]
    [InlineData("$false", true)]
    public void Setting_in_the_tls_block_counts_instead_of_the_earlier_one(string value, bool warns)
    {
        AddRevision(OldImage, """{"verify_outgoing":true}""", AllServers);
        string question = Question(
            "Update-ConsulPetSet consul -ServerConfig @{ verify_outgoing = $null; "
                + $"tls = @{{ defaults = @{{ verify_outgoing = {value} }} }} }}"
        );
        Assert.Equal(warns, question.Contains("without TLS", StringComparison.Ordinal));
    }

    [Fact]
    public void Resize_names_the_new_servers_that_get_a_waiting_change()
    {
        AddRevision(New, Settings);
        Assert.Contains(
            $"{New} (consul-3, consul-4)",
            $"{Refused("Resize-ConsulPetSet consul 5", "PetSetIsUpdating")}",
            StringComparison.Ordinal
        );
    }
}
