using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Hazards;

/// <summary>What a set shares with other sets and datacenters.</summary>
public sealed class OtherServerTests : IAsyncLifetime
{
    private HazardSet set = null!;

    public async Task InitializeAsync() => set = await HazardSet.StartAsync();

    public async Task DisposeAsync() => await set.DisposeAsync();

    [Fact]
    public void Rotation_of_the_gossip_key_continues_until_each_set_has_it()
    {
        set.AddOtherSet();
        string before = KeyOf("green");
        set.Server.FailNext(1, "PATCH", ".*/secrets/green-server-secrets", 403, "forbidden");
        Assert.NotEmpty(set.Shell.Run("Update-ConsulGossipKey consul @kube").Errors);
        Assert.Contains(before, set.Set.Consul.GossipKeys.Keys);

        set.Shell.Ok("Update-ConsulGossipKey consul @kube");

        Assert.NotEqual(before, KeyOf("green"));
        Assert.Equal([KeyOf("consul")], set.Set.Consul.GossipKeys.Keys);
        Assert.Equal(KeyOf("consul"), KeyOf("green"));
    }

    [Fact]
    public void Gossip_key_is_not_rotated_if_another_set_stores_it_elsewhere()
    {
        set.AddOtherSet();
        set.Set.Cluster.Remove("default", "secrets", "green-server-secrets");
        Assert.Equal("GossipKeyIsShared", set.Shell.Run("Update-ConsulGossipKey consul @kube").ErrorId);
    }

    [Fact]
    public void Key_that_the_servers_no_longer_use_is_not_given_to_another_set()
    {
        set.AddOtherSet();
        set.Server.FailNext(1, "PATCH", ".*/secrets/green-server-secrets", 403, "forbidden");
        set.Shell.Run("Update-ConsulGossipKey consul @kube");
        set.Set.Consul.PrimaryKey = KeyOf("green");

        set.Shell.Run("Update-ConsulGossipKey consul @kube -TimeoutSeconds 1");

        Assert.Equal(set.Set.Consul.PrimaryKey, KeyOf("green"));
    }

    [Fact]
    public void Key_in_use_is_stored_although_the_Secret_of_another_set_is_not_readable()
    {
        const string Used = "dXNlZHVzZWR1c2VkdXNlZHVzZWR1c2VkdXNlZHVzZWQA";
        set.AddOtherSet();
        (set.Set.Consul.GossipKeys[Used], set.Set.Consul.PrimaryKey) = (5, Used);
        set.Server.On("GET", ".*/secrets/green-server-secrets", static call =>
            call.StatusAsync(403, "Forbidden", "User \"fake-user\" cannot get resource \"secrets\"")
        );

        set.Shell.Ok("Update-ConsulGossipKey consul @kube");

        Assert.Equal(Used, KeyOf("consul"));
    }

    [Theory]
    [InlineData("Update-ConsulGossipKey consul @kube -WhatIf", "gossip-keyring")]
    [InlineData("Update-ConsulGossipKey consul @kube", "gossip-keyring")]
    [InlineData("Update-ConsulCA consul @kube -TrustOnly -WhatIf", "next.key")]
    public void Rotation_names_client_agents_and_the_entry_that_they_need(string command, string entry)
    {
        set.Set.Consul.Members.Add(new FakeMember("agent-1", "10.244.9.1", FakePetSet.IdOf("91")) { Role = "node" });
        set.Set.Consul.GossipKeys[set.Set.Consul.PrimaryKey]++;
        Assert.Matches($"(?s)agent-1.*'{entry}'", set.Shell.Show(command));
    }

    [Theory]
    [InlineData(1, "CAIsShared")]
    [InlineData(4, null)]
    public void Server_with_a_name_like_those_of_the_set_shares_the_CA_only_while_it_is_alive(int status, string? error)
    {
        set.Set.AddStaleMember(10, status);
        Assert.Equal(error, set.Shell.Run("Update-ConsulCA consul @kube -WhatIf").ErrorId);
    }

    [Fact]
    public void Wan_fails_if_gossip_works_and_requests_do_not()
    {
        const string Check = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Wan";
        set.AddDatacenter(primary: "dc1");
        Assert.Equal("Passed", $"{set.Shell.Ok(Check)[0].Result}");
        set.Server.On("GET", ".*/v1/status/leader", call =>
            call.Parameter("dc") is null
                ? set.Set.Consul.AnswerAsync("consul-0", "status/leader", call)
                : call.TextAsync(500, "x509: certificate signed by unknown authority")
        );

        dynamic check = set.Shell.Ok(Check)[0];

        Assert.Equal("Failed", $"{check.Result}");
        Assert.Matches("west.*unknown authority", (string)check.Detail);
    }

    [Fact]
    public void Plan_of_a_set_that_joins_other_servers_says_that_it_does_not_join_its_own() =>
        Assert.Contains(
            "and not their own Service 'green'",
            set.Shell.Show(
                "New-ConsulPetSet green @kube -Insecure -ServerConfig @{ retry_join = @('10.0.0.1') } -WhatIf"
            ),
            StringComparison.Ordinal
        );

    private string KeyOf(string name)
    {
        JsonObject secret = set.Set.Cluster.Find("default", "secrets", $"{name}-server-secrets")!;
        return (string)JsonNode.Parse(Convert.FromBase64String((string)secret["data"]!["secrets.json"]!))!["encrypt"]!;
    }
}
