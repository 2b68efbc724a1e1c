using System.Text.Json.Nodes;
using static ConsulPets.Engine.Tests.Kubernetes.FakeClusterFixture;

namespace ConsulPets.Engine.Tests.Security;

public sealed class MountedRecoveryTokenTests : FakeClusterTest
{
    [Theory]
    [InlineData("acl.json", """{"acl":{"tokens":{"agent_recovery":"second"}}}""", "second")]
    [InlineData("acl.hcl", """acl { tokens { agent_master = "second" } }""", "second")]
    [InlineData("acl.hcl", """# acl { tokens { agent_master = "second" } }""", "first")]
    [InlineData("acl.bak", """acl { tokens { agent_master = "second" } }""", "first")]
    public async Task Last_setting_that_Consul_loads_counts(string file, string content, string expected)
    {
        AddSecret("one", "acl.hcl", """acl { tokens { agent_recovery = "first" } }""");
        AddSecret("two", file, content);
        ObservedWorkload workload = await Lab.WorkloadAsync() with { ExtraSecrets = ["one", "two"] };

        Assert.Equal(expected, await new PetSetCredentials(Lab.Api, workload).FindRecoveryTokenAsync(Token));
    }

    private void AddSecret(string name, string file, string content)
    {
        var secret = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = "default" },
            ["data"] = SecretData.Encode([new(file, content)]),
        };
        Lab.Set.Cluster.Put("secrets", secret);
    }
}
