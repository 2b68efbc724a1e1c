using System.Text.Json.Nodes;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Keys;

[Collection(EnvironmentVariables.Collection)]
public sealed class EnterpriseScopeTests : FakeShellTest
{
    [Fact]
    public void Variables_select_the_namespace_and_the_partition()
    {
        using var variables = new EnvironmentVariables(("CONSUL_NAMESPACE", "team"), ("CONSUL_PARTITION", "east"));
        Set.Consul.Members[0] = Set.Consul.Members[0] with { Build = "1.21.4+ent:3f2b4ab1" };
        Server.On("PUT", ".*/v1/txn", 409, """{"Errors":[{"OpIndex":0,"What":"key doesn't exist"}]}""");
        Server.On("GET", ".*/v1/kv/a", 200, """[{"Key":"a","Value":"eA==","Flags":0,"ModifyIndex":7}]""");

        Shell.Ok("Get-ConsulKey a @kube; Remove-ConsulKey a @kube -WhatIf");

        JsonNode operation = JsonNode.Parse(FindRequest("/txn").Body!)![0]!["KV"]!;
        Assert.Equal("east/team", $"{operation["Partition"]}/{operation["Namespace"]}");
        Assert.EndsWith("ns=team&partition=east", FindRequest("/kv/a").Query, StringComparison.Ordinal);
    }

    private FakeRequest FindRequest(string end) =>
        Server.Requests.Single(request => request.Path.EndsWith(end, StringComparison.Ordinal));
}
