using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hosting;

/// <summary>
/// Which namespaces receive the credentials in the environment. Each script is its own token, so the requests show
/// which ones sent it.
/// </summary>
[Collection(EnvironmentVariables.Collection)]
public sealed class EnvironmentTokenTests : FakeShellTest
{
    // The session has no Select-Object.
    private const string Copy =
        "ForEach-Object { [pscustomobject]@{ Name = $_.Name; Namespace = $_.Namespace; KubeConfig = $_.KubeConfig } }";

    [Fact]
    public void Token_is_not_sent_into_a_namespace_that_only_AllNamespaces_found()
    {
        _ = new FakePetSet(Server, 3, "other", "team");
        string[] found =
        [
            "Get-ConsulPetSet -A @kube | Get-ConsulRaftPeer",
            "Get-ConsulPetSet -A @kube | Get-ConsulPetSet",
            "Get-ConsulPetSet -A @kube | Get-ConsulPet -Namespace mine",
            "Get-ConsulPetSet -A @kube | Get-ConsulPet | Restart-ConsulPet -WhatIf",
            $"Get-ConsulPetSet -A @kube | {Copy} | Test-ConsulQuorum",
            "Get-ConsulPetSet -A @kube | Connect-ConsulPetSet; Get-ConsulPet; Disconnect-ConsulPetSet",
            "Get-ConsulPet -A @kube | Restart-ConsulPet -WhatIf",
            "Restart-ConsulPet -InputObject (Get-ConsulPet -A @kube) -WhatIf",
            "Get-ConsulPet -PetSet (Get-ConsulPetSet -A @kube)",
            "$all = Get-ConsulPetSet -A @kube; Get-ConsulPetSet -Namespace team @kube -Token $own; "
                + "$all | Get-ConsulPet",
            "$all = Get-ConsulPet -A @kube; Get-ConsulPetSet -Namespace team @kube -Token $own; "
                + "$all | Restart-ConsulPet -WhatIf",
        ];
        string[] named =
        [
            "Get-ConsulPetSet -A @kube; Get-ConsulPet -Namespace team @kube",
            "Get-ConsulPetSet -A @kube; Get-ConsulPet -PetSet team/other @kube",
            "Get-ConsulPetSet -A @kube | Get-ConsulPet -Namespace team",
            $"Get-ConsulPetSet -A @kube; Get-ConsulPetSet -Namespace team @kube -Token $own | {Copy} | Get-ConsulPet",
            "$mine = Get-ConsulPetSet -Namespace team @kube -Token $own; Get-ConsulPetSet -A @kube; "
                + "$mine | Get-ConsulPet",
        ];
        Assert.Equal(named, Sent([.. found, .. named]).Except(["own"]));
    }

    [Fact]
    public void Token_is_sent_into_the_namespace_of_the_context() =>
        Assert.Single(Sent("Get-ConsulPetSet -A @kube | Get-ConsulPet"));

    [Theory]
    [InlineData("Get-ConsulPet @kube")]
    [InlineData("Connect-ConsulPetSet consul @kube; Get-ConsulPet; Disconnect-ConsulPetSet")]
    public void Token_for_an_address_is_not_sent_to_a_set(string script)
    {
        using var address = new EnvironmentVariables(("CONSUL_HTTP_ADDR", "consul.example:8500"));

        Assert.Empty(Sent(script));
    }

    [Theory]
    [InlineData("Get-ConsulPet @kube")]
    [InlineData("Connect-ConsulPetSet consul @kube; Get-ConsulPet; Disconnect-ConsulPetSet")]
    public void Token_is_not_sent_to_a_set_without_ACLs(string script)
    {
        Server.On("GET", ".*/v1/acl/token/", static call => call.TextAsync(401, "ACL support disabled"));

        Assert.Empty(Sent(script));
    }

    [Theory]
    [InlineData("127.0.0.1:{0}", true)]
    [InlineData("http://127.0.0.1:{0}/", true)]
    [InlineData("consul.example:{0}", false)]
    public async Task Token_for_an_address_is_sent_only_there(string ownAddress, bool isSent)
    {
        await using FakeApiServer agent = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        agent.On("GET", "/v1/(?<path>.+)", call => Set.Consul.AnswerAsync("consul-0", call["path"], call));
        using var variables = new EnvironmentVariables(
            ("CONSUL_HTTP_ADDR", ownAddress.Replace("{0}", $"{agent.Address.Port}", StringComparison.Ordinal)),
            ("CONSUL_HTTP_TOKEN", "mine")
        );

        Shell.Ok($"Get-ConsulMember -Address {agent.Address}");

        Assert.All(agent.Requests, request => Assert.Equal(isSent, request.Headers.ContainsKey("x-consul-token")));
    }

    [Fact]
    public void Set_in_another_namespace_receives_its_own_token()
    {
        var other = new FakePetSet(Server, 3, "other", "team");
        other.PutSecret("other-token", "token", "of-the-set");
        other.Change(static set =>
            set["metadata"]!["annotations"] = new System.Text.Json.Nodes.JsonObject
            {
                ["consulpets.io/token-secret"] = "other-token",
            }
        );
        Assert.Equal(["of-the-set"], Sent("Get-ConsulPetSet -A @kube | Get-ConsulRaftPeer"));
    }

