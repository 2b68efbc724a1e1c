using System.Text;
using System.Text.Json;

namespace ConsulPets.Tests.Browsing;

public sealed class GetConsulKeyTests : FakeShellTest
{
    [Theory]
    [InlineData("app/color", "blue", "blue")]
    [InlineData("app/text", "a\u001b]0;title\u0007\n::error::b", "a ]0;title  : :error::b")]
    [InlineData("app/zero", "a\0b", "(binary)")]
    [InlineData("app/url", "postgres://shop:hunter2@db/shop", "postgres://shop:[hidden]@db/shop")]
    [InlineData("db/password", "hunter2", "[hidden]")]
    [InlineData("secrets/stripe", "hunter2", "[hidden]")]
    public void Table_is_safe_to_show_and_the_property_is_exact(string key, string value, string cell)
    {
        object entry = new
        {
            Key = key,
            Value = Encoding.UTF8.GetBytes(value),
            Flags = 0,
            ModifyIndex = 7,
        };
        Server.On("GET", ".*/v1/kv/.*", 200, JsonSerializer.Serialize(new[] { entry }));

        string screen = Shell.Show($"Get-ConsulKey {key} @kube");

        Assert.EndsWith($" {cell}", screen.TrimEnd(), StringComparison.Ordinal);
        Assert.Contains("PetSet: default/consul", screen, StringComparison.Ordinal);
        Assert.Equal(value, $"{Shell.Ok($"(Get-ConsulKey {key} @kube).Value").Output.Single()}");
    }

    [Fact]
    public void Keys_are_read_without_a_leader_after_a_warning()
    {
        Set.Consul.Leader = null;
        Server.On("GET", ".*/v1/kv/.*", 200, """[{"Key":"a","Value":"eA==","Flags":0,"ModifyIndex":7}]""");

        ShellResult result = Shell.Ok("Get-ConsulKey a @kube");

        Assert.Single(result.Output);
        Assert.Contains("no leader", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Contains(
            "stale",
            Server.Requests.Last(static request => request.Path.EndsWith("/kv/a", StringComparison.Ordinal)).Query,
            StringComparison.Ordinal
        );
    }
}
