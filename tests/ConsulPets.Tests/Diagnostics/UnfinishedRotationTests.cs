using System.Text.Json.Nodes;
using ConsulPets.Fakes;
using ConsulPets.Tests.Hazards;

namespace ConsulPets.Tests.Diagnostics;

/// <summary>After an interrupted rotation, the set works, but the key that was to go can still be valid.</summary>
public sealed class UnfinishedRotationTests : IAsyncLifetime
{
    private HazardSet set = null!;

    public async Task InitializeAsync() => set = await HazardSet.StartAsync();

    public async Task DisposeAsync() => await set.DisposeAsync();

    [Theory]
    [InlineData("consul-server-secrets", "gossip-next", "GossipKey", "Update-ConsulGossipKey")]
    [InlineData("consul-server-secrets", "gossip-previous", "GossipKey", "Update-ConsulGossipKey")]
    [InlineData("consul-ca", "previous.crt", "CA", "Update-ConsulCA")]
    public void Check_names_the_command_that_completes_it(string secret, string entry, string check, string command)
    {
        Assert.Equal("Passed", $"{Check(check).Result}");

        Add(secret, entry);

        Assert.StartsWith($"{command} consul", (string)Check(check).Fix, StringComparison.Ordinal);
        Assert.Equal("Warning", $"{Check(check).Result}");
    }

    [Fact]
    public void Certificate_that_the_servers_may_not_have_loaded_is_reported()
    {
        set.Set.Cluster.Change("default", "secrets", "consul-server-secrets", static secret =>
            secret["metadata"]!["annotations"] = new JsonObject { ["consulpets.io/certificate-rotation"] = "true" }
        );

        Assert.StartsWith(
            "Update-ConsulServerCertificate consul",
            (string)Check("Certificates").Fix,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Pause_after_TrustOnly_is_no_warning()
    {
        Add("consul-ca", "previous.crt");
        Add("consul-ca", "next.crt");

        Assert.Equal("Passed", $"{Check("CA").Result}");
    }

    [Fact]
    public void Keyring_that_an_older_version_did_not_update_is_reported_if_there_are_client_agents()
    {
        Add("consul-server-secrets", "gossip-keyring");
        Assert.Equal("Passed", $"{Check("GossipKey").Result}");

        set.Set.Consul.Members.Add(
            new FakeMember("agent-1", "10.244.9.1", FakePetSet.IdOf("91"), Status: 3) { Role = "node" }
        );
        Assert.Equal("Warning", $"{Check("GossipKey").Result}");

        set.Shell.Ok("Update-ConsulGossipKey consul @kube");
        Assert.Equal("Passed", $"{Check("GossipKey").Result}");
    }

    private void Add(string secret, string entry) =>
        set.Set.Cluster.Change("default", "secrets", secret, item => item["data"]![entry] = "b2xk");

    private dynamic Check(string name) =>
        set.Shell.Ok($"Test-ConsulPetSet consul @kube | Where-Object Name -eq {name}")[0];
}