    [Fact]
    public void Empty_token_is_an_error_also_with_AllNamespaces()
    {
        using var variables = new EnvironmentVariables(("CONSUL_HTTP_TOKEN", " "));

        Assert.Equal("TokenRequired", Shell.Run("Get-ConsulPet -A @kube").ErrorId);
    }

    [Theory]
    [InlineData("-A", false)]
    [InlineData("-Namespace team", true)]
    public async Task Password_for_a_proxy_is_sent_only_into_a_named_namespace(string arguments, bool isSent)
    {
        await using FakeApiServer agent = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        var other = new FakePetSet(Server, 1, "other", "team");
        agent.On("GET", "/v1/(?<path>.+)", call => other.Consul.AnswerAsync("other-0", call["path"], call));
        _ = new FakePortForward(Server, agent.Address);
        Sent(
            $"$env:CONSUL_HTTP_AUTH = 'me:sesame'; Get-ConsulPetSet {arguments} @kube | "
                + "Connect-ConsulPetSet -Via PortForward"
        );
        Assert.NotEmpty(agent.Requests);
        string password = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes("me:sesame"))}";
        Assert.Equal(
            isSent,
            agent.Requests.Any(request => request.Headers.GetValueOrDefault("authorization") == password)
        );
    }

    [Theory]
    [InlineData("-A", "")]
    [InlineData("-Namespace team", "me:sesame")]
    public async Task Other_programs_get_the_password_only_for_a_named_namespace(string arguments, string password)
    {
        await using FakeApiServer agent = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        var other = new FakePetSet(Server, 1, "other", "team");
        agent.On("GET", "/v1/(?<path>.+)", call => other.Consul.AnswerAsync("other-0", call["path"], call));
        _ = new FakePortForward(Server, agent.Address);
        using var variables = new EnvironmentVariables(("CONSUL_HTTP_AUTH", "me:sesame"));

        ShellResult result = Shell.Ok(
            $"""
            $session = Get-ConsulPetSet {arguments} @kube | Connect-ConsulPetSet -SetEnvironment
            "$env:CONSUL_HTTP_AUTH"
            $session | Disconnect-ConsulPetSet
            "$env:CONSUL_HTTP_AUTH"
            """
        );

        Assert.Equal([password, "me:sesame"], result.Output.Select(static line => $"{line}"));
    }

    [Fact]
    public async Task Token_for_an_address_of_this_computer_bypasses_the_proxy()
    {
        var plain = new FakeApiServerOptions { PlainHttp = true };
        await using FakeApiServer agent = await FakeApiServer.StartAsync(plain);
        await using FakeApiServer proxy = await FakeApiServer.StartAsync(plain);
        agent.On("GET", "/v1/(?<path>.+)", call => Set.Consul.AnswerAsync("consul-0", call["path"], call));
        IWebProxy originalProxy = HttpClient.DefaultProxy;
        HttpClient.DefaultProxy = new WebProxy(proxy.Address);
        try
        {
            Shell.Run($"Get-ConsulMember -Address {agent.Address}");
        }
        finally
        {
            HttpClient.DefaultProxy = originalProxy;
        }

        Assert.Empty(proxy.Requests);
        Assert.NotEmpty(agent.Requests);
    }

    [Theory]
    [InlineData("Get-ConsulPetSet other -A @kube | Assert-ConsulPetSet 6>&1", true)]
    [InlineData("(Get-ConsulPetSet other -A @kube | Test-ConsulPetSet).Detail", true)]
    [InlineData("(Test-ConsulPetSet other -A @kube).Detail", true)]
    [InlineData("Test-ConsulPetSet other -A @kube | Assert-ConsulPetSet 6>&1", true)]
    [InlineData("Get-ConsulPetSet other -A @kube | Restart-ConsulPetSet -WhatIf", true)]
    [InlineData("Restart-ConsulPetSet other -Namespace team @kube -WhatIf", false)]
    public void Denied_request_says_that_the_token_was_withheld(string command, bool isWithheld)
    {
        new FakePetSet(Server, 3, "other", "team").Consul.IsFiltered = true;
        using var token = new EnvironmentVariables(("CONSUL_HTTP_TOKEN", "mine"));
        var output = Shell
            .Run(
                "$ErrorActionPreference = 'Stop'; "
                    + $"try {{ {command} }} catch {{ \"$_ $($_.Exception.RecommendedAction)\" }}"
            )
            .Output;
        Assert.NotEmpty(output);
        Assert.Equal(
            isWithheld,
            Regex.IsMatch(string.Join(' ', output), "CONSUL_HTTP_TOKEN .*was withheld.*-Namespace team")
        );
    }

    private string[] Sent(params string[] scripts)
    {
        using var variables = new EnvironmentVariables(("CONSUL_HTTP_TOKEN", null), ("CONSUL_HTTP_AUTH", null));
        Shell.Ok(
            "$own = [Net.NetworkCredential]::new('', 'own').SecurePassword\n"
                + string.Concat(
                    scripts.Select(static script =>
                        $"$env:CONSUL_HTTP_TOKEN = '{script.Replace("'", "''", StringComparison.Ordinal)}'; {script}\n"
                    )
                )
        );
        return
        [
            .. Server
                .Requests.Select(static request => request.Headers.GetValueOrDefault("x-consul-token"))
                .OfType<string>()
                .Except([string.Empty]),
        ];
    }
}
