using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Observing;

public sealed class GetConsulMemberTests : FakeShellTest
{
    [Theory]
    [InlineData("consul", "consul-0 consul-1 consul-2 consul-7")]
    [InlineData("default/consul", "consul-0 consul-1 consul-2 consul-7")]
    [InlineData("consul -Status Failed", "consul-7")]
    [InlineData("consul, consul-1", "consul-0 consul-1 consul-2 consul-7")]
    [InlineData("consul-1", "consul-1")]
    [InlineData("consul-1 consul", "consul-1")]
    public void Name_selects_a_member_or_a_pet_set(string arguments, string expected)
    {
        Set.AddStaleMember(7);

        Assert.Equal(expected, string.Join(' ', Shell.Ok($"Get-ConsulMember {arguments} @kube").Output));
    }

    [Fact]
    public void Member_with_the_name_of_its_pet_set_comes_first()
    {
        Set.Consul.Members.Add(new FakeMember("consul", "10.244.0.99", FakePetSet.IdOf("agent")) { Role = "node" });

        Assert.Equal("consul", $"{Shell.Ok("Get-ConsulMember consul @kube").Output.Single()}");
    }

    [Fact]
    public void Broken_set_beside_the_named_one_is_not_an_error()
    {
        JsonObject other = Set.Workload.DeepClone().AsObject();
        other["metadata"]!["name"] = "other";
        other["metadata"]!["uid"] = "other";
        other["spec"]!["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { ["app"] = "other" } };
        Set.Cluster.Put("statefulsets", other);
        Assert.NotEmpty(Shell.Run("Get-ConsulMember @kube").Errors);

        Assert.Equal(3, Shell.Ok("Get-ConsulMember consul @kube").Output.Count);
    }
}
