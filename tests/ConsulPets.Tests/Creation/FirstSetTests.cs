namespace ConsulPets.Tests.Creation;

/// <summary>What a new user reads about a set, and the first mistakes.</summary>
public sealed class FirstSetTests : FakeShellTest
{
    [Fact]
    public void New_open_set_names_its_address_and_the_command_that_secures_it()
    {
        ShellResult result = Shell.Ok("New-ConsulPetSet other -Insecure @kube");
        Assert.Contains("http://other-client.default.svc:8500", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains(
            "\n  Protect-ConsulPetSet other -Gossip -Tls -Acl ",
            Shell.Host.Screen,
            StringComparison.Ordinal
        );
        Assert.Single(result.Output);
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData("-Replicas 1")]
    [InlineData("-ServerConfig @{ ACL = @{ enabled = $true } }")]
    public void New_set_suggests_no_command_that_would_refuse_it(string parameters)
    {
        Shell.Ok($"New-ConsulPetSet other -Insecure {parameters} @kube");
        Assert.Contains("Created default/other", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("docs/runbooks/connect-applications.md", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.DoesNotContain("Protect-ConsulPetSet other", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("@{ log_level = 'debug' }", true)]
    [InlineData("@{ ui_config = @{ dir = '/ui' } }", false)]
    public void New_set_serves_the_UI_by_default_also_if_its_creation_continues(string settings, bool hasUI)
    {
        for (int run = 0; run < 2; run++)
        {
            Shell.Ok($"New-ConsulPetSet other -ServerConfig {settings} @kube");
            string files = string.Concat(
                Set.Cluster.All("configmaps").Select(static map => map["data"]!["server.json"])
            );
            Assert.Equal(hasUI, files.Contains("\"ui\": true", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Plan_says_that_a_single_server_cannot_join_a_cluster() =>
        Assert.Contains(
            "starts its own cluster",
            Shell.Show(
                "New-ConsulPetSet other -Insecure -Replicas 1 -ServerConfig @{ retry_join = @('consul') } @kube -WhatIf"
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void New_secured_set_names_its_address_CA_and_token_in_the_information_stream()
    {
        string notes = $"{Shell.Ok("$null = New-ConsulPetSet other @kube -InformationVariable notes; \"$notes\"")[0]}";
        Assert.Matches("(?s)https://other-client.default.svc:8501.*ConfigMap 'other-ca'.*Secret 'other-token'", notes);
        Assert.Matches(@"certificate of the servers is valid until \d{4}-\d\d-\d\d\.", notes);
        Assert.DoesNotContain("Protect-", notes, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-Secure", "run: Protect-ConsulPetSet consul -Gossip -Tls -Acl -K")]
    [InlineData("-Tls", "run: Protect-ConsulPetSet consul -Tls -K")]
    public void Security_for_a_running_set_leads_to_Protect(string parameters, string advice)
    {
        ShellResult result = Shell.Run($"New-ConsulPetSet consul {parameters} @kube");
        Assert.Equal("PetSetExists", result.ErrorId);
        Assert.Contains(advice, result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.DoesNotContain("No command", result.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("New-ConsulPetSet other", "memory", "512m")]
    [InlineData("Update-ConsulPetSet consul", "memory", "512")]
    [InlineData("Update-ConsulPetSet consul", "ephemeral-storage", "500m")]
    public void Tiny_request_is_accepted_with_a_note(string command, string resource, string amount)
    {
        ShellResult result = Shell.Ok(
            $"{command} -Resources @{{ requests = @{{ '{resource}' = '{amount}' }} }} @kube -WhatIf"
        );
        Assert.Contains($"'{amount}' of requests.{resource}", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.DoesNotContain(result.Warnings, warning => warning.Contains(amount, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("limits = @{ memory = '512m' }", "limits.memory")]
    [InlineData("limits = @{ memory = '1GB' }", "limits.memory")]
    [InlineData("limits = @{ memory = 512 }", "limits.memory")]
    [InlineData("requests = @{ cpu = '1 core' }", "requests.cpu")]
    [InlineData("requests = @{ cpu = '-1' }", "requests.cpu")]
    [InlineData("limits = @{ 'ephemeral-storage' = '100m' }", "limits.ephemeral-storage")]
    public void Wrong_quantity_is_refused_before_any_change(string resources, string field)
    {
        foreach (string command in (string[])["New-ConsulPetSet other", "Update-ConsulPetSet consul"])
        {
            ShellResult result = Shell.Run($"{command} -Resources @{{ {resources} }} @kube -Confirm:$false");
            Assert.Equal("KubernetesInvalid", result.ErrorId);
            Assert.Contains(field, result.Errors[0].Exception.Message, StringComparison.Ordinal);
        }

        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("memory = 1GB; cpu = 0.5")]
    [InlineData("memory = '1.5Gi'; cpu = '500m'")]
    [InlineData("memory = '512M'; cpu = 2")]
    [InlineData("memory = '129e6'; cpu = 0; 'ephemeral-storage' = '500Ki'")]
    public void Valid_quantity_is_accepted(string amounts) =>
        Assert.Null(
            Shell.Run($"New-ConsulPetSet other -Resources @{{ requests = @{{ {amounts} }} }} @kube -WhatIf").ErrorId
        );

    [Fact]
    public void Token_can_be_text()
    {
        Shell.Ok("Get-ConsulMember @kube -Token ([pscustomobject]@{ SecretID = \"plain-text`n\" }).SecretID");
        Assert.Contains(Server.Requests, static request => request.Headers.Values.Contains("plain-text"));
    }
}
