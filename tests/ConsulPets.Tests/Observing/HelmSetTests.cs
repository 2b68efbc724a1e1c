using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Observing;

/// <summary>Servers that HashiCorp's Helm chart installed, without an import.</summary>
public sealed class HelmSetTests() : FakeShellTest("consul-consul-server")
{
    private const string TokenSecret = "consul-consul-bootstrap-acl-token";
    private const string Token = "8f3a4c5e-0000-4000-8000-000000000001";

    private void Install(bool hasAcls)
    {
        Set.Change(static set =>
            set["spec"]!["template"]!["metadata"]!["labels"] = new JsonObject
            {
                ["app"] = "consul",
                ["component"] = "server",
                ["chart"] = "consul-helm",
            }
        );
        if (hasAcls)
        {
            Set.PutSecret(TokenSecret, "token", Token);
        }
    }

    [Theory]
    [InlineData("Get-ConsulPetSet consul-consul-server @kube", true)]
    [InlineData("Get-ConsulRaftPeer -PetSet consul-consul-server @kube", true)]
    [InlineData("Get-ConsulRaftPeer -PetSet consul-consul-server @kube", false)]
    public void Commands_find_the_token_if_there_is_one(string command, bool hasAcls)
    {
        Install(hasAcls);
        Assert.NotEmpty(Shell.Ok(command).Output);
        Assert.Equal(hasAcls ? Token : null, Set.Consul.LastToken);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(99)]
    public void Plan_of_a_paused_release_says_to_end_the_pause(int partition)
    {
        Install(hasAcls: false);
        Set.Change(set =>
        {
            set["metadata"]!["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = "consul" };
            set["spec"]!["updateStrategy"] = JsonNode.Parse(
                $$$"""{"type":"RollingUpdate","rollingUpdate":{"partition":{{{partition}}} }}"""
            );
        });
        Shell.Ok("Update-ConsulPetSet consul-consul-server -Label @{ team = 'a' } @kube -WhatIf");
        Assert.Equal(partition > 0, Shell.Host.Screen.Contains("end the pause", StringComparison.Ordinal));
    }

    [Fact]
    public void Token_of_an_uninstalled_release_is_ignored()
    {
        Install(hasAcls: true);
        Server.On("GET", ".*/agent/members", call =>
            call.Request.Headers["x-consul-token"].ToString().Length > 0
                ? call.TextAsync(403, "ACL not found")
                : Set.Consul.AnswerAsync("consul-consul-server-0", "agent/members", call)
        );
        Assert.Equal(3, Shell.Ok("Get-ConsulMember -PetSet consul-consul-server @kube").Output.Count);
    }

    [Fact]
    public void Token_is_kept_while_a_server_that_has_just_started_denies_everything()
    {
        Install(hasAcls: true);
        Server.On("GET", ".*/agent/members", 403, "ACL not found");
        ErrorRecord error = Assert.Single(Shell.Run("Get-ConsulMember -PetSet consul-consul-server @kube").Errors);
        Assert.Contains("does not know the set's token", $"{error}", StringComparison.Ordinal);
    }

    [Fact]
    public void Unreadable_token_is_reported_if_Consul_needs_it()
    {
        Install(hasAcls: true);
        Server.On("GET", $"/api/v1/namespaces/default/secrets/{TokenSecret}", static call =>
            call.StatusAsync(
                403,
                "Forbidden",
                $"secrets \"{TokenSecret}\" is forbidden: User \"reader\" cannot get resource \"secrets\""
            )
        );
        const string Command = "Get-ConsulRaftPeer -PetSet consul-consul-server @kube";
        Assert.Equal(3, Shell.Ok(Command).Output.Count);

        Set.Consul.MissingPermissions.Add("operator:read");
        ShellResult denied = Shell.Run(Command);
        Assert.Equal("ConsulPermissionDenied", denied.ErrorId);
        Assert.Contains(
            $"Cannot read the ACL token of 'consul-consul-server' from the Secret '{TokenSecret}'",
            $"{denied.Errors[0]}",
            StringComparison.Ordinal
        );
        Assert.Contains("-Token", denied.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }
}
