using System.Management.Automation;
using System.Text;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Observing;

/// <summary>Servers that HashiCorp's Helm chart installed, without an import.</summary>
public sealed class HelmSetTests
{
    private const string TokenSecret = "consul-consul-bootstrap-acl-token";
    private const string Token = "8f3a4c5e-0000-4000-8000-000000000001";

    private static async Task<FakeShell> StartAsync(bool hasAcls)
    {
        FakeShell fake = await FakeShell.StartAsync(name: "consul-consul-server");
        fake.Set.Cluster.Change("default", "statefulsets", fake.Set.Name, static set => set["spec"]!["template"]!["metadata"]!["labels"] = new JsonObject
            {
                ["app"] = "consul",
                ["component"] = "server",
                ["chart"] = "consul-helm",
            });
        if (hasAcls)
        {
            fake.Set.Cluster.Put(
                "secrets",
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["name"] = TokenSecret, ["namespace"] = "default" },
                    ["data"] = new JsonObject { ["token"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(Token)) },
                }
            );
        }

        return fake;
    }

    [Theory]
    [InlineData("Get-ConsulPetSet consul-consul-server @kube", true)]
    [InlineData("Get-ConsulRaftPeer -PetSet consul-consul-server @kube", true)]
    [InlineData("Get-ConsulRaftPeer -PetSet consul-consul-server @kube", false)]
    public async Task Commands_find_the_token_if_there_is_one(string command, bool hasAcls)
    {
        await using FakeShell fake = await StartAsync(hasAcls);
        Assert.NotEmpty(fake.Shell.Ok(command).Output);
        Assert.Equal(hasAcls ? Token : null, fake.Set.Consul.LastToken);
    }

    [Fact]
    public async Task Token_of_an_uninstalled_release_is_ignored()
    {
        await using FakeShell fake = await StartAsync(hasAcls: true);
        fake.Server.On("GET", ".*/agent/members", call =>
            call.Request.Headers["x-consul-token"].ToString().Length > 0
                ? call.TextAsync(403, "ACL not found")
                : fake.Set.Consul.AnswerAsync("consul-consul-server-0", "agent/members", call)
        );
        Assert.Equal(3, fake.Shell.Ok("Get-ConsulMember -PetSet consul-consul-server @kube").Output.Count);
    }

    [Fact]
    public async Task Token_is_kept_while_a_server_that_has_just_started_denies_everything()
    {
        await using FakeShell fake = await StartAsync(hasAcls: true);
        fake.Server.On("GET", ".*/agent/members", 403, "ACL not found");
        ErrorRecord error = Assert.Single(fake.Shell.Run("Get-ConsulMember -PetSet consul-consul-server @kube").Errors);
        Assert.Contains("does not know the set's token", $"{error}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_token_is_reported_if_Consul_needs_it()
    {
        await using FakeShell fake = await StartAsync(hasAcls: true);
        fake.Server.On("GET", $"/api/v1/namespaces/default/secrets/{TokenSecret}", static call =>
            call.StatusAsync(403, "Forbidden", $"secrets \"{TokenSecret}\" is forbidden: User \"reader\" cannot get resource \"secrets\"")
        );
        const string Command = "Get-ConsulRaftPeer -PetSet consul-consul-server @kube";
        Assert.Equal(3, fake.Shell.Ok(Command).Output.Count);

        fake.Set.Consul.LackedPermissions.Add("operator:read");
        ShellResult denied = fake.Shell.Run(Command);
        Assert.Equal("ConsulPermissionDenied", denied.ErrorId);
        Assert.Contains(
            $"Cannot read the ACL token of 'consul-consul-server' from the Secret '{TokenSecret}'",
            $"{denied.Errors[0]}",
            StringComparison.Ordinal
        );
        Assert.Contains("-Token", denied.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);
    }
}
